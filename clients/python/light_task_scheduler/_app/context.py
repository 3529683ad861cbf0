"""The running attempt, as a typed job and its hooks see it."""

import contextlib
import functools
import json
from collections.abc import Awaitable, Callable, Iterable, Sequence
from datetime import datetime
from typing import Any, TypeForm, Unpack, overload

from .._current import current_task
from .._durable.items import Received, StepOptions
from .._durations import Duration
from .._ended_parts import EndedParts
from .._one_part import Part, batch_name, only_result
from .._threads import off_loop
from .._tracing import job_scope

lazy from .._batches import whole_results
lazy from .._durable.async_steps import run_step, run_wait, suspending_last
lazy from .._durable.batches import run_durable_batch
lazy from .._durable.steps import Steps
lazy from .._task import Task

_Names = str | Sequence[str]
_Deadline = Duration | datetime | None


class JobContext:
    """One attempt of a job."""

    def __init__(self, task: Task) -> None:
        self._task = task
        self.instance_id, self.attempt = task.instance_id, task.attempt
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
        self.task_id, self.type = task.task_id, task.type
        #: The group, with the prefix of its namespace.
        self.group: str = task.job["node_group"]
        self.limit_key: str = task.job.get("limit_key", "")
        self.params: dict[str, str] = task.job.get("ext_params", {})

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

    def _run_parts(self, name: str, parts: Iterable[Part[object]], *, max_parallel: int = 0) -> EndedParts:
        """Runs parts from `Job.part`, and waits for them without a slot. A durable job calls it outside of steps."""
        if steps := self._task._steps:
            with steps.journal.calling():
                return run_durable_batch(steps, self._task._parts, name, parts, max_parallel)
        return self._task.run_parts(name, parts, max_parallel=max_parallel)

    async def arun_parts(self, name: str, parts: Iterable[Part[object]], *, max_parallel: int = 0) -> EndedParts:
        """Like `run_parts`, without blocking the event loop. It has read the results when it returns."""
        async with contextlib.AsyncExitStack() as opened:
            if steps := self._task._steps:
                await opened.enter_async_context(suspending_last(steps))
            ended = await off_loop(lambda: self.run_parts(name, parts, max_parallel=max_parallel))
        results = await off_loop(lambda: ended._results(True))
        return EndedParts(ended._failed, functools.partial(whole_results, results), ended._on_read)

    def add_parts(self, parts: Iterable[Part[object]]) -> int:
        """Stores parts without waiting, as a shard must, and returns their number. The run fails if one of them does.

        They run in the group and under the key of this run, and cannot wait for parts themselves.
        """
        return self._task.add_parts(map(self._as_plain_part, parts))

    async def aadd_parts(self, parts: Iterable[Part[object]]) -> int:
        return await off_loop(lambda: self.add_parts(parts))

    def _as_plain_part(self, part: Part[object]) -> dict[str, object]:
        """Another group stays in the fields, so that the part is refused."""
        dropped = ("as_job",) if self._task._parts.runs_elsewhere(part) else ("as_job", "node_group")
        return {name: value for name, value in part.items() if name not in dropped}

    def rest_key(self, duration: Duration) -> None:
        """Starts no job with this run's `limit_key` for a time, such as after a status 429. This attempt goes on."""
        self._task.rest_key(duration)

    async def arest_key(self, duration: Duration) -> None:
        await off_loop(lambda: self.rest_key(duration))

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
        self, name: str, work: Callable[[str], Result], *, returns: TypeForm[Result], **options: Unpack[StepOptions]
    ) -> Result:
        ...

    @overload
    def step(self, name: str, work: Callable[[str], object], **options: Unpack[StepOptions]) -> Any:
        ...

    def step(self, name: str, work: Callable[[str], object], *, returns: Any = Any, **options: Any) -> Any:
        """Calls `work` with the idempotency key of the step, unless an earlier attempt has stored its result.

        Returns the result as the type `returns`, or else with dicts for its dataclasses and models. Using a result
        that cannot be stored fails the run. Raises StepFailed after the last try.
        """
        # A thread of the job's own pool has no current job.
        with contextlib.nullcontext() if current_task.get() is self._task else job_scope(self._task):
            return self._steps.step(name, work, returns, options)

    @overload
    async def astep[Result](
        self,
        name: str,
        work: Callable[[str], Awaitable[Result]],
        *,
        returns: TypeForm[Result],
        **options: Unpack[StepOptions],
    ) -> Result:
        ...

    @overload
    async def astep(self, name: str, work: Callable[[str], Awaitable[object]], **options: Unpack[StepOptions]) -> Any:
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


def current_job() -> JobContext:
    """Returns the attempt in which the caller runs."""
    if task := current_task.get():
        return JobContext(task)
    raise RuntimeError("no job runs here; pass the context to your own threads, and use app.testing() in tests")
