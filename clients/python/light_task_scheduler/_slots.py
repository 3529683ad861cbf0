"""The interface of slots, and slots that are lasting threads."""

import contextlib
import queue
import threading
from collections.abc import Callable
from functools import partial
from typing import Any, Protocol

from ._awaiting import SlotLoop
from ._reactor import Reactor
from ._runners import Runners
from ._task import Task
from ._values import Json

#: Gets the messages of a slot: those of `Emit`, and last of all `gone` with the cause.
OnMessage = Callable[["Slot", str, Any], None]


class Slot(Protocol):
    """Runs one attempt at a time."""

    can_kill: bool

    def begin(self, task: Json) -> None:
        """Calls the runner."""

    def ask_to_stop(self, reason: str) -> None:
        """Tells the runner to stop."""

    def interrupt(self) -> None:
        """Raises Stopped in the runner, if the slot can be killed."""

    def retire(self) -> None:
        """Lets an idle slot end in order."""

    def kill(self) -> None:
        """Ends the slot as hard as it can be ended."""


class ThreadSlot:
    """A thread cannot be killed, so it is abandoned instead."""

    can_kill = False

    def __init__(
        self, runners: Runners, task_of: Callable[[Json], Task], reactor: Reactor, has_loop: bool, tell: OnMessage
    ) -> None:
        self._runners, self._task_of, self._reactor, self._tell = runners, task_of, reactor, tell
        self._tasks: queue.SimpleQueue[Task | None] = queue.SimpleQueue()
        self._is_gone = False
        threading.Thread(target=self._serve, args=(has_loop,), name="lts-runner", daemon=True).start()
        self._emit("ready", None)

    def begin(self, task: Json) -> None:
        self._task = self._task_of(task)
        self._tasks.put(self._task)

    def ask_to_stop(self, reason: str) -> None:
        self._task._link.ask_to_stop(reason)

    def interrupt(self) -> None:
        """Only a main thread gets signals."""

    def retire(self) -> None:
        self.kill()

    def kill(self) -> None:
        self._is_gone = True
        self._tasks.put(None)
        self._tell(self, "gone", "the runner goes on, because a thread cannot be killed; use processes=")

    def _emit(self, kind: str, value: object) -> None:
        if not self._is_gone:
            self._reactor.post(partial(self._tell, self, kind, value))

    def _serve(self, has_loop: bool) -> None:
        with contextlib.ExitStack() as opened:
            if has_loop:
                opened.enter_context(SlotLoop())
            while task := self._tasks.get():
                self._runners.perform(task, self._emit)
