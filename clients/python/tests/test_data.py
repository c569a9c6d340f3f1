"""Tables in and out, and models of other libraries, against a real node."""

import os
import subprocess
import sys
import uuid
import warnings
from pathlib import Path

import httpx
import lightgbm
import numpy as np
import pandas as pd
import pytest
import xgboost
from sklearn.compose import ColumnTransformer
from sklearn.ensemble import RandomForestClassifier
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression
from sklearn.metrics import log_loss, roc_auc_score
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import MinMaxScaler, OneHotEncoder, StandardScaler

from praetor_client import Client, ModelDiffers, NotPortable, PraetorError, operations, plot
from praetor_client.portable import logistic_state
from praetor_client.session import Session
from praetor_client.values import plain

EXAMPLES = Path(__file__).parents[1] / "examples"
sys.path.append(str(EXAMPLES))

from calls import bank  # noqa: E402

NUMBERS, CATEGORIES = ["age", "campaign", "euribor3m"], ["job", "contact"]


@pytest.fixture(scope="module")
def calls() -> pd.DataFrame:
    return bank(4000).drop(columns="duration")


def test_from_table_to_comparison(node: tuple[str, str], tmp_path: Path) -> None:
    calls = bank(6000)
    calls.drop(columns="truth").to_csv(tmp_path / "bank.csv", sep=";", index=False)
    program = (EXAMPLES / "bank.py").read_text()
    assert len([line for line in program.split('"""', 2)[2].splitlines() if line.strip()]) <= 15
    out = subprocess.run(
        [sys.executable, EXAMPLES / "bank.py", tmp_path / "bank.csv"], check=True, capture_output=True, text=True,
        env={**os.environ, "PRAETOR_URL": node[0], "PRAETOR_KEY": node[1]},
    ).stdout  # fmt: skip
    test = calls[calls.index % 5 == 0]
    best = roc_auc_score(test["y"] == "yes", test["truth"])
    for line in out.splitlines()[1:3]:
        name, auc, *_ = line.split()
        assert best - 0.03 < float(auc) < best + 0.02, f"{name}: {auc}, the truth has {best}"


def test_request_returns_an_export_as_text(client: Client) -> None:
    client.create_model("audited", "thompson_bandit")
    assert "audited" in client.request("GET", "/api/v1/audit-logs/export", query={"format": "ndjson"}).lower()


def test_uuids_and_times_of_numpy_are_texts() -> None:
    assert plain(uuid.UUID(int=1)) == "00000000-0000-0000-0000-000000000001"
    at = pd.Timestamp("2026-03-14T06:00:00")
    assert plain(np.array([at, "NaT"], dtype="datetime64[ns]")) == [plain(at), None]


def test_missing_values_and_numpy_types(client: Client) -> None:
    assert plain({"a": np.int64(3), "b": np.nan, "c": pd.NA, "d": np.bool_(True), "e": np.float32(0.5), "f": pd.NaT}) == {
        "a": 3, "b": None, "c": None, "d": True, "e": 0.5, "f": None}  # fmt: skip
    with pytest.raises(ValueError, match="infinite"):
        plain(np.inf)
    client.create_model("line", "logistic_regression", modelState={"bias": np.float64(0), "weights": {"x": 1}})
    frame = pd.DataFrame({"x": [1.0, np.nan, -1.0], "s": ["a", None, pd.NA]}, index=["p", "q", "r"])
    scores = client.score_frame("line", frame)["score"]
    assert list(scores.index) == ["p", "q", "r"]
    assert scores.tolist() == pytest.approx([1 / (1 + np.exp(-1)), 0.5, 1 / (1 + np.exp(1))])


@pytest.mark.parametrize("offers", ["travel", pd.DataFrame({"id": ["a", "b"], "value": [1, 2]}), {"id": "a", "value": 1}])
def test_letters_and_columns_are_no_offers(client: Client, offers: object) -> None:
    with pytest.raises(TypeError, match="must be a list"):
        client.rank("any", offers)  # type: ignore[arg-type]


