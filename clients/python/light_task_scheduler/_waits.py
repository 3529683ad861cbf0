"""Serves all waits of one client and process, with one thread that makes one call at a time.

A calm poll is long, and a new wait interrupts it. An interruption costs the connection, so while waits keep coming, the
polls are short instead. Many waits are polled in batches, at a limited rate.
"""

import contextlib
import math
import threading
import time
from collections import OrderedDict
from collections.abc import Callable
from concurrent.futures import Future, InvalidStateError

from ._errors import JobFailed, LtsError
from ._http import CallInterrupted, Interruption
from ._namespace import require_own_run
from ._values import Json

#: Makes one try of a call.
CallOnce = Callable[[str, Json], Json]

_MAX_BATCH_RUNS = 1_000
# Above this number of waits, two calls are at least _PACED_SECONDS apart.
_MAX_UNPACED_WAITS = 64
_PACED_SECONDS = 0.1
_SHORT_POLL_SECONDS = 0.02
# Polls stay short for this time after a wait has begun during a call.
_BUSY_SECONDS = 0.1
_REFUSAL_PAUSE_SECONDS = 0.5
_REFUSAL_STATUSES = {"INSTANCE_NOT_FOUND": 404, "DUPLICATE_IGNORED": 409}


class RunWait:
    """One wait. `name` names its run as GetInstance takes it. `is_stored` means that it may be on its way."""

    def __init__(self, name: Json, timeout: float | None, is_stored: bool) -> None:
        self.name = name
        self.timeout = timeout
        self.is_stored = is_stored
        self.future: Future[Json] = Future()
        self.until = math.inf if timeout is None else time.monotonic() + timeout
        #: A wait times out only after one call, so that a timeout of 0 finds a run that has ended.
        self.was_polled = False
        self.paused_until = 0.0
        self.looked_up_at = 0.0

    def on_instance(self, instance: Json) -> None:
        # A request id may lead to an earlier run.
        self.name["instance_id"] = instance["instance_id"]
        if instance["state"] == "INSTANCE_STATE_SUCCEEDED":
            with contextlib.suppress(InvalidStateError):
                self.future.set_result({"message": "", **instance})
        elif "ended_at" in instance:
            self.fail(JobFailed(instance))

    def on_error(self, error: LtsError) -> None:
        # A job in the FailStore of a gateway, or in lts_submit, cannot be found before it is sent on.
        if error.is_transient or self.is_stored and error.reason == "INSTANCE_NOT_FOUND":
            self.paused_until = time.monotonic() + _REFUSAL_PAUSE_SECONDS
        else:
            self.fail(LtsError(error.reason, error.message, error.status))

    def fail(self, error: Exception) -> None:
        # The caller may have cancelled the wait.
        with contextlib.suppress(InvalidStateError):
            self.future.set_exception(error)


