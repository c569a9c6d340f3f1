"""Runs the SQL of the docs, as it is written there, on decisions whose true rates are known."""

import collections
import contextlib
import json
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.request

import duckdb
from lake import Node

DOCS = pathlib.Path(__file__).resolve().parents[1] / "docs"
DECISIONS = 20  # of each offer
REPEATED = 5  # every fifth is ranked twice
# An offer: how many accept it, the outcomes of those who do, and those of the others.
OFFERS = {
    "silent": (2, ["accept"], []),
    "seen": (6, ["impression", "accept"], ["impression"]),
    "funnel": (4, ["impression", "click", "accept", "convert"], ["impression", "dismiss"]),
    "twice": (8, ["accept", "accept"], ["dismiss"]),
    "never": (0, [], []),
    "page": (5, ["impression", "accept"], ["impression", "accept second"]),
    "held": (7, ["impression", "accept"], ["impression second", "accept second"]),
}
TRUTH = {offer: (DECISIONS, accepts / DECISIONS) for offer, (accepts, _, _) in OFFERS.items()} | {"held": (7, 1.0)}


def call(node: Node, method: str, path: str, body: dict) -> dict:
    headers = {"Authorization": f"Bearer {node.key}", "Content-Type": "application/json"}
    return json.load(urllib.request.urlopen(urllib.request.Request(f"{node.url}/api/v1/{path}", json.dumps(body).encode(), headers, method=method), timeout=30))


def play(node: Node) -> None:
    """Each offer has a family. All families use the same ids for their decisions."""
    for offer, (accepts, yes, no) in OFFERS.items():
        # A model without rules ranks in the order of the request.
        model = call(node, "POST", "algorithm-models", {"key": offer, "name": offer, "modelType": "scorecard", "config": {"rules": []}})["id"]
        call(node, "PUT", f"algorithm-models/{model}/decision-log", {"enabled": True, "format": "parquet"})
        for n in range(DECISIONS):
            decision = {"decisionId": f"d{n}", "customerId": f"C{n}"}
            if n % REPEATED == 0:  # a first try that nobody saw
                call(node, "POST", f"algorithm-models/{model}/score-offer-set", decision | {"offers": [{"id": "second"}, {"id": offer}]})
                time.sleep(0.002)  # the times of records are in milliseconds
            call(node, "POST", f"algorithm-models/{model}/score-offer-set", decision | {"offers": [{"id": offer}, {"id": "second"}]})
            for event in yes if n < accepts else no:
                outcome, _, other = event.partition(" ")
                call(node, "POST", "respond", decision | {"modelId": model, "outcome": outcome, "offerId": other or offer})
            if n < accepts:  # the page is drawn again after the yes
                time.sleep(0.002)
                call(node, "POST", f"algorithm-models/{model}/score-offer-set", decision | {"offers": [{"id": "second"}, {"id": offer}]})


def queries(page: str) -> list[str]:
    text = (DOCS / page).read_text().replace("s3://warehouse/praetor", "lake").replace("'shop'", "'demo'").replace("2026-12-01", "2000-01-01")
    return re.findall(r"```sql\n(.*?)```", text, re.S)


def wait_for(files: str, rows: int) -> None:
    deadline = time.monotonic() + 90
    while time.monotonic() < deadline:
        with contextlib.suppress(duckdb.Error):  # no file yet, or one was just replaced
            if duckdb.sql(f"SELECT count(*) FROM '{files}'").fetchall() == [(rows,)]:
                return
        time.sleep(0.2)
    raise AssertionError(f"{files} do not have {rows} rows")


def rates(query: str) -> dict:
    """Decisions and rate by offer, of all days."""
    rows = duckdb.sql(query).fetchall()
    found = {}
    for offer in {row[-3] for row in rows}:
        days = [row[-2:] for row in rows if row[-3] == offer]
        decisions = sum(n for n, _ in days)
        found[offer] = (decisions, round(sum(n * (float("nan") if rate is None else rate) for n, rate in days) / decisions, 9))
    return found


def main() -> None:
    binary = str(pathlib.Path(sys.argv[1]).resolve())
    sent = [event.split()[0] for accepts, yes, no in OFFERS.values() for event in yes * accepts + no * (DECISIONS - accepts)]
    decisions = DECISIONS * len(OFFERS)
    rankings = decisions + decisions // REPEATED + sum(accepts for accepts, _, _ in OFFERS.values())
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        node = Node(binary, pathlib.Path(folder), "--decision-log-file-age", "1s")
        try:
            play(node)
            wait_for("data/decisions/demo/*.parquet", rankings + len(sent))
            wait_for("lake/decisions/**/*.parquet", rankings)
            wait_for("lake/interactions/**/*.parquet", len(sent))
            subprocess.run([binary, "outcomes", "export", "history.parquet", "--url", node.url, "--key", node.key], check=True, capture_output=True)
        finally:
            node.kill()
        [logged], [by_day, followed] = queries("decision-log.md"), queries("lake.md")
        exported = re.search(r"`(select .*?)`", (DOCS / "pipelines.md").read_text())[1]
        own = collections.Counter()
        for offer, (accepts, yes, no) in OFFERS.items():
            for events in [yes] * accepts + [no] * (DECISIONS - accepts):
                own.update((offer, event) for event in [e for e in events if " " not in e] or [None])
        checks = [
            ("decision-log.md", rates(logged), TRUTH),
            ("lake.md, rates", rates(by_day), TRUTH),
            ("lake.md, what followed", collections.Counter(row[1:3] for row in duckdb.sql(followed).fetchall()), own),
            ("pipelines.md", dict(duckdb.sql(exported).fetchall()), {outcome: sent.count(outcome) for outcome in sent}),
        ]
        shutil.copy(min(pathlib.Path("data/decisions/demo").glob("*.parquet")), "data/decisions/demo/again.parquet")
        checks.append(("decision-log.md, with duplicated records", rates(logged), TRUTH))
    if wrong := [f"{name}: got {got}, want {want}" for name, got, want in checks if got != want]:
        sys.exit("\n".join(wrong))
    print(f"the queries of the docs give the true figures of {decisions} decisions")


if __name__ == "__main__":
    main()