def test_ids_and_rows_of_a_table_are_ranked(client: Client) -> None:
    client.create_model("rows", "logistic_regression", modelState={"bias": 0, "weights": {"age": 0.1, "fee": -0.1}})
    customer = pd.DataFrame({"id": [7], "age": [20.5]}).iloc[0]  # the id becomes 7.0
    offers = [np.int64(0), 1, {"id": 2, "attributes": pd.Series({"fee": -10})}]
    decision = client.rank("rows", offers, customer=customer["id"], attributes=customer[["age"]], context=pd.Series({"hour": 9}))  # type: ignore[arg-type]
    assert (decision.customer, [o.offer for o in decision.offers]) == ("7", ["2", "0", "1"])
    assert decision.offers[0].score == pytest.approx(1 / (1 + np.exp(-3.05)))
    assert client.respond(decision, "accept", offer=0)["offerId"] == "0"
    assert client.score("rows", customer[["age"]], customer=7).score == pytest.approx(1 / (1 + np.exp(-2.05)))
    with pytest.raises(ValueError, match="lost digits"):
        client.rank("rows", [2.0**53])  # type: ignore[list-item]


def test_large_tables_are_sent_in_parts(client: Client) -> None:
    client.create_model("wide", "logistic_regression", modelState={"bias": 0, "weights": {"x": 0.0001}})
    frame = pd.DataFrame({"x": np.arange(12_000), "text": "t" * 300})  # 4 MB
    scores = client.score_frame("wide", frame)["score"]
    np.testing.assert_allclose(scores, 1 / (1 + np.exp(-frame["x"] * 0.0001)), rtol=1e-12)


def test_a_table_is_recorded_once(client: Client, calls: pd.DataFrame) -> None:
    table = calls.head(1500)
    assert client.record(table, "y", "yes", key="calls") == 1500
    assert client.record(table, "y", "yes", key="calls") == 0
    assert client.request("DELETE", "/api/v1/imports/calls")["outcomes"] == 1500
    with pytest.raises(ValueError, match="no y is True"):
        client.record(table, "y")
    with pytest.raises(ValueError, match="1 rows have no y"):
        client.compare(["any"], table.head(2).assign(y=["yes", None]), "y", "yes")
    with pytest.raises(ValueError, match="1 rows have no who"):
        client.record(table.head(2).assign(who=["a", None]), "y", table["y"].iloc[0], customer="who")
    with pytest.raises(ValueError, match="one name: age"):
        client.record(pd.concat([table, table["age"]], axis=1), "y", "yes")


def test_attributes_of_offers_are_recorded(client: Client) -> None:
    client.create_model("fees", "contextual_bandit")
    frame = pd.DataFrame({"product": ["travel", "loan"], "fee": [95, 0], "age": [30, 40], "y": [True, False]})
    options = {"offer": "product", "model": "fees", "key": "fees"}
    assert client.record(frame, "y", offer_attributes=["product", "fee"], **options) == 2
    found = client.request("GET", "/api/v1/interaction-history", query={"importId": "fees"})["data"]
    travel = next(o for o in found if o["offerId"] == "travel")
    assert (travel["attributes"], travel["offerAttributes"]) == ({"age": 30}, {"product": "travel", "fee": 95})
    assert client.record(frame, "y", offer_attributes=["product", "fee"], **options) == 0
    with pytest.raises(PraetorError, match="another table"):
        client.record(frame.assign(fee=1), "y", offer_attributes=["product", "fee"], **options)
    client.undo_import("fees")


def test_train_warns_of_ignored_silence() -> None:
    job = {"status": "succeeded", "metrics": {"ignoredSilence": 220}}
    steps = operations.train(Session(["http://node"], None), "deaf")
    next(steps)
    with pytest.warns(UserWarning, match="220 silent decisions"):
        steps.send(httpx.Response(202, json=job))


def test_reads_and_scores_wait_for_a_training() -> None:
    session = Session(["http://node"], None)
    steps = operations.train(session, "m")
    next(steps)
    steps.send(httpx.Response(202, json={"status": "running", "jobId": "j"}))
    next(steps)
    steps.send(httpx.Response(200, json={"status": "succeeded"}, headers={"X-Applied-Index": "9"}))
    assert session.written == session.changed == 9


