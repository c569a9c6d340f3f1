"""Models of other libraries in the engine's form."""

from __future__ import annotations

import json
import warnings
from collections.abc import Sequence
from statistics import fmean
from typing import TYPE_CHECKING, Any

from .errors import ModelDiffers, NotPortable
from .values import plain, text

if TYPE_CHECKING:
    import pandas as pd

ELSEWHERE = "leave it where it is and make a model of type external_endpoint that asks it"


def logistic_state(pipeline: Any, sample: pd.DataFrame) -> dict[str, Any]:
    """The modelState of a fitted logistic regression, or of a pipeline that ends in one.

    Scaling is folded into the weights; a category's weight is named field=value.
    A missing number counts as the imputer's value, else as a StandardScaler's mean, else as the mean of the sample.
    """
    steps = [step for _, step in pipeline.steps] if hasattr(pipeline, "steps") else [pipeline]
    steps = [step for step in steps if step not in (None, "passthrough")]
    model = steps[-1]
    if type(model).__name__ != "LogisticRegression":
        raise NotPortable(f"{type(model).__name__}: only LogisticRegression can be carried over; {ELSEWHERE}")
    if len(model.classes_) != 2:
        raise NotPortable(f"the model has {len(model.classes_)} classes, the engine's have 2")
    columns = [text(c) for c in sample.columns]
    weights: dict[str, float] = {}
    means: dict[str, float] = {}
    bias = float(model.intercept_[0])
    left = [float(w) for w in model.coef_[0]]
    for imputer, transformer, fields in _parts(steps[:-1], columns):
        bias += _fold(imputer, transformer, fields, left, weights, means)
    if left:
        raise NotPortable(f"{len(left)} weights belong to no input")
    for field, (_, cells) in zip(columns, sample.items()):
        if field in weights and field not in means:
            # Text is left out: the engine takes it as missing, and the comparison of the scores must show that.
            if numbers := [value for value in map(plain, cells) if isinstance(value, (int, float))]:
                means[field] = fmean(numbers)
    return {"bias": bias, "weights": weights, "means": means}


Part = tuple[Any, Any, list[str]]  # a SimpleImputer or None, a transformer, the columns


def _parts(steps: list[Any], columns: list[str]) -> list[Part]:
    if len(steps) != 1 or type(steps[0]).__name__ != "ColumnTransformer":
        return [(*_pair(steps), columns)]
    parts: list[Part] = []
    for name, transformer, selected in steps[0].transformers_:
        if transformer != "drop" and (fields := _selected(name, columns, selected)):  # one without columns is not fitted
            inner = [step for _, step in transformer.steps] if hasattr(transformer, "steps") else [transformer]
            parts.append((*_pair(inner), fields))
    return parts


def _pair(steps: list[Any]) -> tuple[Any, Any]:
    """The imputer and the transformer of a chain, which may have one of each."""
    imputer = None
    if steps and type(steps[0]).__name__ == "SimpleImputer":
        imputer, *steps = steps
        if imputer.add_indicator:
            raise NotPortable("SimpleImputer with add_indicator")
        _missing_is_nan(imputer, "missing_values")
    if len(steps) > 1:
        raise NotPortable(f"{' and '.join(type(s).__name__ for s in steps)} in one chain: at most an imputer and one other step can be carried over")
    return imputer, steps[0] if steps else None


def _missing_is_nan(step: Any, parameter: str) -> None:
    """Refuses a step that takes an ordinary value as missing. To the engine, -999 is a number."""
    import pandas as pd

    mark = getattr(step, parameter, None)
    if not pd.isna(mark):
        raise NotPortable(
            f"{type(step).__name__} takes {mark!r} as missing, and the engine takes it as a value; set its {parameter} to NaN with set_params, "
            "and have NaN or null for these values in the sample and in requests"
        )


def _selected(name: str, columns: list[str], selected: Any) -> list[str]:
    """The names of a ColumnTransformer's columns: a name, names, numbers, a mask or a slice."""
    import numpy as np

    if isinstance(selected, str):
        return [selected]
    if isinstance(selected, slice):
        if isinstance(selected.start, str) or isinstance(selected.stop, str):
            raise NotPortable(f"{name}: a slice of column names; list them")
        return columns[selected]
    if all(isinstance(c, str) for c in selected):
        return list(selected)
    return [str(c) for c in np.asarray(columns, dtype=object)[np.asarray(selected)]]


