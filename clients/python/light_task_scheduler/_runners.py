"""Calls the application's runners and hooks, and turns what they do into outcomes."""

import asyncio
import contextlib
import traceback
from collections import ChainMap
from collections.abc import Callable
from contextvars import copy_context
from itertools import chain
from typing import Any

from ._app.context import JobContext
from ._awaiting import resolve
from ._connections import drop_broken_django_connections
from ._errors import (
    DoNotRetry, RetryLater, Sleep, Stopped, UnknownMembers, UnreadablePayload, deciding_error, members_of,
)
from ._hooks import Hooks
from ._link import Emit, Link, current_link, interruption
from ._logs import logger
from ._own_tasks import package_of
from ._results import result_text, sendable_end
from ._task import Task
from ._tracing import end_span, flush_spans, job_scope, start_span
from ._unawaited import watch_dropped_coroutines
from ._values import Json, sendable


class Runners:
    """The code that a worker runs in its slots."""

    def __init__(self, hooks: Hooks, stop_wait: float | None) -> None:
        self._stop_wait = stop_wait
        self.by_type: ChainMap[str, Callable[[Task], object]] = ChainMap()
        self.loop: asyncio.AbstractEventLoop | None = None
        self.durable_types: set[str] = set()
        #: The declarations of the typed jobs, by type.
        self.type_rules: dict[str, Json] = {}
        #: The owners of hooks. Those of the first surround the others.
        self.hooks = [hooks]

    def start(self) -> None:
        for hook in chain.from_iterable(each._start_hooks for each in self.hooks):
            resolve(hook(), Link(self.loop))
        watch_dropped_coroutines()

    def stop(self) -> None:
        for hook in reversed([hook for each in self.hooks for hook in each._stop_hooks]):
            try:
                resolve(hook(), Link(self.loop))
            except Exception:
                logger.exception("a stop hook has failed")
        flush_spans()

    def perform(self, task: Task, emit: Emit) -> None:
        """Runs one attempt in a context of its own, and emits its end."""
        task._link.emit, task._link.loop, task._link.stop_wait = emit, self.loop, self._stop_wait
        try:
            end = copy_context().run(self._traced_end_of, task)
        except BaseException:
            end = {"outcome": "EXCEPTION", "message": "the error cannot be printed"}
        try:
            task._feed.close()
        except Exception as error:
            if end["outcome"] in ("SUCCESS", "SLEEPS"):
                loss, stop = f"emitted values are lost: {error}", task._link.stop_reason
                end = interruption(stop, loss) if stop else {"outcome": "EXCEPTION", "message": loss}
        # Threads that the runner has left behind must not write to the next run.
        task._link.emit = None
        if end["outcome"] in ("FAILED", "EXCEPTION", "LATER"):
            end.setdefault("end_cause", task._link.end_cause)
        if task._link.last_part:
            end["last_part"] = task._link.last_part
        end = sendable_end(end)
        end_span(task, end)
        emit("end", end)

    def _traced_end_of(self, task: Task) -> Json:
        start_span(task)
        with job_scope(task):
            return self._end_of(task)

    def _end_of(self, task: Task) -> Json:
        try:
            task._writer.require_readable()
            ending = task._parts.kept_ending() or self._success_or_sleep(task)
            if task._link.ending is None:
                return task._parts.finish(ending)
            if task._link.ending["outcome"] == "SLEEPS":
                task._parts.wait_for_earlier()
            return task._link.ending
        except BaseException as raised:
            try:
                self._report_error(task, raised)
                return self._failure(task, deciding_error(raised))
            finally:
                _drop_tracebacks(raised)

    def _report_error(self, task: Task, raised: BaseException | None) -> None:
        """Calls the error hooks, at most once for an attempt, and only if the exception is a failure."""
        if raised is None or task._has_reported_error or not _is_failure(deciding_error(raised), task._link):
            return
        task._has_reported_error = True
        for hook in chain.from_iterable(each._error_hooks for each in self.hooks):
            try:
                resolve(hook(JobContext(task), raised), Link(self.loop))
            except Exception:
                logger.exception("an error hook has failed")

    def _failure(self, task: Task, error: BaseException) -> Json:
        """Call it while the exception is being handled."""
        if isinstance(error, UnreadablePayload):
            logger.error("run %s cannot begin here: %s", task.instance_id, sendable(str(error)))
            if isinstance(error, UnknownMembers):
                paths = "\n".join(error.paths)
                return {"outcome": "FAILED", "message": paths, "end_cause": "END_CAUSE_UNKNOWN_MEMBERS"}
            return {"outcome": "FAILED", "message": str(error), "end_cause": "END_CAUSE_UNREADABLE_PAYLOAD"}
        if isinstance(error, DoNotRetry):
            logger.error("run %s has failed: %s", task.instance_id, sendable(str(error)))
            return {"outcome": "FAILED", "message": str(error)}
        if isinstance(error, RetryLater):
            return {"outcome": "LATER", "message": str(error), "delay": error.delay_ms}
        if task._link.saw_stop:
            return interruption(task._link.stop_reason, str(error) if isinstance(error, Stopped) else "")
        logger.exception("attempt %d of run %s has raised an exception", task.attempt, task.instance_id)
        # Lists show the first line of a message.
        return {"outcome": "EXCEPTION", "message": f"{type(error).__name__}: {error}\n{traceback.format_exc()}"}

    def _success_or_sleep(self, task: Task) -> Json:
        try:
            message = self._call(task)
            task._transactions.raise_store_error()
            return {"outcome": "SUCCESS", "message": message}
        except BaseException as raised:
            task._transactions.check_sleep(raised)
            error = deciding_error(raised)
            if not isinstance(error, Sleep):
                raise
            _drop_tracebacks(raised)
            return {"outcome": "SLEEPS", "message": str(error), "delay": error.delay_ms}

    def _call(self, task: Task) -> str:
        """Calls the runner within its hooks. They see each failure, but cannot turn one into a success."""
        drop_broken_django_connections()
        task._transactions.begin()
        with contextlib.ExitStack() as hooks:
            hooks.callback(current_link.reset, current_link.set(task._link))
            for hook in chain.from_iterable(each._around_hooks for each in self.hooks):
                hooks.enter_context(_Unsuppressed(hook(JobContext(task))))
            # Reported here, an error has the scopes that the hooks have opened.
            hooks.push(lambda kind, raised, stack: self._report_error(task, raised))
            runner = self.by_type[task.type]
            task._link.runner_package = package_of(runner)
            try:
                task._link.is_in_runner = True
                result = resolve(runner(task), task._link)
            finally:
                task._link.is_in_runner = False
            if task._link.ending:
                return ""
            task._link.require_done()
            task._link.require_awaited()
            text = result_text(result)
        return text


def _is_failure(error: BaseException, link: Link) -> bool:
    if isinstance(error, (RetryLater, UnknownMembers)):
        return False
    return isinstance(error, DoNotRetry) or not link.saw_stop or link.stop_reason == "TIMEOUT"


class _Unsuppressed:
    """A context manager that passes on each exception, even if the wrapped one swallows it."""

    def __init__(self, wrapped: contextlib.AbstractContextManager[object]) -> None:
        self._wrapped = wrapped

    def __enter__(self) -> None:
        self._wrapped.__enter__()

    def __exit__(self, *failure: Any) -> None:
        self._wrapped.__exit__(*failure)


def _drop_tracebacks(raised: BaseException) -> None:
    """Frees the runner's locals, such as an open transaction. A frame and its exception often refer to each other."""
    pending: list[object] = [raised]
    seen: set[int] = set()
    while pending:
        error = pending.pop()
        if isinstance(error, BaseException) and id(error) not in seen:
            seen.add(id(error))
            BaseException.with_traceback(error, None)
            pending += [error.__cause__, error.__context__, *members_of(error)]
