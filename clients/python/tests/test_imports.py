"""Tables as imports: their ids, a second run, and undoing them."""

import json
from datetime import date
from decimal import Decimal
from typing import Any
from uuid import uuid4

import httpx
import pandas as pd
import pytest

from praetor_client import ApiError, Client, PraetorError
from praetor_client.values import times

LARGE = 2**53 + 1


def history(client: Client, key: str) -> list[dict[str, Any]]:
    return client.request("GET", "/api/v1/interaction-history", query={"importId": key})["data"][::-1]


class ForgetsKeys(httpx.HTTPTransport):
    """The engine knows no idempotency key, as after 24 hours."""

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        if request.url.path.endswith("/bulk"):
            outcomes = [o | {"idempotencyKey": uuid4().hex} for o in json.loads(request.content)["outcomes"]]
            request = httpx.Request("POST", request.url, headers={"Authorization": request.headers["Authorization"]}, json=outcomes)
        return super().handle_request(request)


class SendsTwice(httpx.HTTPTransport):
    """The first answer is lost."""

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        super().handle_request(request).read()
        return super().handle_request(request)


@pytest.mark.parametrize("value, dtype, want", [
    (101, "float64", "101"), (101, "float32", "101"), (101.0, "category", "101"), (1.5, "float64", "1.5"), ("101.0", object, "101.0"),
    (LARGE, "Int64", str(LARGE)), (LARGE, "category", str(LARGE)), (Decimal(LARGE), object, str(LARGE)), (Decimal("101.00"), object, "101"),
])  # fmt: skip
def test_numbers_as_ids(client: Client, value: Any, dtype: Any, want: str) -> None:
    key = uuid4().hex
    frame = pd.DataFrame({"offerId": [value, None], "who": [value, value]}, dtype=object).astype(dtype).assign(y=True)
    client.record(frame, "y", customer="who", key=key)
    assert [(o["customerId"], o["offerId"]) for o in history(client, key)] == [(want, want), (want, None)]


@pytest.mark.parametrize("value, dtype", [(LARGE, "float64"), (2**24 + 1, "float32"), (2**24 + 1, "Float32")])
def test_rounded_ids_are_refused(client: Client, value: int, dtype: str) -> None:
    with pytest.raises(ValueError, match="lost digits"):
        client.record(pd.DataFrame({"offerId": pd.Series([1] * 1500 + [value], dtype=dtype), "y": True}), "y", key="rounded")
    assert not history(client, "rounded")


def test_a_second_run_needs_no_keys(node: tuple[str, str]) -> None:
    odd = [1, -0.0, 0.1, LARGE, True, "", "é", None, [], ["b", "a", "b"], {"a": {"b": 1, "c": None}}, {}, pd.Timestamp("2026-01-01")]
    frame = pd.DataFrame({"x": odd * 20, "who": "C", "offerId": ["a", ""] * 130, "y": True})
    with Client(*node, transport=ForgetsKeys()) as client:
        client.create_model("again", "bayesian")
        assert [client.record(f, "y", customer="who", model="again", key="again") for f in (frame[:150], frame, frame)] == [150, 110, 0]
        with pytest.raises(PraetorError, match="another table"):
            client.record(frame.assign(x=2), "y", customer="who", model="again", key="again")
        assert client.undo_import("again")["outcomes"] == 260


@pytest.mark.parametrize("key", [None, "lost"])
def test_rows_count_after_a_lost_answer(node: tuple[str, str], key: str | None) -> None:
    with Client(*node, transport=SendsTwice()) as client:
        assert client.record(pd.DataFrame({"x": range(3), "y": True}), "y", key=key) == 3


def test_a_service_key_records(node: tuple[str, str], client: Client) -> None:
    key = client.request("POST", "/api/v1/api-keys", {"name": "app", "role": "service"})["key"]
    with Client(node[0], key) as service:
        assert [service.record(pd.DataFrame({"x": range(3), "y": True}), "y", key="app") for _ in range(2)] == [3, 0]


def test_a_service_key_does_not_repeat_without_keys(node: tuple[str, str], client: Client) -> None:
    key = client.request("POST", "/api/v1/api-keys", {"name": "app", "role": "service"})["key"]
    without_key = {"customerId": "old-0", "outcome": "accept", "importId": "old"}
    httpx.post(node[0] + "/api/v1/respond", json=without_key, headers={"Authorization": f"Bearer {key}"}).raise_for_status()
    with Client(node[0], key) as service, pytest.raises(PraetorError, match="twice"):
        service.record(pd.DataFrame({"x": [0], "y": True}), "y", key="old")
    assert len(history(client, "old")) == 1


