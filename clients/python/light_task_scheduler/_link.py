"""The connection of a running attempt to its worker."""

import asyncio
import math
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from contextvars import ContextVar
from types import CoroutineType
from typing import Any

from ._errors import DoNotRetry, Stopped
from ._step_try import current_try
from ._values import Json, sendable

#: Sends a kind of message and its value to the worker: ready, log, progress, waiting or end.
Emit = Callable[[str, Any], None]
#: Least default of the seconds that code gets after it was asked to stop.
MIN_STOP_WAIT = 60.0


def interruption(reason: str, detail: str = "") -> Json:
    """Returns the end of an attempt that was stopped for this reason."""
    outcome = {"CANCELLED": "CANCELLED", "TIMEOUT": "EXCEPTION"}.get(reason, "INTERRUPTED")
    text = "timed out" if reason == "TIMEOUT" else reason.lower()
    return {"outcome": outcome, "message": f"stopped: {text}{detail and '; '}{detail}"}


class Link:
    """Carries reports from the runner, and a request to stop to it."""

    def __init__(self, loop: asyncio.AbstractEventLoop | None = None) -> None:
        self.emit: Emit | None = None
        self.on_stop: Callable[[], object] | None = None
        self.stop_reason = ""
        #: Whether the runner has learned of the stop, so that its work may be incomplete.
        self.saw_stop = False
        #: Whether a return is a success even then.
        self.is_marked_done = False
        #: The worker's `stop_wait` in seconds, if it was given.
        self.stop_wait: float | None = None
        #: Whether the runner's own call is under way, so that a soft time limit may raise in it.
        self.is_in_runner = False
        #: The application's event loop, if awaitables run there.
        self.loop = loop
        #: Top-level package of the runner.
        self.runner_package = ""
        #: Unfinished tasks, each with the task of an installed package that it is or was started in, if any.
        self.asyncio_tasks: dict[asyncio.Task[Any], asyncio.Task[Any] | None] = {}
        self.thread_calls: set[Future[Any]] = set()
        #: Tasks and blocking calls that application code has started, each with its name and its place in the code.
        self.started_work: dict[asyncio.Future[Any], tuple[str, str]] = {}
        #: Coroutines that its tasks and blocking calls have returned.
        self.returned_coroutines: list[CoroutineType[Any, Any, Any]] = []
        #: Whether the runner has cancelled a task, whose coroutines may then be dropped before they have begun.
        self.has_cancelled_task = False
        #: Blocking calls that were not begun because of a shutdown.
        self.held_calls: list[asyncio.Future[Any]] = []
        #: Monotonic time of the job's time limit.
        self.limit_at = math.inf
        #: Name of an async function that the runner has called without awaiting it.
        self.unawaited = ""
        #: The cause that the attempt reports if it fails. The runner may have reworded the error.
        self.end_cause = "END_CAUSE_ORDINARY"
        #: Id of the last part that the attempt has added. A restored store loses the newest first.
        self.last_part = ""
        #: Whether a durable job runs code that an earlier attempt has run, so that its lines are in the log already.
        self.is_replaying = False
        #: The end that the journal of a durable job has decided, such as a sleep.
        self.ending: Json | None = None
        #: Waits until the emitted values are stored.
        self.flush_feed: Callable[[], None] = lambda: None
        #: Withdraws the values that an earlier try of a step has emitted.
        self.start_feed_over: Callable[[str], None] = lambda step: None
        self._stop = threading.Event()

    def send(self, kind: str, value: object) -> None:
        if emit := self.emit:
            emit(kind, value)

    def log(self, text: str, level: str) -> None:
        if self.is_replaying:
            return
        self.send("log", {"at": time.time_ns() // 1_000_000, "level": f"LOG_LEVEL_{level}", "text": sendable(text)})

    def ask_to_stop(self, reason: str) -> None:
        self.stop_reason = reason
        self._stop.set()
        if on_stop := self.on_stop:
            on_stop()

    def note_stop_seen(self) -> None:
        self.saw_stop = True
        if step := current_try.get():
            step.saw_stop = True

    def require_done(self) -> None:
        """Raises Stopped if a return may have left work undone."""
        if self.saw_stop and not self.is_marked_done:
            raise Stopped("the runner has returned; if its work is complete, call mark_done()")

    def require_awaited(self) -> None:
        # Other work of the runner may be done, so this must not cause a retry.
        if self.unawaited and not self.saw_stop:
            raise DoNotRetry(f"the runner has returned without awaiting {self.unawaited}")

    def sleep(self, seconds: float) -> None:
        if self._stop.wait(seconds):
            self.note_stop_seen()
            raise Stopped()


current_link: ContextVar[Link | None] = ContextVar("current_link", default=None)
