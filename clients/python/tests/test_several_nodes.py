"""A node of several that goes away."""

import asyncio

import httpx
import pytest

from praetor_client import AsyncClient, Client, ConnectionFailed

NODES = ["http://gone.test", "http://n1.test", "http://n2.test"]


def answer(request: httpx.Request) -> httpx.Response:
    if request.url.host == "gone.test":
        raise httpx.ConnectTimeout("no answer")
    return httpx.Response(200, json={"score": 0.5})


def test_a_call_without_a_further_try_leaves_the_node() -> None:
    client = Client(NODES, "prk_test", retries=0, transport=httpx.MockTransport(answer))
    with pytest.raises(ConnectionFailed):
        client.score("m")
    assert client.score("m").score == 0.5


def test_the_variable_may_have_several_nodes(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("PRAETOR_URL", ", ".join(NODES))
    client = Client(key="prk_test", retries=1, transport=httpx.MockTransport(answer))
    assert client.score("m").score == 0.5


def test_many_calls_leave_the_node_together() -> None:
    waiting = 0
    all_wait = asyncio.Event()

    async def together(request: httpx.Request) -> httpx.Response:
        nonlocal waiting
        if request.url.host == "gone.test":
            waiting += 1
            if waiting == 9:
                all_wait.set()
            await all_wait.wait()
        return answer(request)

    async def play() -> None:
        client = AsyncClient(NODES, "prk_test", retries=1, transport=httpx.MockTransport(together))
        scores = await asyncio.gather(*(client.score("m") for _ in range(9)))
        assert [s.score for s in scores] == [0.5] * 9

    asyncio.run(play())
