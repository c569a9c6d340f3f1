"""What a client can do, for the blocking and the asynchronous one."""

from __future__ import annotations

import warnings
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from itertools import chain, islice
from string import punctuation
from typing import TYPE_CHECKING, Any
from urllib.parse import quote
from uuid import uuid4

from . import portable
from .errors import ApiError, ModelDiffers, PraetorError
from .session import Pause, Session, Steps
from .types import Decision, Score, Variant
from .values import OFFER, Columns, chunks, content, identifier, ids, labels, named, offers_of, plain, rows, sorted_by, text, times

if TYPE_CHECKING:
    import pandas as pd

Attributes = Mapping[str, Any]
JSON = dict[str, Any]

MODELS = "/api/v1/algorithm-models"
ROWS_OF_A_BATCH = 10_000
OUTCOMES_OF_A_REQUEST = 1_000
FEW_DEGRADED = 0.01  # the share of rows that compare may leave out
ROWS_EXPLAINED = 30  # to find the inputs that a model cannot use
# The members that the API takes as text, and those that it takes as attributes.
IDS = frozenset(("id", "customerId", "offerId", "categoryId", "channelId", "anonymous_id"))
ROWS = frozenset(("attributes", "customerAttributes", "context"))


def _model(model: str, action: str = "") -> str:
    return f"{MODELS}/{quote(model, safe='')}{action}"


def _scorer(model: str | None, family: str | None, action: str) -> str:
    if (model is None) == (family is None):
        raise TypeError("name a model or a family")
    return _model(model, action) if model else f"/api/v1/families/{quote(text(family), safe='')}{action}"


def _given(**members: Any) -> JSON:
    return {name: _member(name, value) for name, value in members.items() if value is not None}


def _member(name: str, value: Any) -> Any:
    if name in IDS:
        return identifier(value, name)
    return plain(named(value) if name in ROWS else value)


def _offer(offer: Any) -> JSON:
    offer = named(offer)
    return {name: _member(name, value) for name, value in (offer if isinstance(offer, Mapping) else {"id": offer}).items()}


def request(session: Session, /, method: str, path: str, body: Any = None, query: Attributes | None = None) -> Steps[Any]:
    """Calls any route of the API, such as request("GET", "/api/v1/alerts"). An export comes as text."""
    keyed = path in ("/api/v1/respond", "/api/v1/capture") and isinstance(body, Mapping) and bool(body.get("idempotencyKey"))
    return (yield from session.call(method.upper(), path, plain(body), query, outcomes=keyed))


# Decisions


def rank(
    session: Session,
    /,
    model: str | None = None,
    offers: Sequence[str | int | Attributes] = (),
    *,
    family: str | None = None,
    customer: str | int | None = None,
    attributes: Attributes | None = None,
    context: Attributes | None = None,
    channel: str | None = None,
    explain: bool = False,
    decision_id: str | None = None,
    dry_run: bool = False,
) -> Steps[Decision]:
    """Ranks offers for a customer.

    An offer is its id, or a mapping with `id` and, if there are any,
    `attributes`, `value`, `categoryId`, `name`. Ids that are whole numbers are sent, and
    come back, as text. Attributes may be a pandas.Series, such as a row of a table.
    With a `decision_id` of your own, a ranking that is repeated at the same node is one decision.

    Pass `dry_run` if you do not show the ranking. It then leaves no trace, and its id is
    empty. Otherwise a model that learns from silence counts it as a refusal.
    """
    if isinstance(offers, (str, Mapping)) or hasattr(offers, "columns"):  # their letters, keys or columns would be ranked
        raise TypeError(f'offers must be a list, got a {type(offers).__name__}; each offer is an id, or a mapping with id and attributes')
    body = _given(customerId=customer, customerAttributes=attributes, context=context, channelId=channel, decisionId=decision_id)
    body["offers"] = [_offer(o) for o in offers]
    path = _scorer(model, family, "/score-offer-set")
    raw = yield from session.call("POST", path, body, _given(explain=explain or None, dryRun=dry_run or None), scores=True)
    return Decision.read(raw, own_id=bool(decision_id))


