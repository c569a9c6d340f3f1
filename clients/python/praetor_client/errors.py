"""What can go wrong. Every exception of this package is a PraetorError."""

from __future__ import annotations

import json
from typing import Any


class PraetorError(Exception):
    """The base of all exceptions of this package."""


class ConnectionFailed(PraetorError):
    """No node answered."""


class ApiError(PraetorError):
    """The engine refused a request. The text is the engine's own message.

    `details` names each field at fault; `request_id` finds the request in the
    log of the node.
    """

    def __init__(
        self,
        status: int,
        message: str,
        *,
        code: str = "",
        reason: str = "",
        request_id: str = "",
        details: list[dict[str, str]] | None = None,
        retry_after: float | None = None,
    ) -> None:
        self.status = status
        self.message = message
        self.code = code
        self.reason = reason
        self.request_id = request_id
        self.details = details or []
        self.retry_after = retry_after
        text = f"{status} {code}: {message}" if code else f"{status}: {message}"
        if len(self.details) > 1:  # one fault is in the message already
            faults = [f"{d.get('path')}: {d.get('message')}" for d in self.details]
            text += "".join(f"; {fault}" for fault in faults if not message.endswith(f": {fault}"))
        if request_id:
            text += f" (request {request_id})"
        super().__init__(text)

    def __reduce__(self) -> tuple[Any, ...]:
        """Lets the error pass from a worker process to its parent."""
        return type(self), (self.status, self.message), {**vars(self), "args": self.args}

    @property
    def temporary(self) -> bool:
        """Whether the same request may succeed later."""
        return self.status in (429, 502, 503, 504) and self.reason != "not_configured"


class NotPortable(PraetorError):
    """The engine has no model that scores as this one does."""


class ModelDiffers(PraetorError):
    """The imported model does not score like the original; it was deleted again."""


def read_error(status: int, headers: Any, body: bytes) -> ApiError:
    """The exception for an answer of status 400 or more."""
    wait = headers.get("Retry-After")
    retry_after = float(wait) if wait is not None and wait.isdigit() else None
    request_id = headers.get("X-Request-Id", "")
    try:
        document = json.loads(body)
        error = (document["errors"][0] if "errors" in document else document)["error"]  # a bulk request has one for each outcome
        return ApiError(
            status,
            error["message"],
            code=error.get("code", ""),
            reason=error.get("reason", ""),
            request_id=error.get("requestId") or document.get("meta", {}).get("request_id") or request_id,
            details=error.get("details"),
            retry_after=retry_after,
        )
    except (ValueError, KeyError, TypeError, AttributeError):
        # Not the engine's answer: a proxy's page, say.
        text = " ".join(body.decode("utf-8", "replace").split())[:200]
        return ApiError(status, text or "no message", request_id=request_id, retry_after=retry_after)