def test_offers_have_a_column(client: Client) -> None:
    """Of two offers one is always accepted, whatever the customer."""
    client.create_model("offers", "contextual_bandit", family="offers")
    frame = pd.DataFrame({"offer": ["travel", "loan"] * 300, "age": np.arange(600) % 50})
    frame["y"] = frame["offer"] == "travel"
    client.record(frame, "y", offer="offer", model="offers")
    client.record(frame.rename(columns={"offer": "offerId"}), "y", model="offers")
    client.train("offers")
    rates = {o.offer: o.expected for o in client.rank("offers", ["travel", "loan"], attributes={"age": 30}).offers}
    assert rates["travel"] > 0.9 and rates["loan"] < 0.1
    expected = client.score_frame("offers", frame.drop(columns="y"), offer="offer")["expected"]
    assert expected[frame["y"]].min() > 0.9 and expected[~frame["y"]].max() < 0.1
    # Two comparisons say the same, as the rates that the bandit expects are no draws.
    first, second = (client.compare(["offers"], frame, "y", offer="offer").loc["offers"] for _ in range(2))
    assert first["auc"] == 1 and first.equals(second)

    # A row may have no offer, and without a column of offers offerId is an attribute.
    client.create_model("attribute", "logistic_regression", modelState={"bias": 0, "weights": {"offerId=a": 1}})
    rows = pd.DataFrame({"offerId": ["a", None]})
    assert client.score_frame("attribute", rows, offer=None)["score"].tolist() == pytest.approx([1 / (1 + np.exp(-1)), 0.5])
    with pytest.warns(UserWarning, match="without its inputs offerId;"):
        assert client.score_frame("attribute", rows)["score"].tolist() == [0.5, 0.5]
    with pytest.raises(KeyError, match="shown"):
        client.score_frame("attribute", rows, offer="shown")


def test_customers_have_a_column(client: Client) -> None:
    """Only the id says which offer a customer likes."""
    client.create_model("tastes", "neural_cf", family="tastes")
    frame = pd.DataFrame([(who, f"taste-{offer}", who % 2 == offer) for who in range(10) for offer in (0, 1)], columns=["who", "offerId", "y"])
    client.record(pd.concat([frame] * 100), "y", customer="who", model="tastes")
    client.train("tastes")
    with pytest.warns(UserWarning, match="customer="):
        assert client.compare(["tastes"], frame, "y").auc["tastes"] == 0.5
    alone = [client.score("tastes", customer=row.who, offer=row.offerId).score for row in frame.itertuples()]
    assert len(set(alone)) > 2
    assert client.score_frame("tastes", frame, customer="who")["score"].tolist() == alone
    assert client.compare(["tastes"], frame, "y", customer="who").auc["tastes"] == pytest.approx(roc_auc_score(frame["y"], alone))

    # As in record, the column is no attribute then.
    client.create_model("who", "logistic_regression", modelState={"bias": 0, "weights": {"who": 1}})
    with pytest.warns(UserWarning, match="without its inputs who;"):
        assert set(client.score_frame("who", frame, customer="who")["score"]) == {0.5}


def test_compare_warns_of_inputs_that_a_model_cannot_use(client: Client) -> None:
    n = np.arange(600)
    frame = pd.DataFrame({"product": np.where(n % 2, "cover", "loan"), "income": n * 7 % 100, "region": (n % 3).astype(str)})
    frame["y"] = frame["income"] > 50
    frame["seldom"] = np.where(n % 20 == 1, n, np.nan)
    kinds = ["logistic_regression", "contextual_bandit", "thompson_bandit", "neural_cf"]
    for kind in kinds:
        client.create_model(f"inputs-{kind}", kind, family="inputs", learningConfig={"filter": {"offerIds": ["cover", "loan"]}})
    client.record(frame, "y", offer="product", model="inputs-neural_cf")

    def warned(kind: str, table: pd.DataFrame, **columns: str | None) -> str:
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            client.compare([f"inputs-{kind}"], table, "y", **columns)
        return "\n".join(str(w.message) for w in caught)

    for kind in kinds:
        client.train(f"inputs-{kind}")
        assert "offer=" in warned(kind, frame)
        assert warned(kind, frame, offer=None) == ""
    for kind in kinds[:2]:
        assert warned(kind, frame, offer="product") == ""
        assert "without its inputs income;" in warned(kind, frame.rename(columns={"income": "Income"}), offer="product")
        assert "most values of income;" in warned(kind, frame.astype({"income": str}), offer="product")
        assert "most values of region;" in warned(kind, frame.assign(region=frame["region"] + ".0"), offer="product")


