"""The loop that owns all state of a worker. Blocking calls run in lanes, which report back to it."""

import contextlib
import queue
import selectors
import socket
import threading
from collections import deque
from collections.abc import Callable
from functools import partial
from typing import Any, cast


class Reactor:
    """Runs the callbacks of sockets and of other threads. The data of a registered socket is its callback."""

    def __init__(self) -> None:
        self.selector = selectors.DefaultSelector()
        self.lanes: list[Lane] = []
        self._posted: deque[Callable[[], object]] = deque()
        self._is_woken = False
        self._wake_in, self._wake_out = socket.socketpair()
        self.selector.register(self._wake_in, selectors.EVENT_READ, self._run_posted)

    def post(self, callback: Callable[[], object]) -> None:
        """Plans a callback. Any thread may call it."""
        self._posted.append(callback)
        if not self._is_woken:
            self._is_woken = True
            with contextlib.suppress(OSError):
                self._wake_out.send(b".")

    def turn(self, timeout: float) -> None:
        for key, _ in self.selector.select(timeout):
            key.data()

    def close(self) -> None:
        for lane in self.lanes:
            lane.close()
        self._wake_out.close()
        for key in list(self.selector.get_map().values()):
            cast(socket.socket, key.fileobj).close()
        self.selector.close()

    def _run_posted(self) -> None:
        self._wake_in.recv(4096)
        self._is_woken = False
        for _ in range(len(self._posted)):
            self._posted.popleft()()


class Lane:
    """A thread that makes blocking calls one after the other."""

    def __init__(self, reactor: Reactor) -> None:
        self.open_calls = 0
        self._reactor = reactor
        self._calls: queue.SimpleQueue[tuple[Callable[[], object], Callable[[Any], None]] | None] = queue.SimpleQueue()
        reactor.lanes.append(self)
        threading.Thread(target=self._serve, name="lts-lane", daemon=True).start()

    def start(self, call: Callable[[], object], then: Callable[[Any], None]) -> None:
        """`then` gets the result or the exception, on the thread of the reactor."""
        self.open_calls += 1
        self._calls.put((call, then))

    def close(self) -> None:
        self._calls.put(None)

    def _serve(self) -> None:
        while planned := self._calls.get():
            try:
                result = planned[0]()
            except Exception as error:
                result = error
            self._reactor.post(partial(self._finish, planned[1], result))

    def _finish(self, then: Callable[[Any], None], result: object) -> None:
        self.open_calls -= 1
        then(result)
