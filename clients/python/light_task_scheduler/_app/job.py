"""A typed job, and its submitted runs."""

from __future__ import annotations

import asyncio
import copy
import functools
import typing
import warnings
from typing import TYPE_CHECKING, Any, Callable, Generic, TypeVar, cast

from .._awaiting import resolve
from .._client import Client
from .._durations import Duration
from .._errors import DoNotRetry, Sleep, UnreadablePayload
from .._jobs import is_schedule
from .._own_tasks import package_of
from .._task import Task
from .._threads import off_loop
from .._values import Json
from .context import trace_fields
from .options import JobOptions, fields_of, without_db
from .signature import JobSignature

if TYPE_CHECKING:
    from typing_extensions import ParamSpec, Unpack

    from .app import App
else:
    # Python 3.9 has no ParamSpec.
    ParamSpec = getattr(typing, "ParamSpec", TypeVar)

Arguments = ParamSpec("Arguments")
Result = TypeVar("Result")
#: The value of a direct call: the result, or a coroutine with it.
Returned = TypeVar("Returned")


class Run(Generic[Result]):
    """A submitted job."""

    def __init__(self, client: Client, reply: Json, signature: JobSignature) -> None:
        self._client, self._signature = client, signature
        #: Whether the job was ignored because of its task_id. This is then the run that was there first.
        self.is_duplicate: bool = reply["outcome"] == "SUBMIT_OUTCOME_DUPLICATE_IGNORED"
        self.instance_id: str = reply["existing_instance_id" if self.is_duplicate else "instance_id"]

    def result(self, timeout: Duration | None = None) -> Result:
        """Waits for the return value. Raises JobFailed, or TimeoutError after the timeout."""
        return self._result_of(self._client.wait(self.instance_id, timeout))

    async def aresult(self, timeout: Duration | None = None) -> Result:
        return self._result_of(await asyncio.wrap_future(self._client._begin_wait(self.instance_id, timeout)))

    def cancel(self) -> Json:
        return self._client.cancel(self.instance_id)

    async def acancel(self) -> Json:
        return await off_loop(self.cancel)

    def _result_of(self, run: Json) -> Result:
        if run.get("truncated"):
            raise ValueError(f"run {self.instance_id} has succeeded, but its result was truncated at 64 KiB")
        return cast(Result, self._signature.read_result(run["message"]))


class Job(Generic[Arguments, Returned, Result]):
    """A function that `App.job` has registered. Calling it runs it in place."""

    def __init__(self, app: App, function: Callable[Arguments, Returned], fields: Json) -> None:
        functools.update_wrapper(self, function)
        self._app, self._function, self._fields, self._signature = app, function, fields, JobSignature(function)

    def __call__(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Returned:
        return self._function(*args, **kwargs)

    def using(self, **options: Unpack[JobOptions]) -> Job[Arguments, Returned, Result]:
        """Returns a copy with further options."""
        job = copy.copy(self)
        job._fields = fields_of(options, self._fields)
        return job

    def submit(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Run[Result]:
        """Returns once the job is durable, or with `db` once it is inserted in that transaction.

        Raises TypeError for arguments that do not fit their annotations.
        """
        return self._send(self._with_payload(args, kwargs))

    async def asubmit(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Run[Result]:
        """Like `submit`, without blocking the event loop. The job may be stored although the call is cancelled."""
        job = self._with_payload(args, kwargs)
        db = self._fields.get("db")
        if db is None:
            return await off_loop(functools.partial(self._send, job))
        return Run(self._app.client, await self._app.client._ainsert(db, _for_submit(job)), self._signature)

    def schedule(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> None:
        """Declares a schedule for `App.apply`, by the option `cron` or `every`. Its task_id defaults to the type."""
        if not is_schedule(self._fields):
            raise TypeError('a schedule needs its times, as in job.using(cron="0 3 * * *").schedule()')
        self._app._schedules.append({"task_id": self._fields["type"], **self._with_payload(args, kwargs)})

    def _with_payload(self, args: Any, kwargs: Any) -> Json:
        payload = self._signature.write_arguments(args, kwargs)
        return {**without_db(self._fields), "payload": payload, "content_type": "application/json"}

    def _send(self, job: Json) -> Run[Result]:
        client = self._app.client
        db = self._fields.get("db")
        reply = client.submit(**_for_submit(job)) if db is None else client._insert(db, _for_submit(job))
        if "message" in reply:
            warnings.warn(reply["message"], stacklevel=3)
        return Run(self._app.client, reply, self._signature)

    def _perform(self, task: Task) -> object:
        try:
            arguments = self._signature.read_arguments(task.payload)
        except (TypeError, ValueError) as error:
            raise UnreadablePayload(f"the payload does not fit {self._fields['type']}: {error}") from error
        try:
            result = call_job(task, self._function, (), arguments)
        except BaseException as error:
            self._warn_of_missing_retries(task, error)
            raise
        return self._signature.write_result(result, functools.partial(task.log, level="WARN"))

    def _warn_of_missing_retries(self, task: Task, error: BaseException) -> None:
        declared = self._fields.get("max_retry_times")
        stop = task._link.stop_reason
        would_retry = stop == "TIMEOUT" if stop else not isinstance(error, (DoNotRetry, Sleep))
        if declared and would_retry and not task.job.get("max_retry_times"):
            advice = "to get them, submit the job with submit() of its function, or give it max_retry_times"
            task.log(f"this job has no retries, although its type declares {declared}; {advice}", "WARN")


class AsyncJob(Job[Any, Any, Any]):
    """The job of an async function. Frameworks await a callable only if its `__call__` is a coroutine function."""

    async def __call__(self, /, *args: Any, **kwargs: Any) -> Any:
        return await self._function(*args, **kwargs)


def _for_submit(job: Json) -> Json:
    """Adds the current trace, and the guard against a job of another type with the same task_id."""
    guard = "warn_other_type" if job.get("replace_on_exist") else "same_type_only"
    return {guard: True, **({} if "trace_parent" in job else trace_fields()), **job}


def call_job(task: Task, function: Callable[..., object], args: Any, kwargs: Json) -> object:
    """Calls and awaits a function whose normal return is a success."""
    task._link.return_counts, task._link.runner_package = True, package_of(function)
    try:
        result = resolve(function(*args, **kwargs), task._link)
    except BaseException as raised:
        task._transactions.check_sleep(raised)
        raise
    task._transactions.raise_store_error()
    return result