def test_comparison_has_the_metrics_of_sklearn(client: Client, calls: pd.DataFrame) -> None:
    client.create_model("euribor", "logistic_regression", modelState={"bias": 0.5, "weights": {"euribor3m": -1}})
    got = client.compare(["euribor"], calls, "y", "yes").loc["euribor"]
    scores = client.score_frame("euribor", calls)["score"]
    assert got["auc"] == pytest.approx(roc_auc_score(calls["y"] == "yes", scores))
    assert got["log_loss"] == pytest.approx(log_loss(calls["y"] == "yes", scores))


@pytest.mark.parametrize("number", [StandardScaler(), MinMaxScaler(), "passthrough"])
@pytest.mark.parametrize("drop", [None, "first"])
def test_sklearn_comes_over(client: Client, calls: pd.DataFrame, number: object, drop: str | None) -> None:
    columns = ColumnTransformer([("c", OneHotEncoder(drop=drop), CATEGORIES), ("n", number, NUMBERS)])
    fitted = make_pipeline(columns, LogisticRegression(max_iter=2000)).fit(calls, calls["y"])
    key = f"sklearn-{type(number).__name__}-{drop}"
    made = client.from_sklearn(fitted, calls.head(200), key)
    assert made["modelType"] == "logistic_regression"
    np.testing.assert_allclose(client.score_frame(key, calls)["score"], fitted.predict_proba(calls)[:, 1], atol=1e-9)


def test_sklearn_columns_by_number_mask_and_rest(client: Client, calls: pd.DataFrame) -> None:
    inputs = calls[NUMBERS]
    columns = ColumnTransformer(
        [("a", StandardScaler(), [0]), ("b", MinMaxScaler(), [True, False, True]), ("c", "passthrough", slice(0, 1))],
        remainder="passthrough",
    )
    fitted = make_pipeline(columns, LogisticRegression(max_iter=2000)).fit(inputs, calls["y"])
    client.from_sklearn(fitted, inputs.head(200), "columns")


def test_sklearn_with_missing_values(client: Client, calls: pd.DataFrame) -> None:
    inputs = calls[NUMBERS + CATEGORIES].astype({"age": float, "job": object, "contact": object})
    inputs.loc[::3, "age"] = np.nan
    inputs.loc[::4, "job"] = np.nan
    inputs.loc[::5, "contact"] = np.nan
    columns = ColumnTransformer([
        ("n", make_pipeline(SimpleImputer(strategy="median"), StandardScaler()), NUMBERS),
        ("own category", OneHotEncoder(handle_unknown="ignore"), ["job"]),
        ("most frequent", make_pipeline(SimpleImputer(strategy="most_frequent"), OneHotEncoder()), ["contact"]),
    ])  # fmt: skip
    fitted = make_pipeline(columns, LogisticRegression(max_iter=2000)).fit(inputs, calls["y"])
    assert client.from_sklearn(fitted, inputs, "missing", config={"seed": 7})["config"]["seed"] == 7


@pytest.mark.parametrize("steps, of_training", [
    ([StandardScaler()], True), ([StandardScaler(with_mean=False)], True), ([StandardScaler(with_mean=False, with_std=False)], False),
    ([MinMaxScaler()], False), ([], False),
    ([ColumnTransformer([("a", StandardScaler(), ["credit"]), ("b", MinMaxScaler(), ["credit"])], remainder="passthrough")], True),
])  # fmt: skip
def test_sklearn_without_imputer_takes_a_missing_number_as_the_mean(client: Client, steps: list[object], of_training: bool) -> None:
    inputs, key = pd.DataFrame({"credit": np.arange(600, 800, 5), "age": np.arange(40) % 7}), uuid.uuid4().hex
    fitted = make_pipeline(*steps, LogisticRegression(max_iter=2000)).fit(inputs, inputs["credit"] + 20 * inputs["age"] < 740)
    sample = inputs.head(30)
    client.from_sklearn(fitted, sample, key)
    at_mean = sample.assign(credit=(inputs if of_training else sample)["credit"].mean())
    np.testing.assert_allclose(client.score_frame(key, sample.assign(credit=np.nan))["score"], fitted.predict_proba(at_mean)[:, 1], atol=1e-9)


