"""A job with its arguments, and the ways to submit it."""

import warnings
from collections.abc import Sequence
from typing import Any

from .._client import Client
from .._threads import off_loop
from .._tracing import trace_fields
from .._values import Json
from .options import without_db
from .run import ResultReader, Run


class NewJob[Result]:
    """A job that is not submitted yet, for `App.submit_many` and `App.schedules.put`."""

    def __init__(self, fields: Json, reader: ResultReader) -> None:
        self._fields, self._db, self._reader = without_db(fields), fields.get("db"), reader

    def _submit(self, client: Client) -> Run[Result]:
        job = self._for_submit()
        return self._run_of(client, client._submit(**job) if self._db is None else client._insert(self._db, job))

    async def _asubmit(self, client: Client) -> Run[Result]:
        if self._db is None:
            return await off_loop(lambda: self._submit(client))
        return self._run_of(client, await client._ainsert(self._db, self._for_submit()))

    def _for_submit(self) -> Json:
        """Adds the current trace and baggage, and the guard against a job of another type with the same task_id."""
        job, context = self._fields, trace_fields()
        if "trace_parent" in job:
            context.pop("trace_state", None)
        return {"same_type_only": True, **context, **job}

    def _run_of(self, client: Client, reply: Json) -> Run[Result]:
        if "message" in reply:
            warnings.warn(reply["message"], stacklevel=4)
        return Run(client, reply, self._reader)


def submit_all[Result](client: Client, jobs: Sequence[NewJob[Result]]) -> list[Run[Result]]:
    if are_in_transaction(jobs):
        return [job._submit(client) for job in jobs]
    replies = client._submit_many(job._for_submit() for job in jobs)
    return [job._run_of(client, reply) for job, reply in zip(jobs, replies)]


def are_in_transaction(jobs: Sequence[NewJob[Any]]) -> bool:
    """Raises TypeError unless these are jobs, and all or none of them have the option `db`."""
    for job in jobs:
        if not isinstance(job, NewJob):
            raise TypeError(f"submit_many takes jobs such as mail.job(7), not a {type(job).__name__}")
    with_db = {job._db is not None for job in jobs}
    if len(with_db) > 1:
        raise TypeError("give the option db to all jobs of submit_many, or to none")
    return True in with_db
