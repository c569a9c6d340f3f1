"""The two clients: the same operations, blocking and asynchronous."""

from __future__ import annotations

import asyncio
import inspect
import os
import time
from collections.abc import Awaitable, Callable, Sequence
from typing import Any, Concatenate, Generic, ParamSpec, TypeVar

import httpx

from . import operations
from .errors import PraetorError
from .session import Answer, Pause, Session, Steps

P = ParamSpec("P")
T = TypeVar("T")
H = TypeVar("H", httpx.Client, httpx.AsyncClient)
Operation = Callable[Concatenate[Session, P], Steps[T]]


def _signature(operation: Callable[..., Any]) -> inspect.Signature:
    """The parameters of an operation without its session, for help() and notebooks."""
    return inspect.Signature(list(inspect.signature(operation).parameters.values())[1:])


class _Blocking(Generic[P, T]):
    """An operation as a method of Client."""

    def __init__(self, operation: Operation[P, T]) -> None:
        self.operation = operation
        self.__doc__ = operation.__doc__
        self.signature = _signature(operation)

    def __get__(self, client: Client, owner: type[Client]) -> Callable[P, T]:
        def method(*args: P.args, **kwargs: P.kwargs) -> T:
            return client._run(self.operation(client._session, *args, **kwargs))

        method.__doc__, method.__name__ = self.__doc__, self.operation.__name__
        vars(method)["__signature__"] = self.signature
        return method


class _Awaitable(Generic[P, T]):
    """An operation as a method of AsyncClient."""

    def __init__(self, operation: Operation[P, T]) -> None:
        self.operation = operation
        self.__doc__ = operation.__doc__
        self.signature = _signature(operation)

    def __get__(self, client: AsyncClient, owner: type[AsyncClient]) -> Callable[P, Awaitable[T]]:
        def method(*args: P.args, **kwargs: P.kwargs) -> Awaitable[T]:
            return client._run(self.operation(client._session, *args, **kwargs))

        method.__doc__, method.__name__ = self.__doc__, self.operation.__name__
        vars(method)["__signature__"] = self.signature
        return method


def _session(url: str | Sequence[str] | None, key: str | None, retries: int, tenant: str | None) -> Session:
    url = url or os.environ.get("PRAETOR_URL") or "http://127.0.0.1:8080"
    nodes = [node.strip() for node in url.split(",")] if isinstance(url, str) else list(url)
    for node in nodes:
        if not node.startswith(("http://", "https://")):
            raise ValueError(f"url: got {node!r}, want one like http://127.0.0.1:8080")
    headers = {"X-Tenant-Id": tenant} if tenant else {}
    return Session([n.rstrip("/") for n in nodes], key or os.environ.get("PRAETOR_KEY"), retries, headers)


class _Connections(Generic[H]):
    """The connections of a process. Two processes that shared one would read each other's answers."""

    def __init__(self, make: Callable[[], H], own_transport: bool) -> None:
        self._make: Callable[[], H] = make
        self._own_transport = own_transport
        self._user: int | None = None  # the process that has used http
        self.http: H = make()

    def of_process(self) -> H:
        pid = os.getpid()
        if self._user not in (None, pid):
            if self._own_transport:
                raise PraetorError("the parent process has used this client's transport; make the client after the fork")
            self.http = self._make()
        self._user = pid
        return self.http


