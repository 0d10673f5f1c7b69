"""HTTP requests to a daemon."""

import contextlib
import http.client
import json
import os
import socket
import ssl
import time
import urllib.parse
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from ._daemon import _Daemon
from ._errors import _describe
from ._forks import _after_forks, _Process
from ._owner import _check_owner
from ._passwords import _masked

_MAX_REOPENINGS = 3  # of a socket during whose opening the process has forked
_MIN_STEP_TIMEOUT = 0.25  # seconds; a name's second address may be the one that works, after the first has used up the time


class _RequestError(Exception):
    """A request has failed. The status is 0 if there was no usable answer."""

    def __init__(self, message: str, status: int = 0, problem: Mapping[str, Any] | None = None):
        super().__init__(_masked(message))
        self.status = status
        self.problem = problem or {}  # the body of the answer
        self.problem_type = problem_type = self.problem.get("type", "")
        self.id_taken = status == 409 and problem_type == "/problems/id-taken"
        self.temporary = (status in (0, 408, 429) or status >= 500) and problem_type != "/problems/too-many-registrations"

    def is_timeout(self) -> bool:
        return isinstance(self.__cause__, socket.timeout)


class _Connection:
    """Sends one thread's requests to a daemon, and keeps the socket open between them. Any thread may abort it."""

    def __init__(self, daemon: _Daemon):
        self._daemon = daemon
        self._http = http.client.HTTPConnection(daemon.host, daemon.port)
        self._socket: socket.socket | None = None  # http.client forgets it while it reads a response without a length
        self._response: http.client.HTTPResponse | None = None
        self._checked: socket.socket | None = None  # the last socket whose server may get the token
        self.aborted = False
        self.secured = False  # whether the last socket has used TLS
        _after_forks(self._after_fork)

    def request(
        self, method: str, path: str, timeout: float, body: bytes | None = None, accept: str = "application/json", within: float | None = None
    ) -> http.client.HTTPResponse:
        """Returns a successful response, whose body is still to be read. Raises _RequestError for any other.

        The timeout is that of each step. `within` replaces it by a time for all steps until the response begins.
        """
        daemon, began = self._daemon, time.monotonic()

        def step_timeout() -> float:
            return timeout if within is None else max(_MIN_STEP_TIMEOUT, began + within - time.monotonic())

        token, secured, token_renewed = daemon.current_token(), daemon.https or daemon.upgraded, False
        while True:
            headers = {"Accept": accept}
            if token:
                headers["Authorization"] = "Bearer " + token
            if body:
                headers["Content-Type"] = "application/json"
            with self.failing_as_request():
                if not self._http.sock:
                    self._connect(secured, step_timeout)
                current = self._http.sock
                if token and current is not self._checked and daemon.must_check_owner():
                    _check_owner(current, step_timeout())
                    self._checked = current
                current.settimeout(step_timeout())
                self._http.request(method, daemon.path + path, body, headers)
                response = self._response = self._http.getresponse()
                current.settimeout(timeout)
            if 200 <= response.status < 300:
                return response
            refusal = self._refusal(response)
            self.close()
            if not secured and daemon.loopback and "Upgrade" in response.headers and "X-Ring-Daemon" in response.headers:
                secured = daemon.upgraded = True
            elif response.status == 401 and not token_renewed:
                try:
                    daemon.token = daemon.read_token()
                except (OSError, ValueError) as unusable:
                    raise _RequestError(f"{refusal} ({unusable})", 401) from None
                if daemon.token == token:
                    raise refusal
                token, token_renewed = daemon.token, True
            else:
                raise refusal

    @contextlib.contextmanager
    def failing_as_request(self) -> Iterator[None]:
        """Turns a broken connection and an answer that can't be understood into a _RequestError."""
        try:
            yield
        except (OSError, http.client.HTTPException, ValueError, LookupError, TypeError, AttributeError, OverflowError) as error:
            self.close()
            raise _RequestError(f"{self._daemon.url}: {_describe(error)}") from error

    def _connect(self, secured: bool, timeout: Callable[[], float]) -> None:
        daemon = self._daemon
        daemon.upgraded = False  # unless the handshake works: the daemon may have been restarted without TLS
        for attempt in range(_MAX_REOPENINGS + 1):
            process = _Process()
            self._socket = socket.create_connection((daemon.host, daemon.port), timeout())
            self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            if secured:
                self._socket = daemon.tls().wrap_socket(self._socket, server_hostname=daemon.host, do_handshake_on_connect=False)
            if not process.has_forked() or attempt == _MAX_REOPENINGS:
                break
            # That child may have a copy that _after_fork couldn't know. It would hide this process's death from the daemon.
            self._shut_down()
            self.close()
        if self.aborted:
            raise ConnectionAbortedError("the client is closed")
        if isinstance(self._socket, ssl.SSLSocket):
            self._socket.settimeout(timeout())
            self._socket.do_handshake()
            daemon.upgraded = True
        self._http.sock, self.secured = self._socket, secured

    def _refusal(self, response: http.client.HTTPResponse) -> _RequestError:
        detail, problem = response.reason, None
        with contextlib.suppress(OSError, http.client.HTTPException, ValueError, LookupError, TypeError):  # it may come from a proxy
            body = json.loads(response.read(10_000))
            detail, problem = body["detail"], body
        if response.status == 401 and self._daemon.token:
            detail = f"{detail} The token must be in the daemon's server.auth_file."
        elif response.status == 401:
            detail = f"{detail} Pass a token, set RING_DAEMON_TOKEN_FILE, or add this user to the group ring-daemon-workers."
        return _RequestError(f"{self._daemon.url} answers {response.status}: {detail}", response.status, problem)

    def close(self) -> None:
        """The next request connects again."""
        self._http.close()
        for one in self._response, self._socket:
            if one:
                one.close()
        self._response = self._socket = None

    def abort(self) -> None:
        """Ends the current request at once, and refuses later ones."""
        self.aborted = True
        self._shut_down()

    def _shut_down(self) -> None:
        """Ends the connection for all threads and processes that have it."""
        current = self._socket
        if current:
            # SSLSocket's method would disturb the thread that reads. gevent may have replaced socket.socket since this one was made.
            plain: Any = next(kind for kind in type(current).__mro__ if kind.__name__ == "socket")
            with contextlib.suppress(OSError):  # it is closed already
                plain.shutdown(current, socket.SHUT_RDWR)

    def _after_fork(self) -> None:
        """Closes only the child's copy of the socket, so that the daemon still notices when the parent dies."""
        descriptor = self._socket.detach() if self._socket else -1
        if descriptor >= 0:
            with contextlib.suppress(OSError):  # another thread was closing it
                os.close(descriptor)


def _ring_path(ring: str) -> str:
    return "/api/v1/rings/" + urllib.parse.quote(ring, safe="")
