"""A typed job."""

import copy
import functools
from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any, Unpack, cast, overload

from .._durable.items import StepOptions
from .._ended_parts import PartResult
from .._errors import UnknownMembers, UnreadablePayload
from .._jobs import is_schedule
from .._one_part import Part
from .._threads import off_loop
from .._values import Json, truncated_kind
from .handlers import ended_run_of, wanted_arguments
from .new_job import NewJob
from .operations import Operations, Selection
from .options import JobOptions, fields_of, step_fields
from .run import Run, find_run, stored_run
from .signature import JobSignature
from .status import JobResult, RunStatus
from .type_rules import without_type_retries
from .workflow import Step

lazy from .._awaiting import resolve
lazy from .._own_tasks import package_of
lazy from .._task import Task

if TYPE_CHECKING:
    from .app import App


class Job[**Arguments, Returned, Result](Operations[Result]):
    """A function that `App.job` has registered. Calling it runs it in place.

    `Returned` is the value of such a call: the result, or a coroutine with it.
    """

    def __init__(
        self, app: App, function: Callable[Arguments, Returned], fields: Json, signature: JobSignature
    ) -> None:
        functools.update_wrapper(self, function)
        self._app, self._function, self._fields, self._signature = app, function, fields, signature
        self._defaults = fields
        # The fields that `using` has given.
        self._own: Json = {}
        # Only a durable job has them.
        self._step_options: StepOptions | None = None
        self._removed: Sequence[str] = ()
        self._reads_part = False
        self.type: str = fields["type"]

    def __call__(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Returned:
        return self._function(*args, **kwargs)

    def using(self, **options: Unpack[JobOptions]) -> Job[Arguments, Returned, Result]:
        """Returns a copy with further options."""
        job = copy.copy(self)
        job._own = fields_of(options, self._own)
        job._fields = without_type_retries(fields_of(options, self._fields), job._own)
        return job

    def submit(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Run[Result]:
        """Returns once the job is durable, or with `db` once it is inserted in that transaction.

        Raises TypeError for arguments that do not fit their annotations, or would arrive changed.
        """
        return self._new_job(args, kwargs)._submit(self._app.client)

    async def asubmit(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Run[Result]:
        """Like `submit`, without blocking the event loop. The job may be stored although the call is cancelled."""
        return await self._new_job(args, kwargs)._asubmit(self._app.client)

    def job(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> NewJob[Result]:
        """Returns the job with these arguments, for `App.submit_many` or `App.schedules.put`."""
        return self._new_job(args, kwargs)

    def schedule(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> None:
        """Declares a schedule for `App.apply`, by the option `cron` or `every`. Its task_id defaults to the type."""
        if not is_schedule(self._fields):
            raise TypeError('a schedule needs its times, as in job.using(cron="0 3 * * *").schedule()')
        self._app._schedules.append({"task_id": self._fields["type"], **self._new_job(args, kwargs)._fields})

    @overload
    def step(self, /) -> Step:
        ...

    @overload
    def step(self, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Step:
        ...

    def step(self, /, *args: Any, **kwargs: Any) -> Step:
        """Returns a step for `App.workflow`. Leave the arguments out if `input` or `for_each` supplies one."""
        fields = self._new_job(args, kwargs)._fields if args or kwargs else self._fields
        return Step(step_fields(fields, self._defaults), self._signature)

    def part(self, name: str, /, *args: Arguments.args, **kwargs: Arguments.kwargs) -> Part[Result]:
        """Returns a part for `run_part` or `run_parts`, with the group, key and retries of this job.

        Its name is unique in a run.
        """
        fields = step_fields(self._new_job(args, kwargs)._fields, self._defaults)
        return Part({**fields, "name": name, "as_job": True}, self.result)

    def run(self, instance_id: str) -> Run[Result]:
        """Returns the run with a stored id. It makes no call."""
        return stored_run(self._app.client, instance_id, self._signature)

    def find(self, task_id: str = "", *, request_id: str = "") -> Run[Result] | None:
        """Returns the newest run with this task_id, or the run with this request_id, or None."""
        if bool(task_id) == bool(request_id):
            raise TypeError("give either a task_id or a request_id")
        name = {"task_id": task_id} if task_id else {"request_id": request_id}
        return find_run(self._app.client, {"node_group": self._fields["node_group"], **name}, self._signature)

    async def afind(self, task_id: str = "", *, request_id: str = "") -> Run[Result] | None:
        return await off_loop(lambda: self.find(task_id, request_id=request_id))

    def result(self, ended: PartResult | JobResult | RunStatus | str) -> Result:
        """Reads the return value from a part, a received result, a status, or an entry of `current_job().inputs`."""
        text = ended if isinstance(ended, str) else ended.result if isinstance(ended, PartResult) else ended.message
        if not isinstance(ended, str) and not ended.succeeded:
            raise ValueError(f"run {ended.instance_id} has no result, because it has not succeeded: {text:.200}")
        if truncated_kind(text) == "result":
            raise ValueError(f"the result of {self.type} was truncated; store large data elsewhere")
        return cast(Result, self._signature.read_result(text))

    @overload
    def on_failure[Handler: Callable[..., object]](self, handler: Handler, /) -> Handler:
        ...

    @overload
    def on_failure[Handler: Callable[..., object]](self, /, *, undoes: bool) -> Callable[[Handler], Handler]:
        ...

    def on_failure(self, handler: Any = None, /, *, undoes: bool | None = None) -> Any:
        """Registers a function that runs as a job of its own after each run that ends FAILED or LOST.

        It may be async, and takes an EndedRun and then any arguments of this job by their names. `undoes` says whether
        it takes work back, so that a retry which keeps work needs `--force`.
        """
        if undoes is not None and not isinstance(undoes, bool):
            raise TypeError(f"undoes is {undoes!r}; give True or False")
        if handler is None:
            return lambda function: self._add_handler(function, "failed", on_failure=True, on_failure_undoes=undoes)
        return self._add_handler(handler, "failed", on_failure=True, on_failure_undoes=undoes)

    def on_cancel[Handler: Callable[..., object]](self, handler: Handler, /) -> Handler:
        """Like `on_failure`, for runs that had begun, and were cancelled or replaced. The task's next run waits."""
        return self._add_handler(handler, "cancelled", on_cancel=True)

    def _add_handler[Handler: Callable[..., object]](self, handler: Handler, end: str, **rules: bool | None) -> Handler:
        handler_type = f"{self.type}.{end}"
        if handler_type in self._app._runners:
            raise ValueError(f"the type {handler_type} has a function already")
        names = wanted_arguments(handler, self._signature, self.type)

        def perform(task: Task) -> object:
            ended, arguments = ended_run_of(task), self._signature.with_defaults(self._arguments_of(task))
            return call_job(task, handler, (ended,), {name: arguments[name] for name in names})

        self._app._runners[handler_type] = perform
        self._app._type_rules[self.type].update({name: value for name, value in rules.items() if value is not None})
        return handler

    def _selection(self) -> Selection:
        for name in ("limit_key", "task_id"):
            if name in self._own:
                raise TypeError(f"using({name}=...) selects no runs; give {name} to list, retry_all or cancel_all")
        fields = {"node_group": self._fields["node_group"], "type": self.type}
        return Selection(self._app.client, fields, self._signature)

    def _new_job(self, args: Any, kwargs: Any) -> NewJob[Result]:
        return NewJob({**self._fields, **self._signature.write_arguments(args, kwargs)}, self._signature)

    def _arguments_of(self, task: Task) -> Json:
        try:
            if task.job.get("whole_payload") and not self._reads_part:
                if unknown := self._signature.unknown_paths(task.payload, self._removed):
                    raise UnknownMembers(self.type, unknown)
            return self._signature.read_job(task.job, task.payload)
        except (TypeError, ValueError) as error:
            raise UnreadablePayload(f"the payload does not fit {self._fields['type']}: {error}") from error

    def _perform(self, task: Task) -> object:
        arguments = self._arguments_of(task)
        if self._step_options is None:
            result = call_job(task, self._function, (), arguments)
        else:
            result = _call_durable_job(task, self._function, arguments, self._step_options)
        # A durable job that is suspended has no result.
        return None if task._link.ending else self._signature.write_result(result)


class AsyncJob(Job[Any, Any, Any]):
    """The job of an async function. Frameworks await a callable only if its `__call__` is a coroutine function."""

    async def __call__(self, /, *args: Any, **kwargs: Any) -> Any:
        return await self._function(*args, **kwargs)


def _call_durable_job(task: Task, function: Callable[..., object], arguments: Json, defaults: StepOptions) -> object:
    """After a suspension it returns None, so that hooks see no failure. The link then has the ending."""
    journal = task.open_steps(defaults)
    try:
        journal.open()
        result = call_job(task, function, (), arguments)
        task._link.require_awaited()
    except BaseException as raised:
        journal.close(raised)
        return None
    journal.close(None)
    return result


def call_job(task: Task, function: Callable[..., object], args: Any, kwargs: Json) -> object:
    """Calls and awaits a function. Returns only if that is a success."""
    task._link.runner_package = package_of(function)
    try:
        result = resolve(function(*args, **kwargs), task._link)
    except BaseException as raised:
        task._transactions.check_sleep(raised, may_still_commit=True)
        raise
    task._link.require_done()
    task._transactions.raise_store_error()
    return result
