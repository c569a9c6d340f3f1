"""Moves a tenant between two cells behind HAProxy under load: nothing that was acknowledged is lost, nothing counts twice, and scores stay as they are."""

import collections
import contextlib
import http.client
import json
import os
import pathlib
import resource
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
OPERATOR = "operator-of-both-cells-0123456789"
WORKERS, LEARNED = 8, 3000


def free_port() -> int:
    with socket.socket() as s:
        s.bind(("127.0.0.1", 0))
        return s.getsockname()[1]


class Connection:
    """Calls one address, as a client that tries again what was not done."""

    def __init__(self, port: int, key: str, tenant: str = ""):
        self.port, self.headers = port, {"Authorization": f"Bearer {key}", "Content-Type": "application/json"} | ({"X-Tenant-Id": tenant} if tenant else {})
        self.http, self.retried = http.client.HTTPConnection("127.0.0.1", port, timeout=20), collections.Counter()

    def call(self, method: str, path: str, body=None, key: str = "") -> dict:
        """Calls until the answer is neither 503 nor 504. A key makes it count once."""
        raw = None if body is None else json.dumps(body).encode()
        for _ in range(300):
            try:
                self.http.request(method, "/api/v1" + path, raw, self.headers | ({"Idempotency-Key": key} if key else {}))
                answer = self.http.getresponse()
                text = answer.read()
            except (OSError, http.client.HTTPException):
                self.http.close()
                answer = None
            if answer and answer.status < 300:
                return json.loads(text or b"{}")
            if answer and answer.status not in (503, 504):
                raise AssertionError(f"{method} {path}: {answer.status} {text[:500]}")
            self.retried[answer.status if answer else 0] += 1
            time.sleep(0.05)
        raise AssertionError(f"{method} {path}: no answer")


class Load:
    """Customers who are shown offers and answer. Everything acknowledged is in outcomes."""

    def __init__(self, port: int, key: str, model: str):
        self.port, self.key, self.model = port, key, model
        self.stop, self.failures = threading.Event(), []
        self.outcomes, self.scores_retried, self.unjoined = [], 0, 0
        self.threads = [threading.Thread(target=self.run, args=(n,)) for n in range(WORKERS)]
        for t in self.threads:
            t.start()

    def run(self, worker: int) -> None:
        scores, outcomes = Connection(self.port, self.key), Connection(self.port, self.key)
        waiting = collections.deque()
        n = 0
        try:
            while not self.stop.is_set() or waiting:
                if not self.stop.is_set():
                    n += 1
                    ranking = scores.call("POST", f"/algorithm-models/{self.model}/score-offer-set", {
                        "customerId": f"C{worker}-{n}", "customerAttributes": {"age": n % 60}, "offers": [{"id": f"offer-{i}"} for i in range(4)]})
                    waiting.append({"decisionId": ranking["decisionId"], "outcome": "accept" if n % 3 else "dismiss", "idempotencyKey": f"{worker}-{n}"})
                # The answers come some decisions later: many after a decision of the other cell.
                if len(waiting) > 20 or self.stop.is_set():
                    outcome = waiting.popleft()
                    answer = outcomes.call("POST", "/respond", outcome)
                    self.unjoined += not answer["joined"]
                    self.outcomes.append(outcome)
        except Exception as e:  # seen by the test
            self.failures.append(e)
        self.scores_retried += sum(scores.retried.values())

    def end(self) -> None:
        self.stop.set()
        for t in self.threads:
            t.join()
        assert not self.failures, self.failures[0]


def reach(work: pathlib.Path, processes: list) -> tuple[int, dict, dict]:
    """Starts two cells and HAProxy; returns its port, the environment for commands, and the cells' ports."""
    cells = {}
    for cell in "ab":
        cells[cell] = free_port()
        processes.append(subprocess.Popen(
            [BINARY, "serve", "--listen", f"127.0.0.1:{cells[cell]}", "--data", work / cell], env=os.environ | {"PRAETOR_OPERATOR_KEY": OPERATOR},
            stdout=subprocess.DEVNULL, stderr=open(work / f"{cell}.log", "w")))
    front, admin = free_port(), free_port()
    env = os.environ | {
        "PRAETOR_URL": f"http://127.0.0.1:{cells['a']}", "PRAETOR_OPERATOR_KEY": OPERATOR, "HAPROXY_LISTEN": f"127.0.0.1:{front}",
        "HAPROXY_ADMIN": f"127.0.0.1:{admin}", "CELL_A": f"127.0.0.1:{cells['a']}", "CELL_B": f"127.0.0.1:{cells['b']}"}
    for port in cells.values():
        Connection(port, OPERATOR).call("GET", "/me")
    return front, env, cells


def moved(env: dict, to: int, *more: str) -> subprocess.CompletedProcess:
    return subprocess.run([BINARY, "tenants", "move", "shop", "--to", f"http://127.0.0.1:{to}", "--switch", f"{ROOT}/deploy/haproxy/switch-cell b", *more], env=env, capture_output=True, text=True)


