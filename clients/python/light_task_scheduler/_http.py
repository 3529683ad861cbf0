"""Posts single calls to the consoles."""

import contextlib
import http.client
import ipaddress
import json
import os
import random
import socket
import ssl
import threading
import time
import weakref
from collections.abc import Iterator, Sequence
from contextvars import ContextVar
from pathlib import Path
from urllib.parse import urlsplit

from ._errors import LtsError
from ._values import Json, encode
from ._version import PROTOCOL, VERSION

CALL_TIMEOUT = 30.0
#: The sockets of all clients. A forked process opens new ones.
client_sockets: weakref.WeakSet[socket.socket] = weakref.WeakSet()


def retry_pause(failures: int) -> float:
    """Returns the seconds before the next try."""
    return min(0.05 * 2.0 ** min(failures, 6), 2.0) * random.uniform(0.5, 1)


def _is_loopback(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _send_request(connection: http.client.HTTPConnection, path: str, body: bytes, headers: dict[str, str]) -> bool:
    """Returns False if the server has closed the connection early. It may have refused the request for its size."""
    if connection.sock is None:
        connection.connect()
    try:
        connection.request("POST", path, body, headers)
    except (ConnectionError, ssl.SSLEOFError):
        return False
    return True


class CallInterrupted(Exception):
    """Another thread has ended the wait for a reply."""


class Interruption:
    """Lets another thread end the calls that are made within `with`. They then raise CallInterrupted."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._socket: socket.socket | None = None
        self._is_wanted = False

    def __enter__(self) -> None:
        self._token = _current_interruption.set(self)

    def __exit__(self, *failure: object) -> None:
        _current_interruption.reset(self._token)

    def interrupt(self) -> None:
        with self._lock:
            self._is_wanted = True
            if self._socket:
                with contextlib.suppress(OSError):
                    # The method of a TLS socket would also drop the state that the reader still uses.
                    socket.socket.shutdown(self._socket, socket.SHUT_RDWR)

    @contextlib.contextmanager
    def reading(self, connection: http.client.HTTPConnection) -> Iterator[None]:
        """Surrounds the wait for one reply. An interruption closes the connection."""
        with self._lock:
            self._socket = connection.sock
        if self._is_wanted:
            self.interrupt()
        try:
            yield
        finally:
            with self._lock:
                self._socket = None
                if self._is_wanted:
                    connection.close()
                    raise CallInterrupted()


_current_interruption: ContextVar[Interruption | None] = ContextVar("current_interruption", default=None)


class _ConsoleResponse(http.client.HTTPResponse):
    """Recognizes a gRPC port by its first frame, which has no line end to wait for."""

    def begin(self) -> None:
        if self.fp.peek(1).startswith(b"\0"):
            raise http.client.UnknownProtocol("HTTP/2")
        super().begin()


class Consoles:
    """Keeps connections to one console, and turns to the next when it fails."""

    def __init__(
        self,
        url: str | Sequence[str],
        access: str | os.PathLike[str] | None,
        token: str | None,
        ca_file: str | os.PathLike[str] | None,
        insecure: bool,
    ) -> None:
        self._urls = [urlsplit(each) for each in ([url] if isinstance(url, str) else url)]
        if not self._urls or any(each.scheme not in ("http", "https") or not each.hostname for each in self._urls):
            raise ValueError(f"{url!r} is not the address of the JSON API, such as http://127.0.0.1:7480")
        self.count = len(self._urls)
        self._token_file = None if access is None or token is not None else Path(access, "token")
        self._token = self._token_file.read_text().strip() if self._token_file else token
        for each in self._urls:
            if self._token and each.scheme == "http" and not (insecure or _is_loopback(each.hostname or "")):
                raise ValueError(
                    f"the token would go to {each.hostname} without TLS; "
                    "use https://, or give insecure=True in a network that you trust"
                )
        self._tls = None
        if any(each.scheme == "https" for each in self._urls):
            self._tls = ssl.create_default_context(cafile=ca_file)
            if access is not None and ca_file is None:
                self._tls.load_verify_locations(Path(access, "ca.crt"))
            # Only a gateway with --require-certificate asks for the certificate, so the folder may lack it.
            if access is not None:
                with contextlib.suppress(OSError):
                    self._tls.load_cert_chain(Path(access, "tls.crt"), Path(access, "tls.key"), password="")
        self._lock = threading.Lock()
        self._current = 0
        # Indexes of the consoles that know the protocol of this library.
        self._checked: set[int] = set()
        self._idle: list[tuple[http.client.HTTPConnection, float]] = []
        self._pid = os.getpid()
        # Whether the last exchange was answered by the process of the only JobTracker, at the only address.
        self._is_server_alone = False

    def is_lone_server_down(self, error: Exception) -> bool:
        return self._is_server_alone and isinstance(error.__cause__, ConnectionRefusedError)

    def post(self, method: str, body: bytes, timeout: float) -> Json:
        """Makes one try. A console gets no call before it has passed the check of the protocol."""
        index, until = self._current, time.monotonic() + timeout
        if index not in self._checked:
            self._check_protocol(index, timeout)
            timeout = max(until - time.monotonic(), 0.05)
        return self._post(index, method, body, timeout)

    def _check_protocol(self, index: int, timeout: float) -> None:
        try:
            self._post(index, "ProtocolService/CheckProtocol", encode({"protocol": PROTOCOL}), timeout)
        except LtsError as error:
            if error.reason not in ("UNSUPPORTED", "OLDER_TRACKER"):
                raise
            with self._lock:
                self._turn_from(index)
            message = f"the server at {self._urls[index].netloc} is older than this library ({VERSION})"
            # The error is transient only if another console can take the call.
            status = 503 if self._checked else 501
            raise LtsError("OLDER_TRACKER", f"{message}; upgrade the JobTrackers, then the gateways", status) from None
        self._checked.add(index)

    def _post(self, index: int, method: str, body: bytes, timeout: float) -> Json:
        headers = {"content-type": "application/json"}
        # The file is read each time, because tokens are renewed in place.
        if self._token_file:
            with contextlib.suppress(OSError):
                self._token = self._token_file.read_text().strip() or self._token
        if self._token:
            headers["authorization"] = f"Bearer {self._token}"
        connection = self._connection(index, timeout)
        url = self._urls[index]
        connection.response_class = _ConsoleResponse
        try:
            is_sent = _send_request(connection, f"{url.path.rstrip('/')}/lts.v1.{method}", body, headers)
            client_sockets.add(connection.sock)
            interruption = _current_interruption.get()
            with interruption.reading(connection) if interruption else contextlib.nullcontext():
                response = connection.getresponse()
                status, text = response.status, response.read()
            if not is_sent:
                connection.close()
        except (OSError, http.client.HTTPException) as error:
            self._release(index, connection, has_failed=True)
            if isinstance(error, http.client.UnknownProtocol):
                advice = "give a gateway's --http-listen or a console, whose usual ports are 7470 and 7480"
                raise LtsError("CONFIG_INVALID", f"{url.netloc} speaks gRPC; {advice}") from None
            reason = "CONFIG_INVALID" if isinstance(error, ssl.SSLCertVerificationError) else "UNREACHABLE"
            raise LtsError(reason, f"{url.scheme}://{url.netloc} does not answer: {error!r}") from error
        try:
            reply = json.loads(text)
        except ValueError:
            reply = None
        refusal = response.getheader("lts-reason", "")
        if not isinstance(reply, dict) or status != 200 and not refusal:
            self._release(index, connection, has_failed=True)
            raise LtsError("BAD_REPLY", f"{url.netloc} answers {status} from a proxy, or has no JSON API", status)
        self._release(index, connection, has_failed=status >= 500)
        if status != 200:
            raise LtsError(refusal, reply.get("message", f"status {status}"), status)
        if method == "TaskService/ExchangeTasks":
            self._is_server_alone = self.count == 1 and response.getheader("lts-alone") == str(connection.port)
        return reply

    def _connection(self, index: int, timeout: float) -> http.client.HTTPConnection:
        # A forked process must share neither the sockets nor the lock of its parent.
        if self._pid != os.getpid():
            self._lock, self._idle, self._pid = threading.Lock(), [], os.getpid()
        with self._lock:
            # Proxies close idle connections, some after 5 s.
            while self._idle and time.monotonic() - self._idle[0][1] > 3:
                self._idle.pop(0)[0].close()
            if index == self._current and self._idle and (connection := self._idle.pop()[0]).sock is not None:
                connection.sock.settimeout(timeout)
                return connection
        url = self._urls[index]
        if url.scheme == "https":
            return http.client.HTTPSConnection(url.netloc, timeout=timeout, context=self._tls)
        return http.client.HTTPConnection(url.netloc, timeout=timeout)

    def _release(self, index: int, connection: http.client.HTTPConnection, has_failed: bool) -> None:
        """Keeps a connection for the next call, or turns to the next console."""
        with self._lock:
            if index == self._current and not has_failed:
                return self._idle.append((connection, time.monotonic()))
            connection.close()
            self._turn_from(index)

    def _turn_from(self, index: int) -> None:
        """Call it with the lock."""
        if index == self._current:
            self._current = (index + 1) % len(self._urls)
            while self._idle:
                self._idle.pop()[0].close()