def test_a_long_import_is_undone(node: tuple[str, str]) -> None:
    with Client(*node, timeout=300) as client:  # the count lacks what a try without an answer took back
        client.record(pd.DataFrame({"x": range(60_000), "y": True}), "y", key="2026/long")
        assert client.undo_import("2026/long")["outcomes"] == 60_000
        with pytest.raises(ApiError, match="404"):
            client.undo_import("2026/long")


def test_rows_with_one_index_have_one_score_each(client: Client) -> None:
    client.create_model("index", "logistic_regression", modelState={"bias": 0, "weights": {"x": 1}})
    assert list(client.score_frame("index", pd.DataFrame({"x": range(4)}, index=[0, 1, 0, 1])).index) == [0, 1, 0, 1]


def test_rows_have_their_time(client: Client) -> None:
    day, key = pd.Timestamp.now().normalize() - pd.Timedelta(days=3), uuid4().hex
    frame = pd.DataFrame({"timestamp": [day], "age": [30], "y": [True]})
    client.record(frame, "y", time="timestamp", key=key)
    assert [(o["timestamp"][:19], o["attributes"]) for o in history(client, key)] == [(day.isoformat(), {"age": 30})]
    with pytest.warns(UserWarning, match="time="):
        client.record(frame, "y")


@pytest.mark.parametrize("kind", ["thompson_bandit", "epsilon_greedy"])
def test_compare_takes_no_draws(client: Client, kind: str) -> None:
    key = "m" + uuid4().hex
    client.create_model(key, kind)
    frame = pd.DataFrame({"offerId": [key + "a", key + "b"], "y": [True, False]})
    client.record(frame, "y", model=key)
    assert client.compare([key], pd.concat([frame] * 200), "y").auc[key] == 1


def test_compare_gives_no_loss_to_an_offer_without_outcomes(client: Client) -> None:
    key = "m" + uuid4().hex
    client.create_model(key, "epsilon_greedy")
    frame = pd.DataFrame({"offerId": [key] * 4, "y": [True, False, False, False]})
    with pytest.warns(UserWarning, match="no failure yet"):
        assert client.compare([key], frame, "y").loc[key, ["log_loss", "brier"]].isna().all()
    client.record(frame, "y", model=key)
    assert client.compare([key], frame, "y").log_loss[key] == pytest.approx(0.5623, abs=1e-4)


def test_train_passes_on_the_warnings(client: Client) -> None:
    key = "m" + uuid4().hex
    client.create_model(key, "bayesian", learningConfig={"filter": {"modelIdOnly": True}})
    client.record(pd.DataFrame({"age": range(100), "y": [n % 25 == 0 for n in range(100)]}), "y", model=key)
    with pytest.warns(UserWarning, match="config.smoothing"):
        client.train(key)


def test_an_error_names_each_fault_once() -> None:
    details = [{"path": "auc", "message": "is lower"}, {"path": "brier", "message": "is higher"}]
    assert str(ApiError(409, "it is worse: auc: is lower", details=details)) == "409: it is worse: auc: is lower; brier: is higher"


def test_an_outcome_names_numbers_that_came_as_text(client: Client, node: tuple[str, str]) -> None:
    key = "m" + uuid4().hex
    model = client.create_model(key, "online_learner")["id"]
    for income, want in ((90000, None), ("95000", ["income"])):
        body = {"customerId": key, "modelId": model, "outcome": "accept", "attributes": {"income": income}}
        answer = httpx.post(f"{node[0]}/api/v1/respond", json=body, headers={"Authorization": f"Bearer {node[1]}"})
        assert answer.raise_for_status().json().get("numbersAsText") == want


@pytest.mark.parametrize("cell, dtype", [
    ("05.02.2026", str), ("2/5/26", str), ("05022026", str), ("Thu 05-02-2026", str), ("05-Feb-26", str), ("10:30", str), ("", str),
    (1796000000, object), (1796000000, "category"), (1796000000, "int64"),
])  # fmt: skip
def test_ambiguous_times_are_refused(cell: Any, dtype: Any) -> None:
    with pytest.raises(ValueError, match="pandas.to_datetime"):
        times(pd.Series([cell], dtype=dtype, name="day"))


@pytest.mark.parametrize("cell", [
    "2026-02-05", "2026/02/05", "20260205", "2026-02-05T01:00:00+01:00", "2026-02-05 00:00:00 UTC", "5 Feb 2026",
    date(2026, 2, 5), pd.Timestamp("2026-02-05"), pd.Timestamp("2026-02-05").to_datetime64(),
])  # fmt: skip
def test_clear_times_are_read(cell: Any) -> None:
    assert times(pd.Series([cell], dtype=object)) == ["2026-02-05T00:00:00.000Z"]


