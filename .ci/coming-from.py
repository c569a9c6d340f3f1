"""Runs the recipes of docs/coming-from.md as the page has them, against a running
engine, and compares the scores with those of the libraries.

The data have missing numbers and missing categories. The environment has PRAETOR_URL,
PRAETOR_KEY, and praetor on its PATH.
"""

import json
import math
import os
import pathlib
import re
import shlex
import subprocess
import tempfile
import time
import urllib.request

import lightgbm
import numpy as np
import pandas as pd
from sklearn.compose import ColumnTransformer
from sklearn.impute import SimpleImputer
from sklearn.linear_model import LogisticRegression
from sklearn.pipeline import make_pipeline
from sklearn.preprocessing import OneHotEncoder, StandardScaler

PAGE = (pathlib.Path(__file__).parent.parent / "docs" / "coming-from.md").read_text()
TOLERANCE = 1e-9


def call(method, path, body):
    request = urllib.request.Request(
        os.environ["PRAETOR_URL"] + path, None if body is None else json.dumps(body).encode(), method=method,
        headers={"Authorization": "Bearer " + os.environ["PRAETOR_KEY"], "Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request) as answer:
            return json.load(answer)
    except urllib.error.HTTPError as refused:
        raise SystemExit(f"{method} {path}: {refused.code} {refused.read().decode()}")


def part(pattern):
    """The one place of the page that the pattern finds."""
    found = re.findall(pattern, PAGE, re.DOTALL)
    if len(found) != 1:
        raise SystemExit(f"docs/coming-from.md has {len(found)} places like {pattern!r}, want one")
    return found[0]


def people(n, rng):
    frame = pd.DataFrame({
        "age": rng.normal(45, 12, n), "income": rng.lognormal(10.5, 0.6, n),
        "plan": rng.choice(["basic", "gold", "a=b"], n), "region": rng.choice(["north", "south"], n),
    })
    z = (frame.age - 45) / 10 + (frame.plan == "gold") - 0.5 * (frame.region == "north")
    chosen = rng.random(n) < 1 / (1 + np.exp(-z))
    for name in frame:
        frame[name] = frame[name].astype(object).where(rng.random(n) > 0.15, None)
    return frame, chosen


def attributes(frame):
    return [{k: v for k, v in row.items() if v is not None and v == v} for row in frame.to_dict("records")]


def compare(name, model, frame, want):
    rows = [{"attributes": a} for a in attributes(frame)]
    results = call("POST", f"/api/v1/algorithm-models/{model}/score-batch", {"rows": rows})["results"]
    worst = max(abs(r["score"] - w) for r, w in zip(results, want, strict=True))
    print(f"{name}: {len(rows)} rows with missing values, largest difference {worst:.2g}")
    if not worst <= TOLERANCE:
        raise SystemExit(f"{name}: the scores are not the library's")


def sklearn(rng):
    numbers, categories = ["age", "income"], ["plan", "region"]
    frame, chosen = people(2000, rng)
    frame[numbers] = frame[numbers].astype(float)
    pipeline = make_pipeline(
        ColumnTransformer([
            ("n", make_pipeline(SimpleImputer(strategy="median"), StandardScaler()), numbers),
            ("c", OneHotEncoder(handle_unknown="ignore"), categories),
        ]),
        LogisticRegression(max_iter=1000),
    ).fit(frame, chosen)
    scope = {"pipeline": pipeline, "numbers": numbers, "categories": categories}
    exec(part(r"```python\n(.*?)```"), scope)
    model = call("POST", "/api/v1/algorithm-models", scope["model"])
    compare("scikit-learn", model["key"], frame[:500], pipeline.predict_proba(frame[:500])[:, 1])


def lightgbm_file(rng):
    frame, chosen = people(2000, rng)
    for name in ["age", "income"]:
        frame[name] = frame[name].astype(float)
    for name in ["plan", "region"]:
        frame[name] = frame[name].astype("category")
    booster = lightgbm.train({"objective": "binary", "verbose": -1, "num_threads": 1}, lightgbm.Dataset(frame, chosen), 30)
    command = part(r"\*\*LightGBM\.\*\* `([^`]+)`")
    with tempfile.TemporaryDirectory() as directory:
        booster.save_model(pathlib.Path(directory, "trees.txt"))
        subprocess.run(shlex.split(command), cwd=directory, check=True, stdout=subprocess.DEVNULL)
    compare("LightGBM", "trees", frame[:500], booster.predict(frame[:500]))


def lightgbm_ordered(rng):
    frame, chosen = people(2000, rng)
    frame = pd.DataFrame({"age": pd.cut(frame.age.astype(float), [-99, 35, 50, 199], labels=["young", "middle", "old"]), "income": frame.income.astype(float)})
    booster = lightgbm.train({"objective": "binary", "verbose": -1, "num_threads": 1}, lightgbm.Dataset(frame, chosen), 30)
    columns = [{"name": "age", "categorical": True, "categories": list(frame.age.cat.categories)}, {"name": "income"}]
    call("POST", "/api/v1/algorithm-models/import", {"key": "ordered", "name": "Ordered", "format": "lightgbm_json", "model": booster.dump_model() | {"columns": columns}})
    compare("LightGBM with ordered categories", "ordered", frame[:500], booster.predict(frame[:500]))


def ranking():
    """The two calls that a Personalizer's client makes."""
    model = call("POST", "/api/v1/algorithm-models", json.loads(part(r"`contextual_bandit`\]\([^)]*\) \(`([^`]+)`\)")))
    path = part(r"`POST …(/next-best-offer/score-offer-set)`")
    ranked = call("POST", "/api/v1/algorithm-models" + path, {
        "customerId": "c", "customerAttributes": {"age": 40}, "context": {"device": "phone"},
        "offers": [{"id": "travel", "attributes": {"fee": 95}}, {"id": "cashback"}]})
    if not math.isclose(sum(s["propensity"] for s in ranked["scores"]), 1, abs_tol=0.01):
        raise SystemExit(f"{model['key']}: the propensities do not sum up to 1: {ranked}")
    if not call("POST", "/api/v1/respond", {"decisionId": ranked["decisionId"], "outcome": "click"})["joined"]:
        raise SystemExit("the outcome did not find its decision")
    print("contextual_bandit: ranked, and rewarded by its decision")


def shadow():
    """Rankings next to the old service teach nothing. One without the page's option shows when silence has counted."""
    path = "/api/v1/algorithm-models"
    call("POST", path, {"key": "shadow", "name": "Shadow", "modelType": "contextual_bandit", "learningConfig": {"reward": {"window": "1s"}}})
    option = part(r"Rank next to what you have, \*\*with `([^`]+)`")
    for customer, query in [("unseen", option), ("seen", "")]:
        call("POST", f"{path}/shadow/score-offer-set{query}", {"customerId": customer, "offers": [{"id": "travel"}]})
    for _ in range(600):
        history = call("GET", "/api/v1/interaction-history", None)["data"]
        if silent := {o["customerId"] for o in history if o["outcome"] == "no_response"}:
            break
        time.sleep(0.1)
    if silent != {"seen"}:
        raise SystemExit(f"the rankings of {silent} count as refusals, want only that of 'seen'")
    print("contextual_bandit: a ranking next to the old service is no refusal")


sklearn(np.random.default_rng(7))
lightgbm_file(np.random.default_rng(8))
lightgbm_ordered(np.random.default_rng(9))
ranking()
shadow()
