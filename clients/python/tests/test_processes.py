"""A client that a process inherits, as with multiprocessing or gunicorn --preload."""

import multiprocessing
import pickle
import threading
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import httpx
import pytest

from praetor_client import ApiError, Client, PraetorError

pytestmark = pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")


class Port(BaseHTTPRequestHandler):
    """Answers with the port of the caller's connection."""

    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        body = str(self.client_address[1]).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


@pytest.fixture
def url() -> Iterator[str]:
    with ThreadingHTTPServer(("127.0.0.1", 0), Port) as server:
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def in_child(call: Callable[[], Any]) -> Any:
    """What a call returns or raises in a forked process."""
    fork = multiprocessing.get_context("fork")
    ours, theirs = fork.Pipe()

    def run() -> None:
        try:
            theirs.send(call())
        except PraetorError as error:
            theirs.send(error)

    child = fork.Process(target=run)
    child.start()
    theirs.close()
    result = ours.recv()
    child.join()
    return result


def test_a_child_has_its_own_connections(url: str) -> None:
    with Client(url) as client:
        port = client.request("GET", "/")
        first, second = in_child(lambda: [client.request("GET", "/") for _ in range(2)])
        assert first == second != port
        assert client.request("GET", "/") == port


def test_a_child_cannot_use_a_transport_that_its_parent_used(url: str) -> None:
    with Client(url, transport=httpx.HTTPTransport()) as client:
        assert isinstance(in_child(lambda: client.request("GET", "/")), int)
        client.request("GET", "/")
        assert "after the fork" in str(in_child(lambda: client.request("GET", "/")))


def test_an_error_reaches_the_parent() -> None:
    error = ApiError(422, "no", code="invalid", request_id="r", details=[{"path": "a", "message": "b"}] * 2)
    copy = pickle.loads(pickle.dumps(error))
    assert (type(copy), str(copy), vars(copy)) == (ApiError, str(error), vars(error))