def respond(
    session: Session,
    /,
    decision: Decision | str | None,
    outcome: str,
    *,
    offer: str | int | None = None,
    customer: str | int | None = None,
    value: float | None = None,
    attributes: Attributes | None = None,
    model: str | None = None,
    key: str | None = None,
) -> Steps[JSON]:
    """Says what a customer did: "accept", "dismiss", "click" or another outcome type.

    The offer is the first of the decision unless another one is named. Without a
    decision, name the customer. The same `key` again counts nothing twice; each
    call has its own otherwise.

    If `decision` is just an id of your own, name the `model` that ranked.
    Otherwise a late outcome teaches the models of every family.
    """
    if value is not None and plain(value) is None:
        raise ValueError(f"value is {value!r}; give the amount, or None for an outcome without one")
    if (decision.id if isinstance(decision, Decision) else decision) == "":
        raise ValueError("a dry run is no decision; pass None, with the customer, the attributes and the offer that was shown")
    decision_id = decision
    if isinstance(decision, Decision):
        # With these, the outcome is recorded even if the decision was forgotten.
        decision_id = decision.id
        customer, offer = identifier(customer, "customer") or decision.customer, identifier(offer, "offer") or decision.best
        if decision.own_id:
            model = model or decision.raw["modelId"]
    body = _given(
        decisionId=decision_id, outcome=outcome, offerId=offer, customerId=customer, modelId=model,
        conversionValue=value, attributes=attributes, idempotencyKey=key or uuid4().hex,
    )  # fmt: skip
    return (yield from session.call("POST", "/api/v1/respond", body, outcomes=True))


def serve(
    session: Session, /, optimization: str, visitor: str, context: Attributes | None = None, *, dry_run: bool = False
) -> Steps[Variant]:
    """The variant of an optimization that a visitor sees."""
    body = _given(anonymous_id=visitor, context=context, dry_run=dry_run or None)
    path = f"/api/v2/optimizations/{quote(optimization, safe='')}/serve"
    return Variant.read((yield from session.call("POST", path, body, scores=True)))


def reward(
    session: Session, /, visitor: str, name: str, value: float | None = None, *, optimization: str | None = None, key: str | None = None
) -> Steps[bool]:
    """Says what a visitor brought. Returns False if the engine had it already.

    name is that of the optimization's reward, and value the amount of a numeric one. Without
    `optimization` it counts in all that have a reward of this name. The same `key` again
    counts nothing twice; each call has its own otherwise.
    """
    if value is not None and plain(value) is None:
        raise ValueError(f"value is {value!r}, which would count as 1; give the amount, or do not report the reward")
    event = _given(anonymous_id=visitor, name=name, value=value, optimization_id=optimization, idempotency_key=key or uuid4().hex)
    answer = yield from session.call("POST", "/api/v2/ingest/rewards", {"events": [event]}, outcomes=True)
    return bool(answer["accepted"])


# Models


def create_model(session: Session, /, key: str, model_type: str, *, name: str | None = None, **members: Any) -> Steps[JSON]:
    """Makes a model. More members are as in the API: config, learningConfig, family, modelState."""
    body = _given(key=key, name=name or key, modelType=model_type, **members)
    return (yield from session.call("POST", MODELS, body))


def model(session: Session, /, model: str) -> Steps[JSON]:
    """A model with its versions."""
    return (yield from session.call("GET", _model(model)))


def models(session: Session, /) -> Steps[list[JSON]]:
    """All models, the newest first."""
    found: list[JSON] = []
    query: JSON = {"limit": 100}
    while True:
        page = yield from session.call("GET", MODELS, query=query)
        found += page["data"]
        if not page["pagination"]["hasMore"]:
            return found
        query["cursor"] = page["pagination"]["cursor"]