@pytest.mark.parametrize("order", [1, -1])
def test_an_imputer_wins_over_the_mean(order: int) -> None:
    inputs = pd.DataFrame({"x": [1.0, 2, 9]})
    columns = ColumnTransformer([("a", SimpleImputer(strategy="median"), ["x"]), ("b", StandardScaler(), ["x"])][::order])
    assert logistic_state(make_pipeline(columns, LogisticRegression()).fit(inputs, [0, 0, 1]), inputs)["means"] == {"x": 2}


def test_the_mean_of_a_sample_hides_no_number_as_text(client: Client) -> None:
    inputs = pd.DataFrame({"x": ["1", "2", "9"]})
    with pytest.raises(ModelDiffers):
        client.from_sklearn(LogisticRegression().fit(inputs, [0, 0, 1]), inputs.head(1), "texts")


def test_what_cannot_be_carried_is_refused(client: Client, calls: pd.DataFrame) -> None:
    forest = RandomForestClassifier(5).fit(calls[NUMBERS], calls["y"])
    with pytest.raises(NotPortable, match="RandomForestClassifier.*external_endpoint"):
        client.from_sklearn(forest, calls[NUMBERS], "forest")

    flags = pd.DataFrame({"young": (calls["age"] < 30) / 2})
    encoded = make_pipeline(OneHotEncoder(), LogisticRegression()).fit(flags, calls["y"])
    with pytest.raises(NotPortable, match=r"young has the category 0.5: .*fit on text"):
        client.from_sklearn(encoded, flags, "flags")

    # A model that scores otherwise than its weights say is found by its scores.
    class Shifted(LogisticRegression):
        def predict_proba(self, X: pd.DataFrame) -> np.ndarray:
            return super().predict_proba(X) * 0.9

    Shifted.__name__ = "LogisticRegression"
    shifted = Shifted(max_iter=2000).fit(calls[NUMBERS], calls["y"])
    with pytest.raises(ModelDiffers, match=r"row \d+ scores"):
        client.from_sklearn(shifted, calls[NUMBERS].head(10), "shifted")
    with pytest.raises(PraetorError, match="404"):
        client.model("shifted")


def test_lightgbm_comes_over(client: Client, calls: pd.DataFrame) -> None:
    inputs = calls[NUMBERS + CATEGORIES].astype({c: "category" for c in CATEGORIES})
    fitted = lightgbm.LGBMClassifier(n_estimators=20, verbose=-1, n_jobs=1).fit(inputs, calls["y"] == "yes")
    client.from_lightgbm(fitted, inputs.head(500), "lightgbm")
    np.testing.assert_allclose(client.score_frame("lightgbm", inputs)["score"], fitted.predict_proba(inputs)[:, 1], atol=1e-9)


def test_lightgbm_says_why_a_name_with_a_space_differs(client: Client, calls: pd.DataFrame) -> None:
    inputs = calls[NUMBERS].add_prefix("the ")
    fitted = lightgbm.LGBMClassifier(n_estimators=3, verbose=-1, n_jobs=1).fit(inputs, calls["y"] == "yes")
    with pytest.raises(ModelDiffers, match="underscore"):
        client.from_lightgbm(fitted, inputs.head(50), "spaces")
    client.from_lightgbm(fitted, inputs.head(50).rename(columns=lambda name: name.replace(" ", "_")), "spaces")


def test_xgboost_comes_over(client: Client, calls: pd.DataFrame) -> None:
    label = (calls["y"] == "yes").astype(int)
    fitted = xgboost.XGBClassifier(n_estimators=20, n_jobs=1).fit(calls[NUMBERS], label)
    client.from_xgboost(fitted, calls[NUMBERS].head(500), "xgboost")
    np.testing.assert_allclose(client.score_frame("xgboost", calls[NUMBERS])["score"], fitted.predict_proba(calls[NUMBERS])[:, 1], atol=1e-5)