class Client:
    """A client that waits for its answers. It is safe to use from several threads, and after a fork.

    url: a node, or several nodes of one cluster, as a list or with commas; PRAETOR_URL unless given.
    key: an API key; PRAETOR_KEY unless given.
    timeout: seconds for each try; there is one try and up to `retries` more.
    """

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        key: str | None = None,
        *,
        timeout: float = 10,
        retries: int = 4,
        tenant: str | None = None,
        transport: httpx.BaseTransport | None = None,
    ) -> None:
        self._session = _session(url, key, retries, tenant)
        self._connections = _Connections(lambda: httpx.Client(timeout=timeout, transport=transport), transport is not None)

    def _run(self, steps: Steps[T]) -> T:
        answer: Answer = None
        try:
            while True:
                step = steps.send(answer)
                if isinstance(step, Pause):
                    time.sleep(step.seconds)
                    answer = None
                    continue
                try:
                    answer = self._connections.of_process().request(step.method, step.url, headers=step.headers, content=step.content)
                except httpx.TransportError as failure:
                    answer = failure
        except StopIteration as end:
            return end.value

    def close(self) -> None:
        """Closes the connections."""
        self._connections.http.close()

    def __enter__(self) -> Client:
        return self

    def __exit__(self, *_: Any) -> None:
        self.close()

    request = _Blocking(operations.request)
    rank = _Blocking(operations.rank)
    respond = _Blocking(operations.respond)
    serve = _Blocking(operations.serve)
    reward = _Blocking(operations.reward)
    score = _Blocking(operations.score)
    score_frame = _Blocking(operations.score_frame)
    create_model = _Blocking(operations.create_model)
    model = _Blocking(operations.model)
    models = _Blocking(operations.models)
    delete_model = _Blocking(operations.delete_model)
    train = _Blocking(operations.train)
    promote = _Blocking(operations.promote)
    record = _Blocking(operations.record)
    undo_import = _Blocking(operations.undo_import)
    compare = _Blocking(operations.compare)
    monitoring = _Blocking(operations.monitoring)
    predictors = _Blocking(operations.predictors)
    create_experiment = _Blocking(operations.create_experiment)
    experiment_results = _Blocking(operations.experiment_results)
    from_sklearn = _Blocking(operations.from_sklearn)
    from_lightgbm = _Blocking(operations.from_lightgbm)
    from_xgboost = _Blocking(operations.from_xgboost)


class AsyncClient:
    """A client whose answers are awaited; otherwise like Client."""

    def __init__(
        self,
        url: str | Sequence[str] | None = None,
        key: str | None = None,
        *,
        timeout: float = 10,
        retries: int = 4,
        tenant: str | None = None,
        transport: httpx.AsyncBaseTransport | None = None,
    ) -> None:
        self._session = _session(url, key, retries, tenant)
        self._connections = _Connections(lambda: httpx.AsyncClient(timeout=timeout, transport=transport), transport is not None)

    async def _run(self, steps: Steps[T]) -> T:
        answer: Answer = None
        try:
            while True:
                step = steps.send(answer)
                if isinstance(step, Pause):
                    await asyncio.sleep(step.seconds)
                    answer = None
                    continue
                try:
                    answer = await self._connections.of_process().request(step.method, step.url, headers=step.headers, content=step.content)
                except httpx.TransportError as failure:
                    answer = failure
        except StopIteration as end:
            return end.value

    async def close(self) -> None:
        """Closes the connections."""
        await self._connections.http.aclose()

    async def __aenter__(self) -> AsyncClient:
        return self

    async def __aexit__(self, *_: Any) -> None:
        await self.close()

    request = _Awaitable(operations.request)
    rank = _Awaitable(operations.rank)
    respond = _Awaitable(operations.respond)
    serve = _Awaitable(operations.serve)
    reward = _Awaitable(operations.reward)
    score = _Awaitable(operations.score)
    score_frame = _Awaitable(operations.score_frame)
    create_model = _Awaitable(operations.create_model)
    model = _Awaitable(operations.model)
    models = _Awaitable(operations.models)
    delete_model = _Awaitable(operations.delete_model)
    train = _Awaitable(operations.train)
    promote = _Awaitable(operations.promote)
    record = _Awaitable(operations.record)
    undo_import = _Awaitable(operations.undo_import)
    compare = _Awaitable(operations.compare)
    monitoring = _Awaitable(operations.monitoring)
    predictors = _Awaitable(operations.predictors)
    create_experiment = _Awaitable(operations.create_experiment)
    experiment_results = _Awaitable(operations.experiment_results)
    from_sklearn = _Awaitable(operations.from_sklearn)
    from_lightgbm = _Awaitable(operations.from_lightgbm)
    from_xgboost = _Awaitable(operations.from_xgboost)
