"""Kills a node again and again while it learns and writes its lake; then each interaction is there once, as DuckDB reads it."""

import json
import pathlib
import random
import re
import signal
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request

import duckdb

KILLS, BATCH = 8, 500


class Node:
    """A node with a demo tenant, started again after each kill."""

    def __init__(self, binary: str, work: pathlib.Path, *flags: str):
        self.command = [binary, "serve", "--dev", "--listen", "127.0.0.1:0", "--data", work / "data", "--lake", work / "lake", "--lake-every", "1s", *flags]
        self.start()

    def start(self) -> None:
        self.process = subprocess.Popen(self.command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
        said = ""
        while "PRAETOR_KEY" not in said:
            line = self.process.stdout.readline()
            assert line, f"the node ended: {said}"
            said += line
        self.url, self.key = (re.search(name + r"=(\S+)", said).group(1) for name in ("PRAETOR_URL", "PRAETOR_KEY"))

    def kill(self) -> None:
        self.process.send_signal(signal.SIGKILL)
        self.process.wait()

    def send(self, outcomes: list[dict]) -> None:
        """Send outcomes until they are acknowledged. Their keys let each count once."""
        while True:
            request = urllib.request.Request(f"{self.url}/api/v1/respond/bulk", json.dumps(outcomes).encode(), {"Authorization": f"Bearer {self.key}", "Content-Type": "application/json"})
            try:
                answer = json.load(urllib.request.urlopen(request, timeout=10))
                assert answer.get("failed", 0) == 0, answer
                return
            except (urllib.error.URLError, ConnectionError, TimeoutError):
                time.sleep(0.1)


def outcomes(batch: int) -> list[dict]:
    day = 24 * 3600
    return [{
        "customerId": f"C{n % 97}", "offerId": f"offer-{n % 5}", "outcome": "accept" if n % 3 else "dismiss", "idempotencyKey": f"{batch}-{n}", "attributes": {"age": n % 60},
        "timestamp": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - n % 3 * day)),
    } for n in range(BATCH)]


def main() -> None:
    rng = random.Random(1)
    with tempfile.TemporaryDirectory() as folder:
        work = pathlib.Path(folder)
        node = Node(sys.argv[1], work)
        try:
            for batch in range(KILLS):
                node.send(outcomes(batch))
                time.sleep(rng.uniform(0, 1.2))  # in the middle of a writing, now and then
                node.kill()
                node.start()
            want = KILLS * BATCH
            query = f"""SELECT count(*), count(DISTINCT interactionId), count(DISTINCT day), count(DISTINCT customerId),
                CAST(sum(CAST(attributes->>'age' AS INT)) AS BIGINT), count(*) FILTER (CAST(epoch_ms(epoch_ms(timestamp)) AS DATE) <> day)
                FROM read_parquet('{work}/lake/interactions/**/*.parquet', hive_partitioning = true) WHERE tenant = 'demo'"""
            got, deadline = None, time.monotonic() + 30
            while time.monotonic() < deadline and (got is None or got[0] != want):
                time.sleep(0.2)
                try:
                    got = duckdb.sql(query).fetchall()[0]
                except duckdb.IOException:  # a file was replaced between two reads
                    pass
            assert got == (want, want, 3, 97, KILLS * sum(n % 60 for n in range(BATCH)), 0), f"DuckDB reads {got}, want {want} interactions, each once"
            print(f"{want} interactions over {KILLS} kills are in the lake, each once, in {len(list(work.glob('lake/interactions/*/*/*.parquet')))} files")
        finally:
            node.kill()


if __name__ == "__main__":
    main()
