"""The running attempt, as a typed job sees it, and its trace."""

from __future__ import annotations

import contextlib
import functools
import importlib
import json
import sys
from collections.abc import Iterable, Iterator, Mapping
from contextvars import ContextVar
from typing import Any

from .._batches import whole_results
from .._parts import EndedParts
from .._task import Task
from .._threads import off_loop
from .._values import Json

_TRACE_FIELDS = {"traceparent": "trace_parent", "tracestate": "trace_state"}


class JobContext:
    """Has the members of Task, except those by which unfinished work could look like a success."""

    def __init__(self, task: Task) -> None:
        self._task = task
        self.job, self.instance_id, self.attempt = task.job, task.instance_id, task.attempt
        self.fencing_token, self.scheduled_time, self.period = task.fencing_token, task.scheduled_time, task.period
        self.shard, self.inputs, self.signals = task.shard, task.inputs, task.signals
        self.log, self.progress, self.sleep = task.log, task.progress, task.sleep
        self.save, self.run_parts = task.save, task.run_parts
        self.save_now = task.save_now
        self.retries_used, self.retries_left = task.retries_used, task.retries_left
        self.task_id: str = task.job.get("task_id", "")

    @property
    def checkpoint(self) -> Any:
        """A copy of the last saved value in plain dicts and lists, or None."""
        return json.loads(json.dumps(self._task.checkpoint))

    async def asave(self, value: object) -> None:
        """Like `save`, without blocking the event loop."""
        await off_loop(lambda: self.save(value))

    async def arun_parts(self, name: str, parts: Iterable[Mapping[str, Any]], *, max_parallel: int = 0) -> EndedParts:
        """Like `run_parts`, without blocking the event loop. It has read the results when it returns."""
        ended = await off_loop(lambda: self.run_parts(name, parts, max_parallel=max_parallel))
        results = await off_loop(lambda: ended.results(allow_truncated=True))
        return EndedParts(ended.failed, functools.partial(whole_results, results))

    def check_stop(self) -> None:
        """Raises Stopped after a cancel, the time limit, a lost lease or the grace time of a shutdown."""
        self.sleep(0)


_current_task: ContextVar[Task | None] = ContextVar("current_task", default=None)


def current_job() -> JobContext:
    """Returns the attempt in which the caller runs."""
    if task := _current_task.get():
        return JobContext(task)
    raise RuntimeError("no job runs here; pass the context to your own threads, and use app.testing() in tests")


@contextlib.contextmanager
def job_scope(task: Task) -> Iterator[None]:
    """Makes an attempt the current one, and its trace that of the application's OpenTelemetry."""
    with contextlib.ExitStack() as opened:
        opened.callback(_current_task.reset, _current_task.set(task))
        if propagator := _propagator():
            is_new_trace = "lts=link" in task.job.get("trace_state", "").split(",")
            context = sys.modules["opentelemetry.context"]
            opened.callback(context.detach, context.attach(propagator.extract({} if is_new_trace else _headers(task))))
        yield


def trace_fields() -> Json:
    """Returns the trace for a new job: that of the active span, or without OpenTelemetry that of the current job."""
    headers: Json = {}
    if propagator := _propagator():
        propagator.inject(headers)
    elif task := _current_task.get():
        headers = _headers(task)
    return {_TRACE_FIELDS[name]: value for name, value in headers.items()}


def _headers(task: Task) -> Json:
    return {name: task.job[field] for name, field in _TRACE_FIELDS.items() if field in task.job}


def _propagator() -> Any:
    if "opentelemetry.trace" in sys.modules:
        return importlib.import_module("opentelemetry.trace.propagation.tracecontext").TraceContextTextMapPropagator()
