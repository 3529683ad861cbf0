"""Steps and waits for plain functions, and what the async forms share with them."""

import asyncio
import inspect
import time
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from functools import partial
from typing import Any

from .._awaiting import is_on_event_loop
from .._durations import Duration
from .._errors import StepFailed, Stopped
from .._link import Link
from .._step_try import StepTry, current_try
from .._values import Json
from .items import (
    UNSTORABLE_CODE, Received, StepPolicy, error_report, final_error_report, policy_of, received_of, result_report,
    wait_report,
)
from .journal import MAY_RUN, Journal, current_step
from .stored import read_step
from .unstorable import Unstorable


class Steps:
    """The durable calls of one attempt."""

    def __init__(self, journal: Journal, link: Link, defaults: Mapping[str, Any]) -> None:
        self.journal, self.link, self._defaults = journal, link, defaults

    def step(self, name: str, work: Callable[[str], object], returns: Any, options: Mapping[str, Any]) -> Any:
        self.refuse_on_event_loop(name)
        policy = self.policy_of(name, options)
        if policy.timeout:
            self.journal.refuse(f"step {name} has a timeout, but a plain function cannot be cancelled; use astep")
        with self.journal.calling():
            answer = self.begin(name)
            if answer["state"] == MAY_RUN:
                with self.journal.running(name):
                    began_at = time.monotonic()
                    answer = self.record(name, self._try(name, work, answer["key"], policy, returns), began_at)
            return self.result_of(name, answer, returns)

    def wait(
        self, name: str, kind: str, names: str | Sequence[str], until: Duration | datetime | None
    ) -> Received | None:
        self.refuse_on_event_loop(name)
        with self.journal.calling():
            stored = self.journal.reach(name, is_wait=True)
            answer = stored or self._ask(name, self.wait_report(name, kind, names, until))
        return received_of(succeeded(name, answer))

    def begin(self, name: str) -> Json:
        return self.journal.reach(name) or self._ask(name, {"begin": True})

    def wait_report(self, name: str, kind: str, names: str | Sequence[str], until: Duration | datetime | None) -> Json:
        try:
            return wait_report(kind, names, until)
        except (TypeError, ValueError) as error:
            # A wait that has begun keeps its stored time.
            if name in self.journal.pending and isinstance(until, datetime):
                return wait_report(kind, names, 0)
            self.link.log(f"step {name}: {error}", "WARN")
            return final_error_report(str(error), "INVALID_ARGUMENT")

    def result_report(self, value: object, returns: Any, policy: StepPolicy) -> Json:
        report = result_report(value, returns)
        return {**report, "undoes": True} if policy.undoes else report

    def record(self, name: str, report: Json, began_at: float) -> Json:
        """Returns the answer to the end of a try, with its result."""
        try:
            self.link.flush_feed()
        except Exception as error:
            self.journal.fail(error)
        failure = report.get("error")
        if failure and failure.get("outcome") != "SLEEPS":
            self.link.log(f"step {name}: {failure['error']['message']}", "WARN")
        answer = self.journal.record({"name": name, "duration": round((time.monotonic() - began_at) * 1000), **report})
        return {"result": report.get("result", {}).get("json", ""), **answer}

    def result_of(self, name: str, answer: Json, returns: Any) -> Any:
        if (failure := answer.get("error", {})).get("code") == UNSTORABLE_CODE:
            self.journal.refuse(f"step {name}: {failure['message']}")
        text = succeeded(name, answer).get("result", "")
        try:
            return read_step(text, returns, partial(Unstorable, self.journal, name))
        except Exception as error:
            # The work is done, so no error handling of the job may undo it.
            self.journal.fail(TypeError(f"the stored result of step {name} does not fit its type: {error}"))

    def policy_of(self, name: str, options: Mapping[str, Any]) -> StepPolicy:
        try:
            return policy_of({**self._defaults, **options})
        except (TypeError, ValueError) as error:
            self.journal.refuse(f"step {name}: {error}")

    def require_committed(self, name: str) -> None:
        """Call it in the context of a step whose work has returned."""
        self.journal.refuse_open_writes(f"step {name} has returned inside a transaction of SQLAlchemy")

    def refuse_on_event_loop(self, name: str) -> None:
        if is_on_event_loop():
            advice = "await astep, asleep, await_for, areceive or arun_parts"
            self.journal.refuse(f"{name} would block the event loop; {advice}")

    def _ask(self, name: str, report: Json) -> Json:
        self.journal.wait_for_branches(name)
        return self.journal.ask(name, report)

    def _try(self, name: str, work: Callable[[str], object], key: str, policy: StepPolicy, returns: Any) -> Json:
        step = StepTry()
        self.link.start_feed_over(name)
        try:
            with current_step.set((self.journal, name)), current_try.set(step):
                value = work(key)
                self.require_committed(name)
        except (Exception, asyncio.CancelledError) as error:
            return error_report(error, policy)
        if step.may_be_cut_short:
            raise Stopped()
        if inspect.iscoroutine(value):
            value.close()
            self.journal.refuse(f"step {name} has returned a coroutine; in an async job, await astep")
        return self.result_report(value, returns, policy)


def succeeded(name: str, answer: Json) -> Json:
    """Returns the answer, or raises StepFailed with its error."""
    if answer["state"] == "DURABLE_STEP_STATE_FAILED":
        error = answer.get("error", {})
        raise StepFailed(name, *(error.get(field, "") for field in ("message", "code", "type", "stack")))
    return answer