def delete_model(session: Session, /, model: str) -> Steps[None]:
    """Deletes a model."""
    yield from session.call("DELETE", _model(model))


def train(session: Session, /, model: str) -> Steps[JSON]:
    """Trains a model on the recorded outcomes and returns it, with its `metrics`."""
    job = yield from session.call("POST", _model(model, "/train"), query={"async": True})
    pause = 0.05
    while job["status"] in ("queued", "running"):
        yield Pause(pause)
        pause = min(pause * 1.5, 2)
        job = yield from session.call("GET", f"/api/v1/jobs/{job['jobId']}")
    if job["status"] != "succeeded":
        error = job.get("error") or {}
        raise PraetorError(f"the training of {model} {job['status']}: {error.get('message', 'no reason was given')}")
    metrics = job.get("metrics") or {}
    if silent := metrics.get("ignoredSilence"):
        advice = 'set learningConfig.reward.silence to "negative" and train again'
        warnings.warn(f"{model}: it did not learn {silent} silent decisions and expects too much; {advice}", stacklevel=2)
    for warning in metrics.get("warnings", ()):
        warnings.warn(f"{model}: {warning}", stacklevel=2)
    return (yield from session.call("GET", _model(model)))


def promote(session: Session, /, model: str) -> Steps[JSON]:
    """Makes a model the champion of its family: it answers from now on. The one before it becomes a challenger.

    The engine refuses a model that is much worse than the champion.
    """
    found = yield from session.call("GET", _model(model))
    path = f"/api/v1/models/{found['id']}/registry"
    if found["registryStatus"] == "draft":
        yield from session.call("POST", path, {"status": "challenger"})
    return (yield from session.call("POST", path, {"status": "champion"}))


def monitoring(session: Session, /, model: str, days: int = 14) -> Steps[JSON]:
    """What a model did since it serves: responses, AUC, calibration, drift."""
    return (yield from session.call("GET", _model(model, "/monitoring"), query={"days": days}))


def predictors(session: Session, /, model: str) -> Steps[JSON]:
    """What each input says of the outcomes."""
    return (yield from session.call("GET", _model(model, "/predictors")))


# Scores


def score(
    session: Session,
    /,
    model: str | None = None,
    attributes: Attributes | None = None,
    *,
    family: str | None = None,
    customer: str | int | None = None,
    offer: str | int | None = None,
    context: Attributes | None = None,
) -> Steps[Score]:
    """Scores one customer, with explanations."""
    body = _given(attributes=attributes, customerId=customer, offerId=offer, context=context)
    return Score.read((yield from session.call("POST", _scorer(model, family, "/score"), body, scores=True)))


def score_frame(
    session: Session,
    /,
    model: str,
    frame: pd.DataFrame,
    *,
    customer: str | None = None,
    offer: str | None = OFFER,
    offer_attributes: Sequence[str] = (),
) -> Steps[pd.DataFrame]:
    """Scores the rows of a DataFrame. The answer has its index and a column `score`.

    customer, offer and offer_attributes name columns as in `record`; give the same ones.
    Without customer each row is an unknown customer without a history. With offer=None, `offerId` is an attribute.
    A column of offers of another name than `offerId` is always an attribute of the offers too:
    a model that was trained elsewhere knows the offer by that name, and others ignore it.

    It warns of a model that needs offers or columns that the frame lacks, or does not know most values of a column.
    It also warns of rows for which an external_endpoint gave no usable score; the column `degraded` is true for them.
    """
    columns = Columns.of(customer, offer, offer_attributes)
    if offer is not None and offer not in (OFFER, *columns.offer_attributes):
        columns = Columns(customer, offer, [*columns.offer_attributes, offer])
    scores = yield from _scores(session, model, frame, columns)
    if "degraded" in scores:
        warnings.warn(
            f"{model} has the fallback or a clamped score in {scores['degraded'].count()} of {len(scores)} rows: its endpoint failed, "
            "scored outside 0 to 1, or took more than the 30 s of a batch; the engine's log says which. For a slow one, score fewer rows at a time",
            stacklevel=2,
        )
    for problem in (yield from _unusable_inputs(session, model, frame, columns)):
        warnings.warn(f"{model} {problem}", stacklevel=2)
    return scores