def test(work: pathlib.Path, processes: list) -> None:
    front, env, cells = reach(work, processes)
    a, b = (Connection(port, OPERATOR) for port in cells.values())
    for cell, tenants in ((a, ("first", "shop")), (b, ("second", "third", "fourth"))):
        for id in tenants:
            cell.call("POST", "/tenants", {"id": id, "name": id})
    key = Connection(cells["a"], OPERATOR, "shop").call("POST", "/api-keys", {"name": "shop", "role": "admin"})["key"]
    (work / "cells.map").write_text("".join(
        subprocess.run([BINARY, "tenants", "map", cell, "--url", f"http://127.0.0.1:{port}"], env=env, capture_output=True, text=True, check=True).stdout for cell, port in cells.items()))
    processes.append(subprocess.Popen(["haproxy", "-f", ROOT / "deploy/haproxy/haproxy.cfg"], cwd=work, env=env, stdout=subprocess.DEVNULL, stderr=open(work / "haproxy.log", "w")))

    shop = Connection(front, key)
    learns = shop.call("POST", "/algorithm-models", {"key": "offers", "name": "Offers", "modelType": "contextual_bandit", "family": "offers"})["id"]
    stays = shop.call("POST", "/algorithm-models", {"key": "propensity", "name": "Propensity", "modelType": "bayesian", "family": "propensity", "predictors": ["age", "device"]})["id"]
    for at in range(0, LEARNED, 500):
        shop.call("POST", "/respond/bulk", {"outcomes": [
            {"customerId": f"P{n % 700}", "offerId": f"offer-{n % 5}", "modelId": stays, "outcome": "accept" if n * 7919 % 100 < 10 + n % 60 else "dismiss",
             "attributes": {"age": n % 60, "device": ["phone", "desk"][n % 2]}, "idempotencyKey": f"past-{n}"} for n in range(at, at + 500)]})

    shop.call("POST", f"/algorithm-models/{stays}/train", {})

    def scores() -> list:
        return [shop.call("POST", f"/algorithm-models/{stays}/score", {"customerId": f"P{n}", "offerId": f"offer-{n % 5}", "attributes": {"age": n % 60, "device": "phone"}})["score"] for n in range(50)]

    # A stranger's unfinished requests leave room for others, and a request without a key finds a cell.
    with contextlib.ExitStack() as held:
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        for _ in range(1100):
            with contextlib.suppress(ConnectionError):
                stranger = held.enter_context(socket.create_connection(("127.0.0.1", front), source_address=("127.0.0.9", 0)))
                stranger.sendall(b"POST /api/v1/respond HTTP/1.1\r\nHost: x\r\nX-API-Key: none\r\nContent-Length: 9\r\n\r\n{")
        probe = held.enter_context(contextlib.closing(http.client.HTTPConnection("127.0.0.1", front, timeout=20)))
        probe.request("GET", "/readyz")
        assert probe.getresponse().status == 200

    before = scores()
    assert len(set(before)) > 5, before
    load = Load(front, key, learns)
    wait_for(load, 300)

    # A move that nobody ends: the tenant goes on, and the next one begins anew.
    piece = subprocess.run(["curl", "-sSf", "-H", f"Authorization: Bearer {OPERATOR}", f"{env['PRAETOR_URL']}/api/v1/tenants/shop/export?of=interactions"], capture_output=True, check=True).stdout
    size = int.from_bytes(piece[:4], "big")
    subprocess.run(["curl", "-sSf", "-H", f"Authorization: Bearer {OPERATOR}", "-H", "Content-Type: application/octet-stream", "--data-binary", "@-",
                    f"http://127.0.0.1:{cells['b']}/api/v1/tenants/shop/import"], input=piece[4:4 + size], check=True)
    a.call("POST", "/tenants/shop/move", {"place": "copying"})
    wait_for(load, 100)
    a.call("POST", "/tenants/shop/move", {"place": "leaving", "leaseSeconds": 1})
    wait_for(load, 300)

    done = moved(env, cells["b"])
    assert done.returncode == 0, done.stderr
    print(done.stdout.strip().replace("\n", ", "))
    wait_for(load, 300)
    load.end()

    assert [t["id"] for t in a.call("GET", "/tenants")["data"]] == ["first"]
    assert scores() == before, "the scores are others"
    there = Connection(cells["b"], key)
    total = there.call("GET", "/interaction-history?limit=1")["pagination"]["total"]
    assert total == LEARNED + len(load.outcomes), f"{total} outcomes are recorded, {LEARNED} and {len(load.outcomes)} were acknowledged"
    assert load.unjoined == 0, f"{load.unjoined} outcomes did not find their decisions"
    # Sent again, each is known, also those of before the move.
    again = 0
    for at in range(0, len(load.outcomes), 500):
        again += shop.call("POST", "/respond/bulk", {"outcomes": load.outcomes[at:at + 500]})["duplicates"]
    assert again == len(load.outcomes), f"{again} of {len(load.outcomes)} outcomes are known"
    responses = there.call("GET", "/offers")["total"]["responses"]
    assert responses == total, f"offers have {responses} responses, want {total}"
    print(f"{len(load.outcomes)} outcomes during the move and around it: none lost, none twice; {load.scores_retried} scores had to be asked for again")


def wait_for(load: Load, more: int) -> None:
    """Returns after more acknowledged outcomes."""
    want, end = len(load.outcomes) + more, time.monotonic() + 40
    while len(load.outcomes) < want:
        assert not load.failures, load.failures[0]
        assert time.monotonic() < end, f"{len(load.outcomes)} outcomes, want {want}"
        time.sleep(0.02)


def main() -> None:
    work, processes = pathlib.Path(tempfile.mkdtemp()), []
    try:
        test(work, processes)
        shutil.rmtree(work, ignore_errors=True)
    finally:
        for p in processes:
            p.kill()
            p.wait()


BINARY = pathlib.Path(sys.argv[1]).resolve()
main()
