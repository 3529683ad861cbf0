"""The running attempt, as a typed job sees it, and its trace."""

import contextlib
import functools
import importlib
import json
import sys
from collections.abc import Awaitable, Callable, Iterable, Iterator, Mapping, Sequence
from contextvars import ContextVar
from datetime import datetime
from typing import Any, Unpack, overload

from .._batches import whole_results
from .._durable.async_steps import run_step, run_wait, suspending_last
from .._durable.batches import run_durable_batch
from .._durable.items import Received, StepOptions
from .._durable.steps import Steps
from .._durations import Duration
from .._ended_parts import EndedParts
from .._one_part import Part, batch_name, only_result
from .._task import Task
from .._threads import off_loop
from .._values import Json

_Names = str | Sequence[str]
_Deadline = Duration | datetime | None
_TRACE_FIELDS = {"traceparent": "trace_parent", "tracestate": "trace_state"}


class JobContext:
    """Has the members of Task that a typed job needs."""

    def __init__(self, task: Task) -> None:
        self._task = task
        self.job, self.instance_id, self.attempt = task.job, task.instance_id, task.attempt
        self.fencing_token, self.scheduled_time, self.period = task.fencing_token, task.scheduled_time, task.period
        self.shard, self.inputs, self.signals = task.shard, task.inputs, task.signals
        self.log, self.progress = task.log, task.progress
        self.emit = task.emit
        self.sleep = self._sleep
        self.run_parts = self._run_parts
        self.mark_done = task.mark_done
        self.save = task.save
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

    async def aemit(self, value: object) -> None:
        """Like `emit`, without blocking the event loop."""
        if self._task._add_to_feed(value):
            await off_loop(self._task._feed.flush)

    def run_part[Result](self, part: Part[Result]) -> Result:
        """Runs one other job from `Job.part`, waits without a slot, and returns its result. Raises PartFailed."""
        return only_result(part, self.run_parts(batch_name(part), [part]))

    async def arun_part[Result](self, part: Part[Result]) -> Result:
        """Like `run_part`, without blocking the event loop."""
        return only_result(part, await self.arun_parts(batch_name(part), [part]))

    def _run_parts(self, name: str, parts: Iterable[Mapping[str, Any]], *, max_parallel: int = 0) -> EndedParts:
        """Runs parts from `Job.part`, and waits for them without a slot. A durable job calls it outside of steps."""
        if steps := self._task._steps:
            with steps.journal.calling():
                return run_durable_batch(steps, self._task._parts, name, parts, max_parallel)
        return self._task.run_parts(name, parts, max_parallel=max_parallel)

    async def arun_parts(self, name: str, parts: Iterable[Mapping[str, Any]], *, max_parallel: int = 0) -> EndedParts:
        """Like `run_parts`, without blocking the event loop. It has read the results when it returns."""
        async with contextlib.AsyncExitStack() as opened:
            if steps := self._task._steps:
                await opened.enter_async_context(suspending_last(steps))
            ended = await off_loop(lambda: self.run_parts(name, parts, max_parallel=max_parallel))
        results = await off_loop(lambda: ended._results(True))
        return EndedParts(ended._failed, functools.partial(whole_results, results), ended._on_read)

    def check_stop(self) -> None:
        """Raises Stopped after a cancel, the time limit, a lost lease or the grace time of a shutdown."""
        self.sleep(0)

    @overload
    def _sleep(self, seconds: Duration) -> None:
        ...

    @overload
    def _sleep(self, name: str, /, until: Duration | datetime) -> None:
        ...

    def _sleep(self, seconds: Any, until: Any = ...) -> None:
        """`sleep("delivery", "7d")` is a sleep of a durable job, for a duration or until a time. It holds no worker.

        `sleep("5s")` is like time.sleep, but raises Stopped as soon as the attempt must stop.
        """
        if until is ...:
            self._task.sleep(seconds)
        else:
            self._steps.wait(seconds, "signals", (), until)

    async def asleep(self, name: str, until: Duration | datetime) -> None:
        """The sleep of an async durable job."""
        await run_wait(self._steps, name, "signals", (), until)

    @overload
    def step[Result](
        self, name: str, work: Callable[[str], Result], *, returns: type[Result], **options: Unpack[StepOptions]
    ) -> Result:
        ...

    @overload
    def step(
        self, name: str, work: Callable[[str], object], *, returns: Any = ..., **options: Unpack[StepOptions]
    ) -> Any:
        ...

    def step(self, name: str, work: Callable[[str], object], *, returns: Any = Any, **options: Any) -> Any:
        """Calls `work` with the idempotency key of the step, unless an earlier attempt has stored its result.

        Returns the result as the type `returns`, or else with dicts for its dataclasses and models. Using a result
        that cannot be stored fails the run. Raises StepFailed after the last try.
        """
        # A thread of the job's own pool has no current job.
        with contextlib.nullcontext() if _current_task.get() is self._task else job_scope(self._task):
            return self._steps.step(name, work, returns, options)

    @overload
    async def astep[Result](
        self,
        name: str,
        work: Callable[[str], Awaitable[Result]],
        *,
        returns: type[Result],
        **options: Unpack[StepOptions],
    ) -> Result:
        ...

    @overload
    async def astep(
        self, name: str, work: Callable[[str], Awaitable[object]], *, returns: Any = ..., **options: Unpack[StepOptions]
    ) -> Any:
        ...

    async def astep(self, name: str, work: Callable[[str], object], *, returns: Any = Any, **options: Any) -> Any:
        """Like `step`, for work that returns a coroutine. At its `timeout`, it is cancelled and awaited."""
        return await run_step(self._steps, name, work, returns, options)

    def wait_for(self, name: str, signals: _Names, timeout: _Deadline = None) -> Received | None:
        """Suspends a durable job until it has one of the signals. Returns None at the timeout."""
        return self._steps.wait(name, "signals", signals, timeout)

    async def await_for(self, name: str, signals: _Names, timeout: _Deadline = None) -> Received | None:
        return await run_wait(self._steps, name, "signals", signals, timeout)

    def receive(self, name: str, messages: _Names, timeout: _Deadline = None) -> Received | None:
        """Suspends a durable job until it has a message with one of these names. Returns None at the timeout."""
        return self._steps.wait(name, "messages", messages, timeout)

    async def areceive(self, name: str, messages: _Names, timeout: _Deadline = None) -> Received | None:
        return await run_wait(self._steps, name, "messages", messages, timeout)

    @property
    def _steps(self) -> Steps:
        if steps := self._task._steps:
            return steps
        raise RuntimeError("steps and waits need a job with durable=True that a worker runs; in tests, use lts.worker")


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