def _scores(session: Session, model: str, frame: pd.DataFrame, columns: Columns) -> Steps[pd.DataFrame]:
    import pandas as pd

    names = ["score", "confidence", "rawScore", "rawMargin", "expected", "degraded"]
    scores = pd.DataFrame((yield from _results(session, model, frame, columns)), index=frame.index, columns=names)
    return scores[[c for c in names if c == "score" or scores[c].notna().any()]].astype({"score": float})


def _requests(frame: pd.DataFrame, columns: Columns) -> Iterator[JSON]:
    """What each row says of the customer and the offer, for a score and for an outcome."""
    customers = ids(frame[columns.customer]) if columns.customer else [None] * len(frame)
    of_offers = frame[columns.offer_attributes]
    offers = offers_of(frame, columns.offer)
    for row, of_offer, who, shown in zip(rows(columns.attributes(frame)), rows(of_offers), customers, offers):
        yield _given(attributes=row, offerAttributes=of_offer or None, customerId=who, offerId=shown)


def _results(session: Session, model: str, frame: pd.DataFrame, columns: Columns, *, explain: bool = False) -> Steps[list[JSON]]:
    """The engine's result for each row.

    A bandit without inputs chooses an offer for a row that has none. In a batch, which has no dry run,
    that choice is a decision in the decision log. So one dry run answers for all these rows.
    """
    results: list[JSON] = []
    dry_run: JSON = {}
    for chunk in chunks(_requests(frame, columns), ROWS_OF_A_BATCH):
        if not dry_run and (bare := [row for row in chunk if not row.get("offerId")]):
            query = {"dryRun": True, "explain": explain}
            dry_run = yield from session.call("POST", _model(model, "/score"), bare[0], query, scores=True)
        chooses = "propensity" in dry_run
        sent = {n: row for n, row in enumerate(chunk, len(results)) if row.get("offerId") or not chooses}
        results += [dry_run] * len(chunk)
        if sent:
            body = {"rows": list(sent.values())}
            answer = yield from session.call("POST", _model(model, "/score-batch"), body, _given(explain=explain or None), scores=True)
            for n, result in zip(sent, answer["results"], strict=True):
                if "error" in result:
                    raise PraetorError(f"row {n} (index {frame.index[n]!r}): {result['error']['message']}")
                results[n] = result
    return results


# Outcomes of a table