class Waits:
    """The thread lives only while there are waits."""

    def __init__(self, longest_poll: float, namespace: str) -> None:
        self._longest_poll = longest_poll
        self._namespace = namespace
        self._scope: Json = {"node_groups": [f"{namespace}:*"]} if namespace else {}
        self._changed = threading.Condition()
        # New waits come first, then those whose last call is the oldest.
        self._waits: OrderedDict[RunWait, None] = OrderedDict()
        self._has_thread = False
        self._has_new_wait = False
        self._long_poll: Interruption | None = None
        self._batch_size = _MAX_BATCH_RUNS
        self._called_at = 0.0
        self._active_at = 0.0
        self._busy_until = 0.0

    def add(self, wait: RunWait, call: CallOnce) -> None:
        """Begins a wait. A cancel of its future ends it."""
        wait.future.add_done_callback(lambda _: self._remove(wait))
        with self._changed:
            self._waits[wait] = None
            self._waits.move_to_end(wait, last=False)
            self._has_new_wait = True
            self._active_at = time.monotonic()
            self._wake()
            if self._has_thread:
                return
            # If the system refuses a thread, the caller serves the waits.
            with contextlib.suppress(RuntimeError):
                threading.Thread(target=self._serve, args=(call,), name="lts-waits", daemon=True).start()
                self._has_thread = True
                return
            self._has_thread = True
        self._serve(call)

    def _remove(self, wait: RunWait) -> None:
        with self._changed:
            self._waits.pop(wait, None)
            self._active_at = time.monotonic()
            if not self._waits:
                self._wake()

    def _wake(self) -> None:
        self._changed.notify()
        if self._long_poll:
            self._long_poll.interrupt()

    def _serve(self, call: CallOnce) -> None:
        while True:
            self._pace()
            with self._changed:
                if not self._waits:
                    self._has_thread = False
                    return
                self._has_new_wait = False
                batch, seconds = self._plan()
                if not batch:
                    self._changed.wait(seconds)
                is_long = seconds > _SHORT_POLL_SECONDS
                interruption = Interruption()
                self._long_poll = interruption if is_long else None
            if batch:
                self._ask(call, batch, seconds, interruption)
            self._expire()
            self._await_next_wait(batch)

    def _pace(self) -> None:
        if len(self._waits) > _MAX_UNPACED_WAITS:
            time.sleep(max(0.0, self._called_at + _PACED_SECONDS - time.monotonic()))
        self._called_at = time.monotonic()

    def _plan(self) -> tuple[list[RunWait], float]:
        """Returns the waits of the next call, and the time for which it may stay open."""
        now = time.monotonic()
        due = [each for each in self._waits if each.paused_until <= now]
        batch = due[:self._batch_size]
        seconds = self._longest_poll
        if now < self._busy_until:
            seconds = _SHORT_POLL_SECONDS
        elif len(batch) < len(due):
            # The others await their turn. It comes sooner while waits begin and end.
            seconds = max(_SHORT_POLL_SECONDS / 4, min((now - self._active_at) / 4, 1.0))
        resume_times = [each.paused_until for each in self._waits if each.paused_until > now]
        end_at = min([now + min(seconds, self._longest_poll), *resume_times, *(each.until for each in self._waits)])
        return batch, max(0.0, end_at - now)

    def _ask(self, call: CallOnce, batch: list[RunWait], seconds: float, interruption: Interruption) -> None:
        try:
            with interruption:
                self._poll_runs(call, batch, seconds)
        except CallInterrupted:
            return
        except LtsError as error:
            # A token for a part of the namespace may not name all of it.
            if error.reason == "NOT_PERMITTED" and self._scope:
                self._scope = {}
                return
            if error.status == 413 and len(batch) > 1:
                self._batch_size = len(batch) // 2
                return
            self._on_failed_call(batch, error)
        except Exception as error:
            for wait in batch:
                wait.fail(error)
        with self._changed:
            for wait in batch:
                wait.was_polled = True
                if wait in self._waits:
                    self._waits.move_to_end(wait)

    def _on_failed_call(self, batch: list[RunWait], error: LtsError) -> None:
        for wait in batch:
            wait.on_error(error)
        # The next batch would meet the same outage.
        if error.is_transient:
            time.sleep(_PACED_SECONDS)

    def _poll_runs(self, call: CallOnce, batch: list[RunWait], seconds: float) -> None:
        waits_by_id: dict[str, list[RunWait]] = {}
        for wait in batch:
            waits_by_id.setdefault(wait.name["instance_id"], []).append(wait)
        request = {"runs": [{"instance_id": each} for each in waits_by_id], "wait": math.ceil(seconds * 1000)}
        reply = call("AdminService/PollRuns", {**request, **self._scope})
        self._long_poll = None
        for instance in reply.get("instances", ()):
            for wait in waits_by_id.get(instance["instance_id"], ()):
                try:
                    require_own_run(self._namespace, instance)
                except LtsError as hidden:
                    wait.fail(hidden)
                else:
                    wait.on_instance(instance)
        provisional: list[RunWait] = []
        for refusal in reply.get("refusals", ()):
            error = LtsError(refusal["reason"], refusal["message"], _REFUSAL_STATUSES.get(refusal["reason"], 400))
            for wait in waits_by_id.get(refusal.get("instance_id", ""), ()):
                if wait.name.get("request_id"):
                    wait.paused_until = time.monotonic() + _REFUSAL_PAUSE_SECONDS
                    provisional.append(wait)
                else:
                    wait.on_error(error)
        # Only GetInstance finds a run by its request id.
        if provisional:
            self._pace()
            self._get_instance(call, min(provisional, key=lambda each: each.looked_up_at))

    def _get_instance(self, call: CallOnce, wait: RunWait) -> None:
        wait.looked_up_at = time.monotonic()
        request = {**wait.name, "without_payload": True, "wait": 1}
        try:
            instance = call("AdminService/GetInstance", request)["instance"]
        except LtsError as error:
            self._on_failed_call([wait], error)
        else:
            wait.on_instance(instance)

    def _expire(self) -> None:
        now = time.monotonic()
        with self._changed:
            self._long_poll = None
            expired = [each for each in self._waits if each.was_polled and each.until <= now]
        for wait in expired:
            run_id = wait.name["instance_id"]
            state = "it continues, unless its job never reaches the scheduler" if wait.is_stored else "it continues"
            wait.fail(TimeoutError(f"run {run_id} has not ended within {wait.timeout} s; {state}"))

    def _await_next_wait(self, batch: list[RunWait]) -> None:
        """A caller that has got its result often waits again at once. It then needs no interruption."""
        with self._changed:
            if self._has_new_wait and batch:
                self._busy_until = time.monotonic() + _BUSY_SECONDS
            elif any(each.future.done() for each in batch):
                self._changed.wait(_SHORT_POLL_SECONDS)
