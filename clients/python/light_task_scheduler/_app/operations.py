"""Lists, retries and cancels runs by a filter."""

import base64
import warnings
from collections.abc import AsyncIterator, Iterator, Mapping, Sequence
from datetime import datetime
from typing import Literal, NamedTuple, Protocol, TypedDict, Unpack

from .._client import Client
from .._errors import LtsError
from .._jobs import milliseconds_at
from .._threads import off_loop
from .._values import Json
from .pages import apages, pages
from .run import ResultReader, Run, retried_run, stored_run
from .status import RunState, RunStatus, run_status

_PAGE_SIZE = 200


class RunFilter(TypedDict, total=False):
    """A run must match each member that is given."""

    states: Sequence[RunState]
    #: Only failures that nobody has retried or dismissed. A repaired run keeps the state FAILED.
    open_failures: Literal[True]
    limit_key: str
    task_id: str
    #: Ended runs are compared by their end, and live ones by their due time. `before` is exclusive.
    since: datetime
    before: datetime


class JobReader(ResultReader, Protocol):
    def read_listed(self, job: Json, payload: bytes) -> Json:
        ...


class ListedRun[Result]:
    """A run in a list."""

    def __init__(self, client: Client, instance: Json, reader: JobReader) -> None:
        self._instance, self._reader = instance, reader
        #: The run, for its result, its log or a retry.
        self.run: Run[Result] = stored_run(client, instance["instance_id"], reader)
        #: Its status when it was listed, without the counts of its parts.
        self.status: RunStatus = run_status(instance)

    @property
    def arguments(self) -> Mapping[str, object]:
        """The arguments by name, as the job's function gets them. Raises TypeError if they do not fit it."""
        job = self._instance["job"]
        if self._instance.get("job_incomplete") or self._instance.get("erased"):
            raise ValueError(f"the arguments of run {self.run.instance_id} are erased, or need the role inspect")
        return self._reader.read_listed(job, base64.b64decode(job.get("payload", "")))


class Retried[Result](NamedTuple):
    """The outcome of `retry_all`."""

    #: The new runs.
    runs: Sequence[Run[Result]]
    #: The error of each run that was not retried, by its instance_id.
    refused: Mapping[str, LtsError]


class Selection(NamedTuple):
    """The runs that a job or an app stands for."""

    client: Client
    fields: Json
    reader: JobReader


def _filter_fields(given: RunFilter, since: str, before: str) -> Json:
    """`since` and `before` are the names of the times in the request."""
    fields: Json = {}
    for name, value in given.items():
        if name not in RunFilter.__annotations__:
            raise TypeError(f"{name} is no filter; use one of {', '.join(RunFilter.__annotations__)}")
        if not value:
            raise ValueError(f"{name} is {value!r}; give a value, or leave it out to match all runs")
        if name in ("since", "before") and isinstance(value, datetime):
            fields[since if name == "since" else before] = milliseconds_at(value, name)
        elif name == "states" and isinstance(value, Sequence) and not isinstance(value, str):
            fields[name] = list(value)
        elif name == "open_failures":
            fields["failure_state"] = "FAILURE_STATE_OPEN"
        elif name in ("limit_key", "task_id") and isinstance(value, str):
            fields[name] = value
        else:
            raise TypeError(f"{name} is {value!r}; give states as a list, times as a datetime, and names as texts")
    return fields


class Operations[Result]:
    """The calls on many runs: those of a Job's type with its steps and parts, or all of an App's group."""

    def _selection(self) -> Selection:
        raise NotImplementedError

    def list(self, **matching: Unpack[RunFilter]) -> Iterator[ListedRun[Result]]:
        """Yields the runs that match, newest first. It reads further pages only as they are needed."""
        client, _, reader = self._selection()
        listed = self._list_pages(matching)
        return (ListedRun(client, each, reader) for page in listed for each in page.get("instances", ()))

    async def alist(self, **matching: Unpack[RunFilter]) -> AsyncIterator[ListedRun[Result]]:
        client, _, reader = self._selection()
        async for page in apages(self._list_pages(matching)):
            for each in page.get("instances", ()):
                yield ListedRun(client, each, reader)

    def retry_all(self, **matching: Unpack[RunFilter]) -> Retried[Result]:
        """Runs the ended runs that match again, by default the FAILED and LOST ones. None is repeated twice."""
        client, fields, reader = self._selection()
        request = {**fields, **_filter_fields(matching, "ended_from", "ended_before")}
        runs: list[Run[Result]] = []
        refused: dict[str, LtsError] = {}
        for page in pages(client, "JobService/RetryJobs", request):
            for warning in page.get("warnings", ()):
                warnings.warn(warning, stacklevel=2)
            for each in page.get("jobs", ()):
                try:
                    runs.append(retried_run(client, each, reader))
                except LtsError as error:
                    refused[each["instance"]["instance_id"]] = error
        return Retried(runs, refused)

    async def aretry_all(self, **matching: Unpack[RunFilter]) -> Retried[Result]:
        return await off_loop(lambda: self.retry_all(**matching))

    def cancel_all(self, *, skip_handlers: bool = False, **matching: Unpack[RunFilter]) -> int:
        """Cancels the live runs that match, and returns their number. Schedules go on."""
        client, fields, _ = self._selection()
        request = {**fields, **_filter_fields(matching, "due_from", "due_before")}
        if request.keys() == {"node_group"}:
            raise ValueError('give a filter; states=["WAITING", "READY", "EXECUTING"] cancels the whole group')
        if "failure_state" in request:
            raise ValueError("an open failure has ended, and cannot be cancelled; leave open_failures out")
        request |= {"skip_handlers": skip_handlers, "with_parts": "type" in fields}
        cancelled = pages(client, "JobService/CancelJobs", request)
        return sum(len(page.get("instances", ())) for page in cancelled)

    async def acancel_all(self, *, skip_handlers: bool = False, **matching: Unpack[RunFilter]) -> int:
        return await off_loop(lambda: self.cancel_all(skip_handlers=skip_handlers, **matching))

    def _list_pages(self, matching: RunFilter) -> Iterator[Json]:
        client, fields, _ = self._selection()
        request = {**fields, **_filter_fields(matching, "time_from", "time_before"), "with_parts": "type" in fields}
        return pages(client, "AdminService/ListInstances", {**request, "with_jobs": True, "page_size": _PAGE_SIZE})