def record(
    session: Session,
    /,
    frame: pd.DataFrame,
    target: str,
    positive: Any = True,
    *,
    customer: str | None = None,
    offer: str | None = OFFER,
    model: str | None = None,
    key: str | None = None,
    time: str | None = None,
    offer_attributes: Sequence[str] = (),
) -> Steps[int]:
    """Records a row as an outcome: "accept" where `target` is `positive`, else "dismiss".

    customer names the column of customers; without it each row is one. offer names
    that of offers, which is then no attribute. Other columns are attributes of the customer.
    With `model`, that model's family alone learns.
    time names the column that says when each row happened, in UTC unless it has a zone. Without it that is now.
    offer_attributes names the columns that rankings send as attributes of the offers. For a model that knows
    the offer by its column, the column of offers is one of them.

    key names the import, for undo_import. A second run sends only the rows that the
    history does not have; new rows must come last. If the API key may not read the history, the idempotency keys
    prevent duplicates; once they are forgotten, a second run is refused. Returns how many rows were new.
    """
    prefix = text(key) if key else uuid4().hex
    ascii_prefix = quote(prefix, safe=punctuation)  # an idempotency key has only visible ASCII characters
    success = labels(frame, target, positive)
    for column in (customer, time):
        if column and frame[column].isna().any():
            raise ValueError(f"{int(frame[column].isna().sum())} rows have no {column}")
    if not time and "timestamp" in frame:
        warnings.warn('the column timestamp becomes an attribute; pass time="timestamp" if it is the time of the rows', stacklevel=2)
    moments = times(frame[time]) if time else None
    columns = Columns.of(customer, offer, offer_attributes)
    inputs = frame.drop(columns=[target, time] if time and time not in columns.offer_attributes else target)
    if odd := [name for name in map(text, columns.attributes(inputs).columns) if "=" in name]:
        warnings.warn(f'no model learns a column with "=" in its name; rename {odd[:5]}', stacklevel=2)
    if order := sorted_by(success, columns.attributes(inputs)):
        warnings.warn(f"the rows are sorted by {order}; that misleads models which learn from each outcome, until you train them with train()", stacklevel=2)

    def outcomes() -> Iterator[JSON]:
        for n, (row, accepted) in enumerate(zip(_requests(inputs, columns), success)):
            yield {"customerId": f"{prefix}-{n}"} | row | _given(
                outcome="accept" if accepted else "dismiss", modelId=model,
                idempotencyKey=f"{ascii_prefix}-{n}", importId=prefix, timestamp=moments[n] if moments else None,
            )  # fmt: skip

    for _ in outcomes():  # a row that cannot be sent raises now, before any is written
        pass
    recorded = (yield from _recorded(session, key, timed=bool(time))) if key else Counter[int]()
    if recorded is None and not (yield from _repeatable(session, prefix)):
        raise PraetorError(f"the import {key} exists, and a second run could count its rows twice; choose another key, or undo it")
    skipped = set()
    if recorded:
        model_id = (yield from session.call("GET", _model(model)))["id"] if model else None
        for outcome in outcomes():
            if recorded[same := content(outcome | {"modelId": model_id})]:
                recorded[same] -= 1
                skipped.add(outcome["idempotencyKey"])
        if recorded.total():
            raise PraetorError(f"the import {key} has {recorded.total()} rows of another table or model, or with other times; choose another key, or undo it")

    # A row's idempotency key is its position. If any new row has the position of a recorded one, the first
    # new row has. So it is sent alone, and its refusal comes before anything is written.
    unsent = (o for o in outcomes() if o["idempotencyKey"] not in skipped)
    new = 0
    for chunk in chain(chunks(islice(unsent, 1 if skipped else 0), 1), chunks(unsent, OUTCOMES_OF_A_REQUEST)):
        try:
            answer = yield from _record_rows(session, chunk)
        except PraetorError as error:
            if not key:  # a second call would get another, and record the rows again
                error.args = (f'{error}. Other rows may be recorded: go on with key="{prefix}", or first call undo_import("{prefix}")',)
            raise
        # A duplicate that the history did not have is from a try whose answer was lost.
        new += answer["succeeded"] if recorded is None else len(chunk)
    return new


def _record_rows(session: Session, outcomes: list[JSON]) -> Steps[JSON]:
    """Sends rows of an import. The error names the first row that the engine refuses."""
    try:
        answer: JSON = yield from session.call("POST", "/api/v1/respond/bulk", {"outcomes": outcomes}, outcomes=True)
    except ApiError as error:
        if error.status != 422:  # 422: it refuses every row
            raise
        refused, reason, message = outcomes[0], error.reason, error.message
    else:
        if not answer["errors"]:
            return answer
        first = answer["errors"][0]
        refused, reason, message = outcomes[first["index"]], first["error"].get("reason"), first["error"]["message"]
    if reason == "idempotency_key_reused":
        message = f"the import {refused['importId']} has another row at this position; put new rows last, or undo the import and record the table again"
    raise PraetorError(f"row {refused['idempotencyKey'].rpartition('-')[2]}: {message}")


