"""What the client says to somebody who has not read its source."""

import inspect
import json
import warnings
from enum import Enum

import pandas as pd
import pytest

from praetor_client import AsyncClient, Client, operations
from praetor_client.session import Session
from praetor_client.values import ids, labels, rows


def test_help_shows_the_parameters() -> None:
    for client in (Client, AsyncClient):
        assert client.record.__name__ == "record"
        assert list(inspect.signature(client.record).parameters)[:3] == ["frame", "target", "positive"]


def test_another_spelling_of_the_success_is_named() -> None:
    with pytest.warns(UserWarning, match="2 rows count as failures, as their bought is empty or another spelling"):
        assert list(labels(pd.DataFrame({"bought": ["yes", "Yes ", "", "no"]}), "bought", "yes")) == [True, False, False, False]


def test_counts_are_no_labels() -> None:
    with pytest.warns(UserWarning, match="2 rows count as failures, as their orders is neither 0 nor 1"):
        assert list(labels(pd.DataFrame({"orders": [0, 1, 2, 3]}), "orders", True)) == [False, True, False, False]
    with warnings.catch_warnings():
        warnings.simplefilter("error")
        for column in ([0, 1], [0.0, 1.0], [False, True], [-1, 1], pd.array([False, True], dtype="boolean")):
            labels(pd.DataFrame({"y": column}), "y", True)
        labels(pd.DataFrame({"y": [0, 1, 2]}), "y", 1)


@pytest.mark.parametrize("amount", [float("nan"), pd.NA])
def test_a_missing_amount_is_no_reward(client: Client, amount: float) -> None:
    with pytest.raises(ValueError, match="would count as 1"):
        client.reward("visitor", "order", amount)
    with pytest.raises(ValueError, match="give the amount"):
        client.respond(None, "accept", customer="C1", value=amount)


def test_none_is_left_out_of_a_query() -> None:
    steps = operations.request(Session(["http://node"], None), "GET", "/api/v1/offers", query={"channelId": None, "days": 0})
    assert next(steps).url == "http://node/api/v1/offers?days=0"


@pytest.mark.parametrize("base", [str, None])
def test_a_member_of_an_enum_is_its_value(base: type | None) -> None:
    names = Enum("Names", {"TRAVEL": "travel", "ACCEPT": "accept"}, type=base)
    travel, accept, session = names.TRAVEL, names.ACCEPT, Session(["http://node"], None)

    body = json.loads(next(operations.respond(session, None, accept, offer=travel, customer=travel, attributes={travel: [travel]})).content)
    assert [body[name] for name in ("outcome", "offerId", "customerId", "attributes")] == ["accept", "travel", "travel", {"travel": ["travel"]}]
    ranking = next(operations.rank(session, offers=[travel, {"id": accept}], family=travel))
    assert ranking.url == "http://node/api/v1/families/travel/score-offer-set"
    assert json.loads(ranking.content)["offers"] == [{"id": "travel"}, {"id": "accept"}]
    assert next(operations.request(session, "GET", "/", query={"offerId": travel})).url == "http://node/?offerId=travel"

    for dtype in (None, object, "category"):
        frame = pd.DataFrame({"x": pd.Series([travel, accept], dtype=dtype)})
        assert ids(frame["x"]) == ["travel", "accept"]
        assert list(labels(frame, "x", accept)) == [False, True]
        assert list(rows(frame.set_axis([travel], axis=1))) == [{"travel": "travel"}, {"travel": "accept"}]
    assert list(labels(pd.DataFrame({"x": ["travel", "accept"]}), "x", accept)) == [False, True]


def test_an_interval_is_text() -> None:
    for ages, rest in (([30], []), ([30, None], [{}])):
        assert list(rows(pd.DataFrame({"age": pd.cut(pd.Series(ages), [18, 40, 65])}))) == [{"age": "(18, 40]"}, *rest]
