"""A submitted job."""

import asyncio
import time
from collections.abc import AsyncIterator, Iterator
from functools import partial
from typing import Protocol, cast

from .._client import Client
from .._durations import Duration, seconds_of
from .._errors import LtsError
from .._threads import off_loop
from .._values import Json, encode
from .codec import write_typed
from .feed import FeedItem, FeedReader
from .pages import apages, pages
from .status import CancelOutcome, LogLine, RunStatus, log_line, run_status


class ResultReader(Protocol):
    def read_result(self, text: str) -> object:
        ...


class Run[Result]:
    """A submitted job. Store its `instance_id`, and get it back with `Job.run`."""

    def __init__(self, client: Client, reply: Json, signature: ResultReader) -> None:
        self._client, self._signature = client, signature
        #: Whether the job was ignored because of its task_id. This is then the run that was there first.
        self.is_duplicate: bool = reply["outcome"] == "SUBMIT_OUTCOME_DUPLICATE_IGNORED"
        self.instance_id: str = reply["existing_instance_id" if self.is_duplicate else "instance_id"]

    def result(self, timeout: Duration | None = None) -> Result:
        """Waits for the return value. Raises JobFailed, or TimeoutError after the timeout."""
        began_at = time.monotonic()
        try:
            run = self._client._wait(self.instance_id, timeout)
        except LtsError as error:
            run = self._client._wait(self._followed_id(error), _time_left(timeout, began_at))
        return self._result_of(run)

    async def aresult(self, timeout: Duration | None = None) -> Result:
        began_at = time.monotonic()
        try:
            run = await asyncio.wrap_future(self._client._begin_wait(self.instance_id, timeout))
        except LtsError as error:
            run_id = await off_loop(partial(self._followed_id, error))
            run = await asyncio.wrap_future(self._client._begin_wait(run_id, _time_left(timeout, began_at)))
        return self._result_of(run)

    def status(self) -> RunStatus:
        """Returns the state and the progress, without waiting."""
        return run_status(self._read(with_parts=True))

    async def astatus(self) -> RunStatus:
        return await off_loop(self.status)

    def feed(self, after: str | None = None) -> Iterator[FeedItem]:
        """Yields what the run emits, in order and each item once, from its start or `after` a cursor.

        The last item is its end. It also works after the run has ended, and waits through outages.
        """
        reader = FeedReader(self._client, self._read, after or "")
        while not reader.has_ended:
            yield from reader.next_page()

    async def afeed(self, after: str | None = None) -> AsyncIterator[FeedItem]:
        reader = FeedReader(self._client, self._read, after or "")
        while not reader.has_ended:
            for item in await off_loop(reader.next_page):
                yield item

    def logs(self) -> Iterator[LogLine]:
        """Yields the lines that all attempts have logged so far. The last ones may arrive shortly after the end."""
        for page in self._log_pages():
            yield from map(log_line, page.get("lines", ()))

    async def alogs(self) -> AsyncIterator[LogLine]:
        async for page in apages(self._log_pages()):
            for line in page.get("lines", ()):
                yield log_line(line)

    def cancel(self, *, skip_handlers: bool = False) -> CancelOutcome:
        """Cancels the run with its parts. With `skip_handlers`, no `on_cancel` and no `on_failure` runs for it."""
        try:
            reply = self._client._cancel(self.instance_id, skip_handlers)
        except LtsError as error:
            # This only waits for the relay. The run that absorbed a duplicate is another submitter's.
            self._followed_id(error)
            reply = self._client._cancel(self.instance_id, skip_handlers)
        return cast(CancelOutcome, reply["outcome"].removeprefix("CANCEL_OUTCOME_"))

    async def acancel(self, *, skip_handlers: bool = False) -> CancelOutcome:
        return await off_loop(lambda: self.cancel(skip_handlers=skip_handlers))

    def retry(self, *, from_start: bool = False, force: bool = False) -> Run[Result]:
        """Runs an ended run again, and returns the new run. A second call returns the same one.

        A failed run keeps the work that is done, unless `from_start`. `force` accepts that some of it may be undone.
        """
        reply = self._tell("JobService/RetryJobs", {"from_start": from_start, "force": force})
        return retried_run(self._client, reply["jobs"][0], self._signature)

    async def aretry(self, *, from_start: bool = False, force: bool = False) -> Run[Result]:
        return await off_loop(lambda: self.retry(from_start=from_start, force=force))

    def approve(self, step: str, comment: str = "") -> None:
        """Lets the approval with this name succeed, in the run of a workflow. The first decision stays."""
        self._tell("JobService/ChangeWorkflow", {"change": "APPROVE", "step": step, "comment": comment})

    async def aapprove(self, step: str, comment: str = "") -> None:
        await off_loop(lambda: self.approve(step, comment))

    def reject(self, step: str, comment: str = "") -> None:
        """Lets the approval with this name fail."""
        self._tell("JobService/ChangeWorkflow", {"change": "REJECT", "step": step, "comment": comment})

    async def areject(self, step: str, comment: str = "") -> None:
        await off_loop(lambda: self.reject(step, comment))

    def signal(self, name: str, value: object = "") -> None:
        """Stores a signal, and wakes the run if it sleeps. A value that is no text travels as JSON."""
        self._tell("JobService/SignalJob", {"name": name, "value": as_text(value)})

    async def asignal(self, name: str, value: object = "") -> None:
        await off_loop(lambda: self.signal(name, value))

    def send(self, name: str, value: object = "", *, message_id: str = "") -> None:
        """Sends a message to a durable run. A second one with the same name and `message_id` is ignored."""
        self._tell("JobService/SendMessage", {"name": name, "value": as_text(value), "message_id": message_id})

    async def asend(self, name: str, value: object = "", *, message_id: str = "") -> None:
        await off_loop(lambda: self.send(name, value, message_id=message_id))

    def _tell(self, method: str, request: Json) -> Json:
        # The lookup keeps the call within the namespace, and finds the run behind a request_id.
        run = self._read()
        found = {"instance_id": run["instance_id"], "node_group": run["job"]["node_group"]}
        return self._client.call(method, {**found, **request})

    def _log_pages(self) -> Iterator[Json]:
        yield from pages(self._client, "AdminService/ListLogs", {"instance_id": self._read()["instance_id"]})

    def _read(self, **fields: bool) -> Json:
        return self._client._get(self.instance_id, without_payload=True, follow_submit=True, **fields)

    def _followed_id(self, error: LtsError) -> str:
        """Returns the id of the run if the job was a duplicate, or still in lts_submit. Raises any other error."""
        if error.reason not in ("INSTANCE_NOT_FOUND", "DUPLICATE_IGNORED"):
            raise error
        return cast(str, self._read()["instance_id"])

    def _result_of(self, run: Json) -> Result:
        if run.get("truncated"):
            raise ValueError(f"run {self.instance_id} has succeeded, but its result was truncated")
        return cast(Result, self._signature.read_result(run["message"]))