def _recorded(session: Session, key: str, *, timed: bool) -> Steps[Counter[int] | None]:
    """The contents of an import's outcomes, with their times if timed. None if the API key may not read the history."""
    found: Counter[int] = Counter()
    query: JSON = {"importId": key, "limit": 100}
    while True:
        try:
            page = yield from session.call("GET", "/api/v1/interaction-history", query=query)
        except ApiError as error:
            if error.status == 403:
                return None
            raise
        found.update(content(o if timed else o | {"timestamp": None}) for o in page["data"])
        if not page["pagination"]["hasMore"]:
            return found
        query["cursor"] = page["pagination"]["cursor"]


def _repeatable(session: Session, key: str) -> Steps[bool]:
    """Whether the import is new, or the engine still knows the idempotency keys of its outcomes."""
    try:
        found = yield from session.call("GET", "/api/v1/imports/-", query={"importId": key, "consistency": "strong"})
    except ApiError as error:
        if error.status in (404, 405):  # 405: the engine is too old to say
            return True
        raise
    return bool(found["repeatable"])


def undo_import(session: Session, /, key: str) -> Steps[JSON]:
    """Takes a whole import back. Returns the number of `outcomes` and the `modelsToTrain` that learned from them.

    `decisionsLost` and `decisionsWithOtherAnswers`, if there are any, count decisions that rates now lack.
    """
    undone: JSON = {"importId": key, "outcomes": 0, "modelsToTrain": []}
    while True:
        try:
            part = yield from session.call("DELETE", "/api/v1/imports/-", query={"importId": key})
        except ApiError as error:
            if error.status == 404 and undone["outcomes"]:  # the request before took the last
                return undone
            raise
        undone["outcomes"] += part["outcomes"]
        for count in ("decisionsLost", "decisionsWithOtherAnswers"):
            if count in part:
                undone[count] = undone.get(count, 0) + part[count]
        undone["modelsToTrain"] += [m for m in part["modelsToTrain"] if m not in undone["modelsToTrain"]]
        if part["complete"]:
            return undone


def compare(
    session: Session,
    /,
    models: Sequence[str],
    frame: pd.DataFrame,
    target: str,
    positive: Any = True,
    *,
    customer: str | None = None,
    offer: str | None = OFFER,
    offer_attributes: Sequence[str] = (),
) -> Steps[pd.DataFrame]:
    """AUC, log-loss and Brier score of models on the rows of a DataFrame. The columns and the warnings are as in score_frame.

    Bandits are judged by the success rates that they expect; their scores are random draws.
    An external_endpoint is judged without its degraded rows. If these are more than 1 %, its figures are NaN.
    """
    import pandas as pd

    from .metrics import evaluate

    success = labels(frame, target, positive)
    inputs = frame.drop(columns=target)
    offers = offers_of(inputs, offer)
    table = {}
    for name in models:
        scores = yield from score_frame(session, name, inputs, customer=customer, offer=offer, offer_attributes=offer_attributes)
        rates = scores["expected"].fillna(scores["score"]) if "expected" in scores else scores["score"]
        optimistic = False
        if "expected" not in scores and any(offers):
            kind = (yield from session.call("GET", _model(name)))["modelType"]
            if kind in ("thompson_bandit", "epsilon_greedy"):
                arms = yield from _rates_of_arms(session, name, {o for o in offers if o})
                rates = pd.Series([arms.get(o or "", score) for o, score in zip(offers, rates)], index=rates.index)
                optimistic = kind == "epsilon_greedy" and bool(((rates.to_numpy() >= 1) & ~success.to_numpy()).any())
            elif kind == "neural_cf" and not customer:
                warnings.warn(f"{name} knows customers only by their ids, and is judged without them; name their column with customer=", stacklevel=2)
        own = scores["degraded"].isna().to_numpy() if "degraded" in scores else None
        if own is None:
            table[name] = evaluate(success, rates)
        elif (~own).sum() <= FEW_DEGRADED * len(own):
            table[name] = evaluate(success[own], rates[own])
        else:  # the other rows need not be like all rows
            table[name] = dict.fromkeys(("auc", "log_loss", "brier"), float("nan")) | {"rows": 0}
        if optimistic:
            warnings.warn(f"{name} scores 1 for offers with no failure yet, so that they are tried; that is no rate, and it gets no log-loss or Brier score", stacklevel=2)
            table[name].update(log_loss=float("nan"), brier=float("nan"))
    return pd.DataFrame.from_dict(table, orient="index")


