"""One call, from its first try to its answer, without any input or output.

An operation is a generator: it yields requests and pauses and is sent the
answers. The blocking and the asynchronous client run the same operations.
"""

from __future__ import annotations

import json
import random
from collections.abc import Generator, Mapping
from dataclasses import dataclass, field
from enum import Enum
from typing import Any, TypeAlias, TypeVar
from urllib.parse import urlencode
from uuid import uuid4

import httpx

from .errors import ConnectionFailed, read_error

T = TypeVar("T")


@dataclass
class Request:
    """One HTTP request to one node."""

    method: str
    url: str
    headers: dict[str, str]
    content: bytes | None


@dataclass
class Pause:
    """A wait before the next request."""

    seconds: float


# The answer to a Request is a response or what prevented one; to a Pause, None.
Answer: TypeAlias = httpx.Response | httpx.TransportError | None
Steps: TypeAlias = Generator[Request | Pause, Answer, T]

FIRST_PAUSE = 0.1  # seconds; it doubles with every round over the nodes
LONGEST_PAUSE = 5.0


@dataclass
class Session:
    """What the calls of a client share.

    Every write carries an idempotency key, so that every call may be repeated:
    the engine applies it once. Reads wait until their node has all writes of
    this client (X-Min-Index). Scores wait for its changes of models alone, not
    for its outcomes, which come far more often.
    """

    nodes: list[str]
    key: str | None
    retries: int = 4
    headers: Mapping[str, str] = field(default_factory=dict)
    at: int = 0  # the node that answers
    written: int = 0  # the log index of the last write
    changed: int = 0  # the same, outcomes excluded

    def call(
        self,
        method: str,
        path: str,
        body: Any = None,
        query: Mapping[str, Any] | None = None,
        *,
        scores: bool = False,
        outcomes: bool = False,
    ) -> Steps[Any]:
        """Makes a call and returns the answer's JSON.

        scores: a POST that changes nothing. outcomes: a write whose body has
        idempotency keys of its own.
        """
        write = method != "GET" and not scores
        headers = {"Accept": "application/json", **self.headers}
        if self.key:
            headers["Authorization"] = f"Bearer {self.key}"
        if write and not outcomes:
            headers["Idempotency-Key"] = uuid4().hex
        index = self.changed if scores else self.written
        if not write and index:
            headers["X-Min-Index"] = str(index)
        content = None
        if body is not None:
            headers["Content-Type"] = "application/json"
            content = json.dumps(body, allow_nan=False, separators=(",", ":")).encode()
        if query := {k: v.value if isinstance(v, Enum) else v for k, v in (query or {}).items() if v is not None}:
            path += "?" + urlencode({k: str(v).lower() if isinstance(v, bool) else v for k, v in query.items()})

        response = yield from self._send(method, path, headers, content)
        applied = int(response.headers.get("X-Applied-Index", 0))
        if write or "X-Stale" not in response.headers:  # a job that has succeeded has an index too
            self.written = max(self.written, applied)
            if not outcomes:
                self.changed = max(self.changed, applied)
        if any(kind in response.headers.get("Content-Type", "") for kind in ("ndjson", "csv", "xml")):
            return response.text  # exports
        return response.json() if response.content else None

    def _send(self, method: str, path: str, headers: dict[str, str], content: bytes | None) -> Steps[httpx.Response]:
        for attempt in range(self.retries + 1):
            at = self.at
            answer = yield Request(method, self.nodes[at] + path, headers, content)
            wait: float | None = None
            if isinstance(answer, httpx.Response):
                if answer.is_success:
                    return answer
                failure = read_error(answer.status_code, answer.headers, answer.content)
                if not failure.temporary:
                    raise failure
                self._leave(at)
                if attempt == self.retries:
                    raise failure
                wait = failure.retry_after
            else:
                self._leave(at)
                if attempt == self.retries:
                    raise ConnectionFailed(f"{method} {path}: no answer of {', '.join(self.nodes)}: {answer!r}") from answer
            # A pause follows when all nodes were asked.
            rounds, rest = divmod(attempt + 1, len(self.nodes))
            if rest == 0:
                if wait is None:
                    wait = FIRST_PAUSE * 2 ** (rounds - 1) * random.uniform(0.5, 1)
                yield Pause(min(wait, LONGEST_PAUSE))
        raise AssertionError("unreachable")

    def _leave(self, node: int) -> None:
        """Turns to the next node, which may answer at once, unless another call did."""
        if self.at == node:
            self.at = (node + 1) % len(self.nodes)
