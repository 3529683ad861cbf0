"""The typed jobs and schedules of an application."""

import asyncio
import contextlib
import inspect
import threading
from collections.abc import Callable, Coroutine, Iterable, Iterator, Sequence
from functools import partial
from typing import Any, Protocol, Unpack, overload

from .._client import Client
from .._durable.items import StepOptions, policy_of
from .._hooks import Hooks
from .._threads import off_loop
from .._tracing import job_scope
from .._values import Json
from .job import AsyncJob, Job
from .limits import Limits
from .live_schedules import Schedules
from .messages import send_or_start
from .new_job import NewJob, are_in_transaction, submit_all
from .operations import Operations, Selection
from .options import JobOptions, fields_of
from .run import Run, stored_run
from .schedules import Applied, apply_schedules, warn_of_missing_schedules
from .signature import JobSignature, RawSignature, UntypedResult
from .status import JobResult
from .type_rules import type_limits, type_rules_of
from .worker_options import WorkerOptions
from .workflow import Step, Workflow

lazy from .._task import Task
lazy from .._worker import Worker
lazy from .feedback import Receiver
lazy from .recording import RecordingClient


class _JobDecorator(Protocol):
    @overload
    def __call__[**Arguments, Result](
        self, function: Callable[Arguments, Coroutine[Any, Any, Result]]
    ) -> Job[Arguments, Coroutine[Any, Any, Result], Result]:
        ...

    @overload
    def __call__[**Arguments, Result](self, function: Callable[Arguments, Result]) -> Job[Arguments, Result, Result]:
        ...


