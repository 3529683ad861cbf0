"""Keeps the slots of a worker filled, and stops the runners that must stop."""

import math
import time
from collections import deque
from collections.abc import Callable
from typing import Any

from ._attempt import MAX_EXTEND_PAUSE, Attempt
from ._link import MIN_STOP_WAIT, interruption
from ._logs import logger
from ._slots import OnMessage, Slot
from ._values import Json

# Longest time that runners get to stop at a shutdown or before their lease ends.
STOP_TIMEOUT = 5.0
# Time for the `finally` blocks of a runner, between the soft time limit and the kill of its process.
_CLEAN_UP_SECONDS = 2.0
# Runs that may wait for parts, each in a thread or process, before the worker takes no more of their types.
_MAX_WAITING_RUNS = 16


class Pool:
    def __init__(
        self, size: int, new_slot: Callable[[OnMessage], Slot], stop_wait: float | None, max_jobs: int | None = None
    ) -> None:
        self._size, self._new_slot, self._stop_wait, self._max_jobs = size, new_slot, stop_wait, max_jobs
        #: The slots, each with the number of attempts that it has ended.
        self.slots: dict[Slot, int] = {}
        #: Attempts whose end is not stored yet, the oldest first.
        self.ended: dict[Attempt, None] = {}
        self.running: dict[Slot, Attempt] = {}
        self.is_closing = False
        #: Time at which a shutdown asks the runners to stop.
        self.grace_until = math.inf
        #: Number of slots for which open calls may bring tasks.
        self.reserved = 0
        #: Short tasks that were sent without a free slot, the oldest first.
        self.ahead: deque[Attempt] = deque()
        self._starting: set[Slot] = set()
        self._idle: list[Slot] = []
        self._waiting: set[Attempt] = set()
        self._queued: deque[Attempt] = deque()
        self._has_started = False
        self._refill_at = 0.0

    @property
    def free(self) -> int:
        """Number of slots that neither an attempt nor an open call has."""
        unused = min(len(self._idle), self._size - len(self.running) + len(self._waiting))
        return unused - len(self._queued) - self.reserved

    def unwanted_types(self) -> set[str]:
        """Returns the types of which enough runs wait, unless one of them waits for that type, and those of attempts
        that have outlasted their lease: their late success counts only until the next attempt is taken.
        """
        now = time.monotonic()
        late = {each.type for each in (*self.running.values(), *self.ended) if now > each.renewed_at + each.lease}
        if len(self._waiting) < max(self._size, _MAX_WAITING_RUNS):
            return late
        return late | {each.type for each in self._waiting} - {each.awaited_type for each in self._waiting}

    def take(self, attempts: list[Attempt], is_recalled: bool) -> None:
        for attempt in attempts:
            (self.ahead if attempt.begin_by else self._queued).append(attempt)
        while is_recalled and self.ahead:
            self._give_back(self.ahead.popleft())

    def begin_queued(self, now: float) -> None:
        """Fills the idle slots, and gives back the tasks that must not wait any longer."""
        while self._queued:
            if self.is_closing or self._stop_reason(self._queued[0], now):
                self._give_back(self._queued.popleft())
            elif self._idle:
                self._begin(self._queued.popleft(), now)
            else:
                break
        while self.ahead:
            if self.is_closing or now >= self.ahead[0].begin_by or self._stop_reason(self.ahead[0], now):
                self._give_back(self.ahead.popleft())
            elif self.free > 0:
                self._begin(self.ahead.popleft(), now)
            else:
                break

    def supervise(self, now: float) -> None:
        for slot, attempt in list(self.running.items()):
            if not attempt.stop_reason and (reason := self._stop_reason(attempt, now)):
                attempt.stop_reason, attempt.stopped_at = reason, now
                slot.ask_to_stop(reason)
            if attempt.stop_reason and now >= self._kill_time(slot, attempt):
                slot.kill()
            elif attempt.stop_reason and now >= self._soft_limit(attempt):
                slot.interrupt()
        # Spare slots remain from runs that have waited, and serve the next such runs.
        while len(self._idle) > (0 if self.is_closing else 2 * self._size):
            self._idle.pop(0).retire()
        self._refill(now)

    def _stop_reason(self, attempt: Attempt, now: float) -> str:
        if attempt.server_stop:
            return attempt.server_stop
        if now >= attempt.limit_at + MAX_EXTEND_PAUSE:
            return "TIMEOUT"
        if now >= attempt.renewed_at + attempt.lease - min(attempt.lease / 5, STOP_TIMEOUT):
            return "LEASE LOST"
        return "SHUTDOWN" if now >= self.grace_until else ""

    def _soft_limit(self, attempt: Attempt) -> float:
        stop_wait = max(attempt.limit, MIN_STOP_WAIT) if self._stop_wait is None else self._stop_wait
        return min(attempt.stopped_at + stop_wait, self.grace_until + STOP_TIMEOUT)

    def _kill_time(self, slot: Slot, attempt: Attempt) -> float:
        if not slot.can_kill:
            return self._soft_limit(attempt)
        usual = self._soft_limit(attempt) + _CLEAN_UP_SECONDS
        return 0 if attempt.server_stop == "OVER" else min(usual, attempt.renewed_at + attempt.lease - 0.5)

    def _begin(self, attempt: Attempt, now: float) -> None:
        slot = self._idle.pop()
        self.running[slot] = attempt
        attempt.begin(now)
        slot.begin(attempt.task)

    def _give_back(self, attempt: Attempt) -> None:
        attempt.end = {"outcome": "INTERRUPTED", "message": "the worker could not begin it", "not_begun": True}
        self.ended[attempt] = None

    def _refill(self, now: float) -> None:
        if self.is_closing or now < self._refill_at:
            return
        for _ in range(self._size + len(self._waiting) - len(self._starting) - len(self._idle) - len(self.running)):
            try:
                slot = self._new_slot(self._on_message)
            except (OSError, RuntimeError) as error:
                return self._on_failed_start(str(error))
            self.slots[slot] = 0
            self._starting.add(slot)

    def _on_failed_start(self, cause: str) -> None:
        if not self._has_started:
            raise RuntimeError(f"the worker cannot start: {cause}")
        logger.error("a slot cannot start: %s", cause)
        self._refill_at = time.monotonic() + 1

    def _on_message(self, slot: Slot, kind: str, value: Any) -> None:
        if kind == "gone":
            self._on_gone(slot, value)
        elif kind == "ready":
            self._has_started = True
            self._starting.remove(slot)
            self._idle.append(slot)
        elif kind == "end" and slot in self.running:
            self._end(self.running.pop(slot), value)
            self.slots[slot] += 1
            if self.slots[slot] == self._max_jobs:
                slot.retire()
            else:
                self._idle.append(slot)
        elif slot in self.running:
            self.running[slot].note(kind, value)
            if kind == "waiting":
                self._waiting.add(self.running[slot])
                self._refill(time.monotonic())

    def _on_gone(self, slot: Slot, cause: str) -> None:
        self.slots.pop(slot, None)
        if slot in self._idle:
            self._idle.remove(slot)
        elif slot in self._starting:
            self._starting.remove(slot)
            self._on_failed_start(cause)
        elif attempt := self.running.pop(slot, None):
            reason = attempt.stop_reason
            end = interruption(reason, cause) if reason else {"outcome": "EXCEPTION", "message": cause}
            logger.error("run %s: %s", attempt.instance_id, end["message"])
            self._end(attempt, end)

    def _end(self, attempt: Attempt, end: Json) -> None:
        attempt.end = {**end, "ran_for": round((time.monotonic() - attempt.began_at) * 1000)}
        self._waiting.discard(attempt)
        self.ended[attempt] = None