@pytest.mark.parametrize("missing", [-999, 0])
def test_a_number_for_missing_is_refused(client: Client, calls: pd.DataFrame, missing: int) -> None:
    inputs, label = calls[NUMBERS].astype(float), calls["y"] == "yes"
    gaps = inputs.assign(age=inputs["age"].mask(label & (inputs.index % 2 == 0)))
    marked = gaps.fillna(missing)
    trees = xgboost.XGBClassifier(n_estimators=5, n_jobs=1, missing=missing).fit(marked, label)
    with pytest.raises(NotPortable, match=f"{missing} as missing"):
        client.from_xgboost(trees, marked.head(200), "marked")
    line = make_pipeline(SimpleImputer(missing_values=missing), LogisticRegression(max_iter=2000)).fit(marked, label)
    with pytest.raises(NotPortable, match=f"{missing} as missing"):
        client.from_sklearn(line, inputs.head(200), "marked")  # the sample has no such value

    # The advice of the error works.
    want = trees.predict_proba(marked)[:200, 1]
    made = client.from_xgboost(trees.set_params(missing=np.nan), gaps.head(200), f"gaps{missing}")
    np.testing.assert_allclose(client.score_frame(made["id"], gaps.head(200))["score"], want, atol=1e-5)
    client.from_sklearn(line.set_params(simpleimputer__missing_values=np.nan), gaps.head(200), f"filled{missing}")


def test_an_unclear_success_is_named(client: Client, calls: pd.DataFrame) -> None:
    inputs, answers = calls[NUMBERS], calls["y"].map({"yes": "accept", "no": "dismiss"})
    with pytest.warns(UserWarning, match="chance of 'dismiss'"):
        client.from_sklearn(LogisticRegression(max_iter=2000).fit(inputs, answers), inputs.head(10), "dismissals")
    trees = lightgbm.LGBMClassifier(n_estimators=2, verbose=-1, n_jobs=1)
    with pytest.warns(UserWarning, match="chance of 'dismiss'"):
        client.from_lightgbm(trees.fit(inputs, answers), inputs.head(10), "dismissals-of-trees")
    for n, label in enumerate([calls["y"], calls["y"] == "yes", (calls["y"] == "yes").astype(float)]):
        with warnings.catch_warnings():
            warnings.simplefilter("error", UserWarning)
            client.from_lightgbm(trees.fit(inputs, label), inputs.head(10), f"clear{n}")


def test_plots(client: Client, calls: pd.DataFrame) -> None:
    import matplotlib

    matplotlib.use("Agg")
    client.create_model("plots", "logistic_regression", family="plots")
    client.create_model("other", "bayesian", family="plots")
    client.record(calls, "y", "yes", model="plots")
    trained = client.train("plots")
    client.train("other")
    assert len(plot.learning_curve(trained).lines[0].get_xdata()) == 1
    assert len(plot.predictors(client.predictors("plots")).patches) > 3

    score = client.score("plots", {"euribor3m": 0.7, "job": "student", "age": 30})
    bars = plot.waterfall(score).patches
    end = score.baseline + sum(bar.get_width() for bar in bars)
    assert 1 / (1 + np.exp(-end)) == pytest.approx(score.score)

    experiment = client.create_experiment("trial", "plots", {"other": 50})
    results = client.experiment_results(experiment["id"])
    assert len(results["variants"]) == 2
    plot.experiment(results)
    with pytest.raises(ValueError, match="no served score"):
        plot.calibration({"modelKey": "plots", "total": {"calibration": []}})
    bins = [{"samples": 10, "meanScore": 0.2, "rate": 0.3}, {"samples": 5, "meanScore": 0.6, "rate": 0.5}]
    assert list(plot.calibration({"modelKey": "plots", "total": {"calibration": bins}}).lines[1].get_ydata()) == [0.3, 0.5]


def test_a_model_from_elsewhere_keeps_the_column_of_offers(client: Client) -> None:
    """It knows the offer as an attribute, and is compared with models that know it as the offer."""
    client.create_model("elsewhere", "logistic_regression", modelState={"bias": 0, "weights": {"product=travel": 1}})
    frame = pd.DataFrame({"product": ["travel", "loan"], "y": [True, False]})
    assert client.compare(["elsewhere"], frame, "y", offer="product").loc["elsewhere", "auc"] == 1
    assert client.rank("elsewhere", ["loan", "travel"]).undistinguished
    assert not client.rank("elsewhere", [{"id": p, "attributes": {"product": p}} for p in frame["product"]]).undistinguished