class App(Hooks, Operations[object]):
    """The jobs and hooks of one group. Submitters and workers import the same object."""

    def __init__(self, client: Client, group: str) -> None:
        super().__init__()
        self.client, self.group = client, group
        self.schedules, self.limits = Schedules(self), Limits(self)
        self._runners: dict[str, Callable[[Task], object]] = {}
        self._durable_types: set[str] = set()
        self._type_rules: dict[str, Json] = {}
        self._schedules: list[Json] = []
        self._has_applied = False
        self._has_async_jobs = False

    def job(
        self,
        job_type: str,
        *,
        durable: bool = False,
        step_options: StepOptions | None = None,
        removed: Sequence[str] = (),
        partial_payload: bool = False,
        raw_payload: bool = False,
        max_running: int | None = None,
        starts_per_second: float | None = None,
        **options: Unpack[JobOptions],
    ) -> _JobDecorator:
        """Registers a function, which may be async. Its return is a success, and an exception uses a retry.

        Its retries and timeout also apply to jobs that only name the type. `max_running` and `starts_per_second` limit
        the type across all workers.

        A `durable` job has the steps, sleeps and waits of `current_job()`. Its steps default to `step_options`.

        A worker passes a job on if its function would not get a member that a typed submit has sent. `removed` lists
        the members that it may go without, such as "rows.note", and `partial_payload` allows that for all.

        With `raw_payload`, the function has one parameter, which gets the payload as bytes.
        """
        if not isinstance(job_type, str) or job_type in self._runners:
            raise ValueError('give each job a type of its own, as in @app.job("mail")')
        fields = {"node_group": self.group, "type": job_type, **fields_of(options)}
        if "cron" in options or "every" in options:
            raise TypeError('declare a schedule after its job, as in job.using(cron="0 3 * * *").schedule()')
        if step_options is not None and not durable:
            raise TypeError("only a job with durable=True has step_options")
        if isinstance(removed, str) or not all(isinstance(each, str) for each in removed):
            raise TypeError('give removed as a list of texts, such as ["legacy", "rows.note"]')
        step_timeout = policy_of(step_options or {}).timeout
        rules = type_rules_of(fields, type_limits(max_running, starts_per_second))

        def register(function: Any) -> Any:
            is_async = inspect.iscoroutinefunction(function)
            if step_timeout and not is_async:
                raise TypeError("only the steps of an async job can have a timeout; a plain one cannot be cancelled")
            signature = (RawSignature if raw_payload else JobSignature)(function)
            job: Any = (AsyncJob if is_async else Job)(self, function, fields, signature)
            self._has_async_jobs |= is_async
            job._removed, job._reads_part = tuple(removed), partial_payload
            if durable:
                job._step_options = step_options or {}
                self._durable_types.add(job_type)
            self._runners[job_type] = job._perform
            self._type_rules[job_type] = rules
            return job

        return register

    def workflow(self, name: str, /, *steps: Step, **options: Unpack[JobOptions]) -> Workflow:
        """Joins steps to a workflow. The name is its title, and the task_id of its schedule."""
        return Workflow(self, name, steps, options)

    def submit_many[Result](self, jobs: Iterable[NewJob[Result]]) -> list[Run[Result]]:
        """Submits jobs from `Job.job` in few calls. Raises BatchFailed unless all are durable."""
        return submit_all(self.client, list(jobs))

    async def asubmit_many[Result](self, jobs: Iterable[NewJob[Result]]) -> list[Run[Result]]:
        given = list(jobs)
        if are_in_transaction(given):
            return [await job._asubmit(self.client) for job in given]
        return await off_loop(lambda: submit_all(self.client, given))

    def send_or_start[Result](
        self, job: NewJob[Result], name: str, value: object = "", *, message_id: str = ""
    ) -> Run[Result]:
        """Sends a message to the live run of a durable job's task_id, and starts the job first if none lives.

        A run that was started in this way and succeeds passes its unread messages to a new run.
        """
        return send_or_start(self.client, job, name, value, message_id)

    async def asend_or_start[Result](
        self, job: NewJob[Result], name: str, value: object = "", *, message_id: str = ""
    ) -> Run[Result]:
        return await off_loop(lambda: self.send_or_start(job, name, value, message_id=message_id))

    def run(self, instance_id: str) -> Run[object]:
        """Returns the run of any job by its id. Its result is JSON, or else text. `Job.run` has the typed result."""
        return stored_run(self.client, instance_id, UntypedResult())

    def worker(self, **options: Unpack[WorkerOptions]) -> Worker:
        """Returns a Worker with these options, for the jobs and hooks that are registered when it starts."""
        worker = Worker(self.client, self.group, **options)
        worker._runners.by_type.maps.append(self._runners)
        worker._runners.durable_types = self._durable_types
        worker._runners.type_rules = self._type_rules
        worker._runners.hooks.insert(0, self)
        worker._after_start = self._check_schedules
        return worker

    def apply(self, owner: str, revision: int, *, keep_edits: bool = True) -> Applied:
        """Makes the declared schedules the only ones of this owner.

        The revision starts at 1 and grows with each deployment. A lower one changes nothing.
        A field that an operator has edited stays until its declaration changes, unless `keep_edits` is False.
        """
        result = apply_schedules(self.client, owner, revision, self._schedules, keep_edits)
        self._has_applied = True
        return result

    async def aapply(self, owner: str, revision: int, *, keep_edits: bool = True) -> Applied:
        return await off_loop(lambda: self.apply(owner, revision, keep_edits=keep_edits))

    def receive(self, group: str, handler: Callable[[JobResult], object], stop: threading.Event | None = None) -> None:
        """Handles the results of jobs with `result_to=group` until `stop`, or on the main thread SIGTERM or SIGINT.

        A result is acknowledged after its handler has returned. The receivers of a group share its results.
        """
        Receiver(self.client, group, handler, stop or threading.Event(), None).run()

    async def areceive(self, group: str, handler: Callable[[JobResult], object]) -> None:
        """Like `receive`, with an async handler on the caller's loop. A cancel ends it after the running handler."""
        stop = threading.Event()
        ended = off_loop(Receiver(self.client, group, handler, stop, asyncio.get_running_loop()).run)
        try:
            await asyncio.shield(ended)
        finally:
            stop.set()
            await ended

    @contextlib.contextmanager
    def testing(self, *, attempt: int = 1, checkpoint: object = None) -> Iterator[list[Json]]:
        """Records submitted jobs instead of sending them, and gives direct calls a `current_job()`."""
        recorder = RecordingClient()
        with recorder.replacing(self.client), job_scope(recorder.new_task(self.group, attempt, checkpoint)):
            yield recorder.jobs

    def _selection(self) -> Selection:
        return Selection(self.client, {"node_group": self.group}, UntypedResult())

    def _check_schedules(self) -> None:
        if self._schedules and not self._has_applied:
            check = partial(warn_of_missing_schedules, self.client, self._schedules, lambda: self._has_applied)
            threading.Thread(target=check, name="lts-schedules", daemon=True).start()