def test_a_second_run_with_other_times_is_refused(client: Client) -> None:
    at, key = pd.Timestamp.now("Asia/Tokyo").floor("s") + pd.Timedelta(microseconds=999_999), uuid4().hex
    frame = pd.DataFrame({"at": [at - pd.Timedelta(days=3), at + pd.Timedelta(hours=3)], "y": True})
    assert [client.record(frame, "y", time="at", key=key) for _ in range(2)] == [2, 0]
    with pytest.raises(PraetorError, match="other times"):
        client.record(frame.assign(at=frame["at"] - pd.Timedelta(days=1)), "y", time="at", key=key)


@pytest.mark.parametrize("order", [[4, 5, 0, 1, 2, 3], [0, 1, 4, 3, 2, 5]])
def test_new_rows_among_the_old_ones_are_refused_whole(client: Client, order: list[int]) -> None:
    frame, key = pd.DataFrame({"who": list("abcdef"), "y": True}), uuid4().hex
    client.record(frame[:4], "y", customer="who", key=key)
    with pytest.raises(PraetorError, match="new rows last"):
        client.record(frame.iloc[order], "y", customer="who", key=key)
    assert len(history(client, key)) == 4
    assert client.record(frame.iloc[[3, 2, 1, 0, 5, 4]], "y", customer="who", key=key) == 2


def test_a_refused_row_is_named_and_can_be_sent_later(client: Client) -> None:
    now, key = pd.Timestamp.now("UTC"), uuid4().hex
    frame = pd.DataFrame({"who": list("abc"), "at": [now, now + pd.Timedelta(days=9), now], "y": True})
    for _ in range(2):  # the second request has only this row
        with pytest.raises(PraetorError, match="^row 1: .*timestamp"):
            client.record(frame, "y", customer="who", time="at", key=key)
    assert client.record(frame.assign(at=now), "y", customer="who", time="at", key=key) == 1


def test_any_text_names_an_import(client: Client) -> None:
    key = f"calls März {uuid4().hex}"
    assert [client.record(pd.DataFrame({"x": range(3), "y": True}), "y", key=key) for _ in range(2)] == [3, 0]
    assert client.undo_import(key)["outcomes"] == 3


def test_fallbacks_are_not_judged_as_the_models_scores(client: Client) -> None:
    key = "m" + uuid4().hex
    client.create_model(key, "external_endpoint", config={"endpoint": "https://nowhere.invalid/score", "timeoutMs": 100})
    frame = pd.DataFrame({"a": range(200), "y": [False, True] * 100})
    with pytest.warns(UserWarning, match="200 of 200 rows"):
        assert client.score_frame(key, frame).degraded.all()
    with pytest.warns(UserWarning, match="200 of 200 rows"):
        table = client.compare([key], frame, "y")
    assert table.loc[key, ["auc", "log_loss", "brier"]].isna().all() and table.rows[key] == 0


def test_compare_leaves_out_a_few_fallbacks() -> None:
    results = [{"score": 0.5, "degraded": True}] + [{"score": n % 2} for n in range(1, 200)]

    def answer(request: httpx.Request) -> httpx.Response:
        rows = json.loads(request.content).get("rows", []) if request.content else []
        return httpx.Response(200, json={"results": results[: len(rows)], "modelType": "external_endpoint"})

    frame = pd.DataFrame({"offerId": "tv", "y": [False, True] * 100})
    with Client("http://n.test", "key", transport=httpx.MockTransport(answer)) as client, pytest.warns(UserWarning, match="1 of 200 rows"):
        table = client.compare(["m"], frame, "y")
    assert (table.brier["m"], table.rows["m"]) == (0, 199)


def test_a_table_with_an_infinite_value_is_refused_whole(client: Client) -> None:
    table = pd.DataFrame({"ratio": [1.0] * 2500 + [float("inf")], "y": [True, False] * 1250 + [True]})
    with pytest.raises(ValueError, match="ratio: a value is infinite"):
        client.record(table, "y", key="infinite")
    assert client.record(table.replace(float("inf"), 2.0), "y", key="infinite") == len(table)


def test_an_error_names_the_import_that_it_leaves_unfinished(client: Client) -> None:
    table = pd.DataFrame({"offerId": ["a", "b" * 300, "c"], "y": [True, False, True]})
    with pytest.raises(PraetorError, match="row 1: .* may be recorded") as failure:
        client.record(table, "y")
    key = str(failure.value).split('key="')[1].split('"')[0]
    table.loc[1, "offerId"] = "b"
    assert client.record(table, "y", key=key) == 1


def test_a_column_that_no_model_learns_is_named(client: Client) -> None:
    with pytest.warns(UserWarning, match="rename .'age>=65'"):
        client.record(pd.DataFrame({"age>=65": [1, 0], "y": [True, False]}), "y")