def test_offers_have_the_same_attributes_in_every_call(client: Client) -> None:
    """Only the offer's discount says who accepts."""
    n = np.arange(400)
    frame = pd.DataFrame({"product": np.where(n % 2, "sale-a", "sale-b"), "discount": n * 7 % 31, "age": n % 50})
    frame["y"] = frame["discount"] > 15
    models = ["sale-contextual_bandit", "sale-logistic_regression"]
    for name in models:
        client.create_model(name, name.removeprefix("sale-"), family="sale", learningConfig={"filter": {"offerIds": ["sale-a", "sale-b"]}})
    client.record(frame, "y", offer="product", offer_attributes=["discount", "product"], model=models[0])
    for name in models:
        client.train(name)
    bandit = models[0]

    with pytest.warns(UserWarning, match=f"{bandit} .* offers' attributes discount;.*offer_attributes="):
        client.compare(models, frame, "y", offer="product")
    with pytest.warns(UserWarning, match="offers' attributes discount;"):
        client.score_frame(bandit, frame, offer="product")
    with pytest.warns(UserWarning, match="learned age as the customer's"):
        client.score_frame(bandit, frame, offer="product", offer_attributes=["discount", "age"])
    with warnings.catch_warnings():
        warnings.simplefilter("error", UserWarning)
        assert client.compare(models, frame, "y", offer="product", offer_attributes=["discount"]).auc.min() > 0.95
        scores = client.score_frame(bandit, frame.head(3), offer="product", offer_attributes=["discount"])
    for row, got in zip(frame.head(3).itertuples(), scores["expected"]):
        offer = {"id": row.product, "attributes": {"discount": row.discount, "product": row.product}}
        assert got == pytest.approx(client.rank(bandit, [offer], attributes={"age": row.age}, dry_run=True).offers[0].expected)


def test_an_input_that_is_named_like_the_offer_is_missed(client: Client) -> None:
    client.create_model("offer-fee", "logistic_regression", modelState={"bias": 0, "weights": {"offer.fee": 1}})
    with pytest.warns(UserWarning, match="without its inputs offer.fee;"):
        client.compare(["offer-fee"], pd.DataFrame({"fee": [1, 2], "y": [True, False]}), "y")


def test_a_bandit_makes_no_choice_for_a_table(node: tuple[str, str]) -> None:
    """A choice is a decision in the decision log, unless it is a dry run."""
    choices = []

    class CountsChoices(httpx.HTTPTransport):
        def handle_request(self, request: httpx.Request) -> httpx.Response:
            response = super().handle_request(request)
            if "/score" in request.url.path and request.url.params.get("dryRun") != "true":
                response.read()
                choices.extend(r for r in response.json().get("results", [response.json()]) if "propensity" in r)
            return response

    frame = pd.DataFrame({"product": ["chosen-a", "chosen-b"] * 2, "y": [True, False] * 2})
    with Client(*node, transport=CountsChoices()) as client:
        client.create_model("chooses", "epsilon_greedy", family="chooses", config={"epsilon": 0})
        client.record(frame, "y", offer="product", model="chooses")
        with pytest.warns(UserWarning):
            client.compare(["chooses"], frame, "y")
        scores = client.score_frame("chooses", pd.DataFrame({"offerId": [None, "chosen-b", "", "chosen-a"]}))
    assert choices == []
    assert scores["score"].tolist() == [1, 0, 1, 1]


def test_durations_are_seconds() -> None:
    day = pd.Timedelta(days=1, milliseconds=500)
    assert plain([day, day.to_pytimedelta(), day.to_timedelta64(), np.timedelta64(1, "ns") * 10**9]) == [86400.5] * 3 + [1]
    assert plain(np.array([1, "NaT"], dtype="timedelta64[D]")) == [86400, None]