def _fold(
    imputer: Any, transformer: Any, fields: list[str], left: list[float], weights: dict[str, float], means: dict[str, float]
) -> float:
    """Takes the transformer's weights from `left` and returns what it adds to the bias."""

    def add(name: str, weight: float) -> None:  # a column may have several transformers
        weights[name] = weights.get(name, 0.0) + weight

    kind = "passthrough" if transformer is None or transformer == "passthrough" else type(transformer).__name__
    bias = 0.0
    if kind in ("passthrough", "FunctionTransformer") and getattr(transformer, "func", None) is None:
        for field in fields:
            add(field, left.pop(0))
    elif kind == "StandardScaler":
        for i, field in enumerate(fields):
            scale = 1.0 if transformer.scale_ is None else float(transformer.scale_[i])
            mean = float(transformer.mean_[i]) if transformer.with_mean else 0.0
            weight = left.pop(0) / scale
            add(field, weight)
            bias -= weight * mean
            if transformer.mean_ is not None:
                means.setdefault(field, float(transformer.mean_[i]))
    elif kind == "MinMaxScaler" and not transformer.clip:
        for i, field in enumerate(fields):
            weight = left.pop(0)
            add(field, weight * float(transformer.scale_[i]))
            bias += weight * float(transformer.min_[i])
    elif kind == "OneHotEncoder":
        if getattr(transformer, "_infrequent_enabled", False):
            raise NotPortable("OneHotEncoder with rare categories in one group (min_frequency, max_categories)")
        for i, (field, values) in enumerate(zip(fields, transformer.categories_)):
            dropped = None if transformer.drop_idx_ is None else transformer.drop_idx_[i]
            column = {value: 0.0 if n == dropped else left.pop(0) for n, value in enumerate(values)}
            names = {value: _category(field, value) for value in column}
            # A missing value counts as the imputer's, or has a category of its own (NaN or None).
            if imputer is not None:
                missing = column.get(imputer.statistics_[i], 0.0)
            else:
                missing = sum(weight for value, weight in column.items() if names[value] is None)
            bias += missing
            for value, weight in column.items():
                if names[value] is not None:
                    add(f"{field}={names[value]}", weight - missing)
        return bias
    else:
        raise NotPortable(
            f"{kind} of {', '.join(fields)}: only SimpleImputer, StandardScaler, MinMaxScaler without clip, and OneHotEncoder "
            f"can be carried over; {ELSEWHERE}"
        )
    if imputer is not None:
        means.update({field: float(value) for field, value in zip(fields, imputer.statistics_)})
    return bias


def _category(field: str, value: Any) -> str | None:
    """A category as the engine writes it, None for the missing value."""
    value = plain(value)
    if value is None or isinstance(value, str):
        return value
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, (int, float)) and value == int(value) and abs(value) < 1e15:
        return str(int(value))
    raise NotPortable(f"{field} has the category {value}: categories must be text, booleans or whole numbers; fit on text, and send the same text in requests")


def xgboost_document(model: Any, sample: pd.DataFrame) -> tuple[Any, Sequence[float]]:
    """What XGBoost's save_model writes, and the model's own scores of the sample."""
    import xgboost

    _missing_is_nan(model, "missing")
    booster = model.get_booster() if hasattr(model, "get_booster") else model
    best = booster.attr("best_iteration")
    if best is not None:  # predictions of a model that stopped early use these trees alone
        booster = booster[: int(best) + 1]
    data = xgboost.DMatrix(sample, enable_categorical=True)
    document, scores = json.loads(bytes(booster.save_raw("json"))), booster.predict(data)
    if booster.feature_names and (flags := _flags_without_effect(document, sample)):
        warnings.warn(
            f"the trees split on {', '.join(flags[:3])}, but treat 0 and 1 equally. If the model was fitted on a sparse matrix, it learned every 0 as missing, "
            "and its scores here are wrong: fit it on dense data, or leave all zeros out of the sample and of requests",
            stacklevel=3,
        )
    return document, scores


def _flags_without_effect(document: Any, sample: pd.DataFrame) -> list[str]:
    """The columns of 0 and 1 that have splits, and none between these values."""
    separates: dict[int, bool] = {}
    for tree in document["learner"]["gradient_booster"].get("model", {}).get("trees", []):
        for left, feature, threshold in zip(tree["left_children"], tree["split_indices"], tree["split_conditions"]):
            if left >= 0:
                separates[feature] = separates.get(feature, False) or 0 < threshold <= 1
    return [text(sample.columns[i]) for i, does in separates.items() if not does and set(sample.iloc[:, i]) == {0, 1}]


def name_the_success(model: Any) -> None:
    """Warns if the second class, whose chance is the score, need not be the success."""
    classes: Sequence[Any] = getattr(model, "classes_", ())
    if len(classes) == 2 and classes[1] != 1 and str(classes[1]).lower() not in ("1", "true", "yes"):
        warnings.warn(
            f"the scores are the chance of '{classes[1]}', and the highest ranks first; if '{classes[0]}' is the success, fit on True and False", stacklevel=3
        )


def compare(scores: Sequence[float], expected: Sequence[float], index: Any, tolerance: float) -> None:
    """Refuses scores that are not the original's."""
    worst, at = max((abs(float(a) - float(b)), n) for n, (a, b) in enumerate(zip(scores, expected, strict=True)))
    if not worst <= tolerance:
        raise ModelDiffers(
            f"row {index[at]!r} scores {float(scores[at]):.6g} here and {float(expected[at]):.6g} there, which differ by {worst:.1g} (the tolerance is {tolerance:g}); "
            "the model was deleted again"
        )
