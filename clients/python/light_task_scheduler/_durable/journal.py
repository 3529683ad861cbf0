"""The journal of one attempt: its two calls, the stored steps, and the halt after which no step is called."""

import contextlib
import hashlib
import threading
import uuid
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextvars import ContextVar
from functools import cached_property
from typing import NoReturn

from .._client import Client
from .._connections import django_connections
from .._ended_parts import Failures
from .._errors import (
    DoNotRetry, LtsError, Sleep, StepFailed, Stopped, Suspended, deciding_error, members_of, open_commit,
)
from .._http import CALL_TIMEOUT
from .._link import Link
from .._texts import name_refusal
from .._values import Json
from .items import final_error_report, has_run

MAY_RUN = "DURABLE_STEP_STATE_MAY_RUN"
_PENDING = "DURABLE_STEP_STATE_PENDING"
# Time for which a new step waits for other branches to reach the next required step, before it fails the run.
_BRANCH_WAIT_SECONDS = 5.0
# A name that is cut to this length is still too long, and fits into a call.
_MAX_SENT_NAME_LENGTH = 3_000

#: The journal and the name of the step whose function is running.
current_step: ContextVar[tuple[Journal, str] | None] = ContextVar("current_step", default=None)


class Journal:
    """Any thread may call it."""

    def __init__(self, client: Client, link: Link, attempt: Json) -> None:
        self._client, self._link, self._attempt = client, link, attempt
        self._changed = threading.Condition()
        self._call_lock = threading.Lock()
        self._key = ""
        self._begin_first = False
        # The stored steps that the code has not reached, and the names of those that it must reach.
        self._stored: dict[str, Json] = {}
        self._unreached: dict[str, None] = {}
        # For each step that the code has called, the number of the steps that it had called before.
        self._positions: dict[str, int] = {}
        # For each cancelled step that is not yet recorded, the position of the first step that follows the cancel.
        self._cancelled: dict[str, int] = {}
        self._open_calls = 0
        self._running: set[str] = set()
        self._batch_calls: dict[str, int] = {}
        self.failures = Failures()
        #: Names of the steps and waits that an earlier attempt has begun and not ended.
        self.pending: set[str] = set()
        # The fields of EndTask, or the exception that ends the attempt.
        self._halt: Json | BaseException | None = None
        self.has_code_ended = False
        #: Is done once the attempt has halted and each call of a step or wait has ended.
        self.drained: Future[None] = Future()
        self.drained.set_running_or_notify_cancel()

    @cached_property
    def sender(self) -> ThreadPoolExecutor:
        """The thread that makes the calls of async code."""
        return ThreadPoolExecutor(1, "lts-steps")

    def open(self) -> None:
        """Reads the stored steps. Raises if the job's code must not begin."""
        self._refuse_transaction("a durable job")
        page: Json = {}
        while not page or page.get("next_page_token"):
            page = self._call("OpenJournal", {"page_token": page.get("next_page_token", "")})
            self._raise_if_halted()
            self._key = page["journal_key"]
            self._stored.update((step["name"], step) for step in page.get("steps", ()))
        self._unreached = {name: None for name, step in self._stored.items() if step.get("required")}
        self.pending = {name for name, step in self._stored.items() if step["state"] == _PENDING}
        # The first attempt of a retry has a log of its own.
        self._link.is_replaying = bool(self._stored) and self._attempt["attempt"] > 1

    def reach(self, name: str, *, is_wait: bool = False) -> Json | None:
        """Returns the stored end of a step, or MAY_RUN with its key. None means that the caller must `ask`."""
        self.refuse_inside_step(name)
        self._refuse_transaction(name)
        if not isinstance(name, str):
            self.refuse(f"the name of a step is {name!r:.80}; give a text")
        with self._changed:
            self._raise_if_halted()
            stored = self._stored.pop(name, None)
            is_valid = stored is not None or not name_refusal("", name)
            if is_valid and name in self._positions:
                self.refuse(f"two steps are named {name}; in a loop, add the item to the name")
            self._positions.setdefault(name, len(self._positions))
            if is_valid and (stored is None or not self._stored):
                self._link.is_replaying = False
            if name in self._unreached:
                del self._unreached[name]
                self._changed.notify_all()
            if stored and stored["state"] != _PENDING:
                return stored
            if stored or is_wait or not is_valid or self._begin_first or self._unreached or self._cancelled:
                return None
        return {"state": MAY_RUN, "key": self._key_of(name)}

    def awaits_branches(self, name: str) -> bool:
        """Whether other branches may still reach the required steps. A step with an invalid name need not wait."""
        return bool(self._unreached) and not self._is_over and not name_refusal("", name)

    def wait_for_branches(self, name: str) -> None:
        with self._changed:
            while self.awaits_branches(name) and self._changed.wait(_BRANCH_WAIT_SECONDS):
                pass

    def ask(self, name: str, kind: Json) -> Json:
        """Sends the `begin` or the `wait` of a step, and returns the answer. Call `wait_for_branches` before."""
        self._record_cancelled_before(name)
        is_valid = not name_refusal("", name)
        with self._changed:
            unreached = next(iter(self._unreached), "")
        # The gateway would refuse the whole call for half of a character. A control character keeps the name invalid.
        sent = name.encode(errors="backslashreplace").decode()
        sent = name if is_valid or sent == name else f"{sent}\0"
        answer = self.record({"name": sent[:_MAX_SENT_NAME_LENGTH], "unreached": unreached, **kind})
        with self._changed:
            # An invalid name is stored under another one.
            if self._stored.pop(answer["name"], None) and not self._stored:
                self._link.is_replaying = False
        return answer

    def record(self, item: Json) -> Json:
        """Sends one report, and returns its answer. After a halt, the only answer is MAY_RUN."""
        answer = self._send(item)
        if self._halt is not None and answer.get("state") != MAY_RUN:
            self._raise_if_halted()
        return answer

    def note_cancel(self, name: str) -> None:
        """Remembers that the caller has cancelled a step. What follows may undo it, so a replay must not run it."""
        with self._changed:
            if not name_refusal("", name):
                self._cancelled[name] = len(self._positions)

    @contextlib.contextmanager
    def calling(self) -> Iterator[None]:
        """Surrounds the whole call of a step or wait. The attempt does not end meanwhile."""
        with self._changed:
            self._open_calls += 1
        try:
            yield
        finally:
            with self._changed:
                self._open_calls -= 1
                self._note_if_drained()

    @contextlib.contextmanager
    def running(self, name: str) -> Iterator[None]:
        """Surrounds the work of a step and its report."""
        with self._changed:
            self._raise_if_cut_off()
            self._running.add(name)
        try:
            yield
        except BaseException as error:
            # A stop has cut the work short, so the attempt must not end with the sleep of another branch.
            if self._link.stop_reason and not isinstance(error, Suspended):
                self._halt_with(Stopped())
            raise
        finally:
            with self._changed:
                self._running.remove(name)

    def count_batch(self, name: str) -> int:
        """Returns the number of the calls of `run_parts` with this name, including the present one."""
        with self._changed:
            self._batch_calls[name] = self._batch_calls.get(name, 0) + 1
            return self._batch_calls[name]

    @property
    def enclosing_step(self) -> str:
        """The name of the step in which the caller runs, or the empty text."""
        journal, name = current_step.get() or (None, "")
        # A shared queue may run code in the context of a step that has ended, or of another run.
        return name if journal is self and name in self._running else ""

    def refuse_inside_step(self, name: str) -> None:
        if around := self.enclosing_step:
            self.refuse(f"{name} is called inside step {around}; call steps, waits and run_parts outside of steps")

    def refuse(self, message: str) -> NoReturn:
        """Fails the run for a mistake in its code, which `except Exception` cannot catch."""
        self.fail(DoNotRetry(message))

    def fail(self, error: Exception) -> NoReturn:
        """Ends the attempt as if the job had raised the error, without running its error handling."""
        is_over = isinstance(error, LtsError) and error.reason in ("ATTEMPT_OVER", "ATTEMPT_FOREIGN")
        self._halt_with({"outcome": "INTERRUPTED", "message": str(error)} if is_over else error)
        raise Suspended(str(error))

    def close(self, raised: BaseException | None) -> None:
        """Awaits the running steps once the job's code has ended. Raises its error, or sets the ending of the link."""
        self._link.is_replaying = False
        with self._changed:
            if raised is None and self._halt is None and self._running:
                self._halt = DoNotRetry(f"the job returned before the end of step {min(self._running)}; await it")
            self.has_code_ended = True
            self._changed.notify_all()
            self._note_if_drained()
        self.drained.result()
        if "sender" in vars(self):
            self.sender.shutdown()
        if self._halt is None:
            self._report_end(raised)
        if isinstance(self._halt, dict):
            self._link.ending = self._halt
        elif error := self._halt or raised:
            raise error

    def _report_end(self, raised: BaseException | None) -> None:
        if raised is None and (self._unreached or self.failures):
            item: Json = {"end": {}, "unreached": next(iter(self._unreached), "")}
        elif raised is None or self._link.saw_stop or isinstance(deciding_error(raised), Sleep):
            return
        else:
            step = _failed_step_in(raised)
            item = {"end": {"failed": True}, "name": "" if name_refusal("", step) else step}
        with contextlib.suppress(Suspended, Stopped):
            self._call("RecordSteps", self._request_of(item))

    def _record_cancelled_before(self, name: str) -> None:
        with self._changed:
            names = [each for each, position in self._cancelled.items() if position <= self._positions[name]]
        for each in names:
            answer = self._send({"name": each, **final_error_report("its caller has cancelled it", "STEP_CANCELLED")})
            # The cancel has crossed the report of a failed try. The step gets another, so nothing may undo it.
            if answer.get("state") == _PENDING:
                self._raise_if_halted()
            with self._changed:
                self._cancelled.pop(each, None)

    def _send(self, item: Json) -> Json:
        """The report of work that is done is sent after any halt."""
        with self._call_lock:
            if not has_run(item):
                self._raise_if_cut_off()
            steps: list[Json] = self._call("RecordSteps", self._request_of(item)).get("steps") or [{}]
        return steps[0]

    def _request_of(self, item: Json) -> Json:
        batches = self.failures.take_read()
        return {"items": [{**item, "read_batches": batches} if batches else item]}

    @property
    def _is_over(self) -> bool:
        return self._halt is not None or self.has_code_ended

    def _raise_if_cut_off(self) -> None:
        """Checks a call that was made before any halt. A sleep lets it go on to its end, and other halts do not."""
        with self._changed:
            if self._link.stop_reason:
                self._halt_with(Stopped())
            if self._halt is None or not _wake_time(self._halt):
                self._raise_if_halted()

    def _raise_if_halted(self) -> None:
        if self._halt is None and self._link.stop_reason:
            self._halt_with(Stopped())
        if isinstance(self._halt, Stopped):
            raise Stopped()
        if self._is_over:
            raise Suspended("the attempt ends here; let this exception pass")

    def _halt_with(self, halt: Json | BaseException) -> None:
        with self._changed:
            if self._halt is None or _wake_time(halt) < _wake_time(self._halt):
                self._halt = halt
                self._link.saw_stop |= isinstance(halt, Stopped)
            self._changed.notify_all()
            self._note_if_drained()

    def _note_if_drained(self) -> None:
        if self._is_over and not self._open_calls and not self.drained.done():
            self.drained.set_result(None)

    def _refuse_transaction(self, name: str) -> None:
        if any(each.in_atomic_block for each in django_connections()):
            self.refuse(
                f"{name} is called inside atomic(), whose rollback would undo the work of steps that count as done; "
                "open the transaction inside a step"
            )
        self.refuse_open_writes(f"{name} is called inside a transaction of SQLAlchemy")

    def refuse_open_writes(self, what: str) -> None:
        if open_commit.get()():
            self.refuse(
                f"{what}, whose rollback would undo work that counts as done; "
                "begin and commit each transaction inside one step"
            )

    def _key_of(self, name: str) -> str:
        key = bytearray(uuid.UUID(self._key).bytes[:6] + hashlib.sha256(f"{self._key}/{name}".encode()).digest()[6:16])
        key[6], key[8] = key[6] & 0x0F | 0x70, key[8] & 0x3F | 0x80
        return str(uuid.UUID(bytes=bytes(key)))

    def _call(self, method: str, request: Json) -> Json:
        """Repeats a call for as long as the attempt may run. Any other failure halts the attempt."""
        while True:
            try:
                reply = self._client.call(f"TaskService/{method}", {**self._attempt, **request}, retry_for=CALL_TIMEOUT)
                break
            except LtsError as error:
                if not error.is_transient or error.status == 413:
                    self.fail(error)
            except Exception as error:
                self.fail(error)
            try:
                self._link.sleep(0.1)
            except Stopped:
                self._halt_with(Stopped())
                raise
        self._begin_first = bool(reply.get("begin_first"))
        if ending := reply.get("ending"):
            self._obey({"message": "", **ending, "outcome": ending["outcome"].removeprefix("ATTEMPT_OUTCOME_")})
        return reply

    def _obey(self, ending: Json) -> None:
        if ending["outcome"] == "FAILED":
            # Hooks and the worker's log learn of it as of any other failure.
            self._link.end_cause = ending.get("end_cause", self._link.end_cause)
            self._halt_with(DoNotRetry(ending["message"]))
        else:
            self._halt_with(ending)


def _wake_time(halt: Json | BaseException) -> int:
    """Orders the halts of an attempt. Any other goes before a sleep."""
    return int(halt["retry_at"]) if isinstance(halt, dict) and halt["outcome"] == "SLEEPS" else 0


def _failed_step_in(raised: BaseException) -> str:
    """Returns the name of the step whose error is this exception, or has led to it."""
    errors = [raised]
    for error in errors:
        if isinstance(error, StepFailed):
            return error.step
        related = (*members_of(error), error.__cause__, error.__context__)
        errors += [each for each in related if each is not None and all(each is not seen for seen in errors)]
    return ""