def test_xgboost_of_a_sparse_matrix_is_warned_of(client: Client) -> None:
    random = np.random.default_rng(1)
    plans = random.choice(list("abcd"), (500, 1))
    label = random.random(500) < np.where(plans[:, 0] == "a", 0.6, 0.1)
    sparse = OneHotEncoder().fit_transform(plans)
    sample = pd.DataFrame(sparse.toarray(), columns=list("abcd"))
    trees = xgboost.XGBClassifier(n_estimators=5, n_jobs=1).fit(sparse, label)
    want = trees.predict_proba(sparse)[:, 1]
    trees.get_booster().feature_names = list("abcd")
    with pytest.warns(UserWarning, match="sparse"):
        client.from_xgboost(trees, sample, "sparse")

    # Both ways of the advice work.
    with warnings.catch_warnings():
        warnings.filterwarnings("error", ".*sparse")
        client.from_xgboost(xgboost.XGBClassifier(n_estimators=5, n_jobs=1).fit(sample, label), sample, "dense")
        client.from_xgboost(trees, gaps := sample.replace(0, np.nan), "without-zeros")
        np.testing.assert_allclose(client.score_frame("without-zeros", gaps)["score"], want, atol=1e-5)


def test_categories_may_be_flags_and_codes(client: Client) -> None:
    random = np.random.default_rng(1)
    inputs = pd.DataFrame({"vip": random.random(400) < 0.5, "shop": random.choice([-1, 0, 123456789012], 400), "region": random.choice([3, 4, np.nan], 400)})
    label = random.random(400) < 0.1 + 0.4 * inputs["vip"] + 0.3 * (inputs["region"] == 3)
    line = make_pipeline(OneHotEncoder(), LogisticRegression()).fit(inputs, label)
    client.from_sklearn(line, inputs, "codes")
    sent = pd.DataFrame([{"vip": True, "shop": 0, "region": 3}])
    np.testing.assert_allclose(client.score_frame("codes", sent)["score"], line.predict_proba(sent)[:, 1], atol=1e-9)


@pytest.mark.parametrize("by", [["y"], ["age"], ["plan", "age"], ["offerId", "y"], ["day"], []])
def test_a_sorted_history_is_warned_of(client: Client, by: list[str]) -> None:
    random = np.random.default_rng(1)
    frame = pd.DataFrame({
        "y": random.random(300) < 0.2, "age": random.integers(18, 70, 300), "plan": random.choice(["a", "b"], 300), "country": "de", "tags": [["a"]] * 300,
        "offerId": random.choice(["a", "b"], 300), "day": pd.Timestamp.now("UTC") - pd.to_timedelta(random.integers(1, 9, 300), "D"),
    }).sort_values(by, ascending=False)  # fmt: skip
    model = client.create_model(f"sorted-{uuid.uuid4().hex}", "contextual_bandit")["id"]
    with warnings.catch_warnings(record=True) as got:
        warnings.simplefilter("always")
        client.record(frame, "y", time="day", model=model)
    want = [] if by in ([], ["day"]) else [f"the rows are sorted by {'y' if 'y' in by else by[0]}"]
    assert [str(w.message).partition(";")[0] for w in got if w.category is UserWarning] == want


def test_a_model_that_cannot_be_checked_does_not_stay(client: Client, calls: pd.DataFrame) -> None:
    fitted = lightgbm.LGBMClassifier(n_estimators=3, verbose=-1, n_jobs=1).fit(calls[NUMBERS], calls["y"] == "yes")
    with pytest.raises(ValueError, match="infinite"):
        client.from_lightgbm(fitted, calls[NUMBERS].head(5).assign(age=np.inf), "unchecked")
    with pytest.raises(PraetorError, match="404"):
        client.model("unchecked")


def test_an_imported_model_may_have_a_name(client: Client, calls: pd.DataFrame) -> None:
    inputs, label = calls[NUMBERS].head(200), calls["y"].head(200) == "yes"
    for bring, model in (
        (client.from_sklearn, LogisticRegression(max_iter=2000)),
        (client.from_lightgbm, lightgbm.LGBMClassifier(n_estimators=3, verbose=-1, n_jobs=1)),
        (client.from_xgboost, xgboost.XGBClassifier(n_estimators=3, n_jobs=1)),
    ):
        assert bring(model.fit(inputs, label), inputs, bring.__name__, name="Calls")["name"] == "Calls"


def test_an_encoder_without_columns_is_skipped(client: Client, calls: pd.DataFrame) -> None:
    columns = ColumnTransformer([("numbers", StandardScaler(), NUMBERS), ("categories", make_pipeline(SimpleImputer(), OneHotEncoder()), [])])
    client.from_sklearn(make_pipeline(columns, LogisticRegression()).fit(calls[NUMBERS], calls["y"]), calls[NUMBERS].head(20), "no-categories")