def _unusable_inputs(session: Session, model: str, frame: pd.DataFrame, columns: Columns) -> Steps[list[str]]:
    """Why a model scores without some of its inputs, by the explanations of a few rows."""
    if not len(frame):
        return []
    count = min(len(frame), ROWS_EXPLAINED)
    sample = frame.iloc[[n * len(frame) // count for n in range(count)]]
    results = yield from _results(session, model, sample, columns, explain=True)
    missing = Counter(name for result in results for name in result.get("missing", ()))
    unknown = Counter(name for result in results for name in result.get("unknown", ()))

    problems = []
    if columns.offer == OFFER and OFFER not in frame and (yield from _scores_offers(session, model, results[0])):
        problems.append("scores offers, and gets none; name their column with offer=")
    absent = {name for name, n in missing.items() if n == count}
    # The engine adds the offer and the history. A column may be empty in these rows.
    absent -= _covered(absent, ["offer.id", "offer.category", "interaction", *columns.attributes(frame).columns])
    of_offers = _covered(absent, columns.offer_attributes)
    # Only a contextual_bandit tells the offer's attributes from the customer's.
    if of_bandit := next((result for result in results if "expected" in result), None):
        known = _attributes_of_offers(of_bandit, columns.attributes(frame).columns)
        if lacking := sorted(known - _covered(known, columns.offer_attributes)):
            problems.append(f"scores without the offers' attributes {', '.join(lacking)}; name their columns with offer_attributes=")
        if misplaced := sorted(of_offers - known):
            problems.append(f"learned {', '.join(misplaced)} as the customer's, and gets it as the offer's; name the same offer_attributes here and in record")
        absent -= known
    if absent := absent - of_offers:
        problems.append(f"scores without its inputs {', '.join(sorted(absent))}; give the columns the names that they had in training")
    if other := sorted(name for name, n in unknown.items() if 2 * n > count - missing[name]):
        problems.append(f"does not know most values of {', '.join(other)}; give the columns the types and the spelling that they had in training")
    return problems


def _covered(inputs: set[str], columns: Iterable[object]) -> set[str]:
    """The inputs that are one of the columns, or a member of an object in one."""
    prefixes = tuple(f"{text(column)}." for column in columns)
    return {name for name in inputs if f"{name}.".startswith(prefixes)}


def _attributes_of_offers(explained: JSON, columns: Iterable[object]) -> set[str]:
    """The offers' attributes that a contextual_bandit knows. They are never among its `missing`, but always in its explanations.

    columns are those of the customer, whose names may begin with "offer." too.
    """
    fields = {part["field"] for part in explained.get("explanations", ())} - {"offer.id", *explained.get("missing", ())}
    return {name.removeprefix("offer.") for name in fields - _covered(fields, columns) if name.startswith("offer.")}


def _scores_offers(session: Session, model: str, explained: JSON) -> Steps[bool]:
    """Whether the offer is an input of a model, given its explained score of a row without one."""
    if "explanations" in explained:  # only bandits have the last two
        return "offer.id" in explained.get("missing", ()) or "expected" in explained or "propensity" in explained
    try:
        return bool((yield from session.call("GET", _model(model)))["modelType"] == "neural_cf")
    except ApiError as error:
        if error.status == 403:  # a service key
            return False
        raise


def _rates_of_arms(session: Session, model: str, offers: set[str]) -> Steps[dict[str, float]]:
    """What a bandit without inputs expects of each offer; only its rankings say that."""
    rates: dict[str, float] = {}
    for offer in offers:
        body = {"offers": [{"id": offer}]}
        ranked = yield from session.call("POST", _model(model, "/score-offer-set"), body, query={"dryRun": True}, scores=True)
        if "expected" in ranked["scores"][0]:
            rates[offer] = ranked["scores"][0]["expected"]
    return rates


# Experiments


def create_experiment(
    session: Session, /, key: str, champion: str, challengers: Mapping[str, float], *, start: bool = True, **members: Any
) -> Steps[JSON]:
    """Divides customers between models: challengers have their percentage, the champion the rest.

    Models are named by their key or id.
    """
    found = {}
    for name in [champion, *challengers]:
        found[name] = (yield from session.call("GET", _model(name)))["id"]
    body = {
        "key": key, "name": key, "championModelId": found[champion], "status": "active" if start else "draft",
        "trafficSplit": {"championPct": round(100 - sum(challengers.values()), 2)},
        "challengers": [{"modelId": found[name], "trafficPct": share} for name, share in challengers.items()],
        **plain(members),
    }  # fmt: skip
    return (yield from session.call("POST", "/api/v1/experiments", body))


def experiment_results(session: Session, /, experiment: str) -> Steps[JSON]:
    """How the variants of an experiment do, with intervals. It is named by its key or id."""
    return (yield from session.call("GET", f"/api/v1/experiments/{quote(experiment, safe='')}/results"))


# Models that were trained elsewhere


def from_sklearn(session: Session, /, pipeline: Any, sample: pd.DataFrame, key: str, **members: Any) -> Steps[JSON]:
    """Brings a logistic regression over, with its scaling and its categories.

    The pipeline and the engine score the `sample`, and the model stays only if
    both say the same. NotPortable says what cannot be carried.

    Like the pipeline, a later training crosses no inputs, unless `config` has `crosses`. With several offers it warns of that.
    """
    state = portable.logistic_state(pipeline, sample)
    portable.name_the_success(pipeline)
    expected = pipeline.predict_proba(sample)[:, 1]
    config = {"crosses": [], **(members.pop("config", None) or {})}
    body = _given(key=key, modelType="logistic_regression", modelState=state, config=config, **members)
    return (yield from _checked(session, MODELS, body, sample, expected, 1e-9))


def from_lightgbm(session: Session, /, booster: Any, sample: pd.DataFrame, key: str, **members: Any) -> Steps[JSON]:
    """Brings a LightGBM model over, a Booster or an LGBMClassifier, if it scores the `sample` alike."""
    portable.name_the_success(booster)
    booster = getattr(booster, "booster_", booster)
    body = _given(key=key, format="lightgbm_text", model=booster.model_to_string(), **members)
    try:
        return (yield from _checked(session, f"{MODELS}/import", body, sample, booster.predict(sample), 1e-9))
    except ModelDiffers as differs:
        if spaced := [name for name in map(str, sample.columns) if " " in name]:
            raise ModelDiffers(f"{differs}; LightGBM has an underscore for each space in {spaced}: send these columns by its names") from None
        raise


def from_xgboost(session: Session, /, booster: Any, sample: pd.DataFrame, key: str, **members: Any) -> Steps[JSON]:
    """Brings an XGBoost model over, a Booster or an XGBClassifier, if it scores the `sample` alike."""
    document, expected = portable.xgboost_document(booster, sample)
    body = _given(key=key, format="xgboost_json", **members)
    body["model"] = document
    # XGBoost computes in float32.
    return (yield from _checked(session, f"{MODELS}/import", body, sample, expected, 1e-5))


def _checked(
    session: Session, /, path: str, body: JSON, sample: pd.DataFrame, expected: Sequence[float], tolerance: float
) -> Steps[JSON]:
    if not len(sample):
        raise ValueError("the sample has no rows to compare the scores of")
    made: JSON = yield from session.call("POST", path, {"name": body["key"]} | body)
    try:
        scores = yield from _scores(session, made["id"], sample, Columns(None, None, []))
        portable.compare(scores["score"].to_numpy(), expected, sample.index, tolerance)
    except Exception:  # also a sample that cannot be sent
        yield from session.call("DELETE", _model(made["id"]))
        raise
    return made