def stored_run[Result](client: Client, instance_id: str, reader: ResultReader) -> Run[Result]:
    if not isinstance(instance_id, str):
        raise TypeError(f"run() takes the instance_id of a submitted run, not {instance_id!r:.80}; use submit()")
    return Run(client, {"instance_id": instance_id, "outcome": "SUBMIT_OUTCOME_ACCEPTED"}, reader)


def retried_run[Result](client: Client, retried: Json, reader: ResultReader) -> Run[Result]:
    """Returns the run that a RetriedJob leads to. Raises LtsError if the retry was refused."""
    if retried["outcome"] == "RETRY_OUTCOME_REJECTED":
        raise LtsError(retried["reason"], retried.get("message", ""), 400)
    if retried["outcome"] == "RETRY_OUTCOME_DUPLICATE_IGNORED":
        return Run(client, {**retried, "outcome": "SUBMIT_OUTCOME_DUPLICATE_IGNORED"}, reader)
    return stored_run(client, retried["new_instance_id"], reader)


def find_run[Result](client: Client, name: Json, reader: ResultReader) -> Run[Result] | None:
    request = {**name, "without_payload": True}
    try:
        return stored_run(client, client.call("AdminService/GetInstance", request)["instance"]["instance_id"], reader)
    except LtsError as error:
        if error.reason != "INSTANCE_NOT_FOUND":
            raise
        return None


def _time_left(timeout: Duration | None, began_at: float) -> float | None:
    return None if timeout is None else max(0.0, round(seconds_of(timeout) - (time.monotonic() - began_at), 2))


def as_text(value: object) -> str:
    return value if isinstance(value, str) else encode(write_typed(value, "value")).decode()
