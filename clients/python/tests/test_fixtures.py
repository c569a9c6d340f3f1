"""The cases of fixtures.json, which the other clients replay too."""

import asyncio
import json
import time
from pathlib import Path
from typing import Any

import httpx
import pytest

from praetor_client import ApiError, AsyncClient, Client

CASES = json.loads((Path(__file__).parents[2] / "fixtures.json").read_text())["cases"]
NODES = ["http://n0.test", "http://n1.test"]


class Script:
    """Answers requests as the case says, and checks them."""

    def __init__(self) -> None:
        self.exchange: list[dict[str, Any]] = []
        self.names: dict[str, Any] = {}
        self.paused: float | None = None

    def matches(self, got: Any, want: Any) -> bool:
        if isinstance(want, str) and want.startswith("$"):
            return bool(got) and self.names.setdefault(want, got) == got
        if isinstance(want, dict) and isinstance(got, dict):
            return got.keys() == want.keys() and all(self.matches(got[k], want[k]) for k in want)
        return bool(got == want)

    def __call__(self, request: httpx.Request) -> httpx.Response:
        assert self.exchange, f"one request too many: {request}"
        step = self.exchange.pop(0)
        want, answer = step["request"], step["answer"]
        assert (request.method, str(request.url)) == (want["method"], NODES[want.get("node", 0)] + want["path"])
        for name, value in want.get("headers", {}).items():
            assert self.matches(request.headers.get(name), value), f"{name}: {request.headers.get(name)}"
        if "body" in want:
            assert self.matches(json.loads(request.content), want["body"]), request.content
        if "pause" in step:
            low, high = step["pause"]
            assert self.paused is not None and low <= self.paused <= high, self.paused
        else:
            assert self.paused is None, f"waited {self.paused} s"
        self.paused = None
        if "lost" in answer:
            raise httpx.ConnectError("refused")
        content = answer["text"].encode() if "text" in answer else json.dumps(answer["body"]).encode()
        return httpx.Response(answer["status"], headers=answer.get("headers", {}), content=content)


@pytest.mark.parametrize("case", CASES, ids=lambda c: c["name"])
@pytest.mark.parametrize("kind", [Client, AsyncClient])
def test_fixture(case: dict[str, Any], kind: type, monkeypatch: pytest.MonkeyPatch) -> None:
    script = Script()

    async def pause(seconds: float) -> None:
        script.paused = seconds

    monkeypatch.setattr(time, "sleep", lambda seconds: setattr(script, "paused", seconds))
    monkeypatch.setattr(asyncio, "sleep", pause)
    client = kind(NODES[: case.get("nodes", 1)], "prk_test", transport=httpx.MockTransport(script))

    async def play() -> None:
        last = None
        for call in case["calls"]:
            script.exchange = list(call["exchange"])
            arguments = {k: last if v == "$last" else v for k, v in call["with"].items()}
            try:
                last = getattr(client, call["call"])(**arguments)
                if kind is AsyncClient:
                    last = await last
            except ApiError as error:
                want = dict(call["error"])
                assert str(error) == want.pop("text")
                assert {k: getattr(error, k) for k in want} == want
            else:
                assert "error" not in call, f"no error but {last}"
                got = last if isinstance(last, dict) else vars(last) | {"best": getattr(last, "best", None)}
                assert {k: got.get(k) for k in call["result"]} == call["result"]
            assert not script.exchange, "requests are missing"

    asyncio.run(play())


def test_a_read_in_lower_case_waits_for_the_last_write() -> None:
    def answer(request: httpx.Request) -> httpx.Response:
        return httpx.Response(200, headers={"X-Applied-Index": "7"}, json=dict(request.headers))

    client = Client(NODES, transport=httpx.MockTransport(answer))
    client.request("post", "/api/v1/algorithm-models", {})
    assert client.request("get", "/api/v1/algorithm-models").get("x-min-index") == "7"
