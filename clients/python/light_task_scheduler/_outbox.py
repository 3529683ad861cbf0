"""Inserts jobs into the table lts_submit, on a connection of the application. A relay submits them after the commit."""

import contextlib
import importlib
import inspect
import json
import warnings
from typing import Any, NamedTuple

from ._job_checks import check_job
from ._jobs import new_job
from ._namespace import in_namespace
from ._played import Played
from ._values import Json

_INSERT_SQL = "INSERT INTO lts_submit (node_group, job) VALUES ({}, {})"
#: SQL for the instance_id of a row that `new_row` has written, in all databases.
ROW_ID_SQL = "substr(job, 17, 36)"


class SubmitRow(NamedTuple):
    instance_id: str
    node_group: str
    job: str


def new_row(namespace: str, given: Json) -> SubmitRow:
    """Checks a job, and returns its row. The JSON is ASCII, which a connection of any character set keeps."""
    job = in_namespace(namespace, new_job(given))
    check_job(job)
    if Played.consoles and not Played.has_outbox:
        warnings.warn("this job will not run, because the test relays no lts_submit; define the fixture lts_outbox")
    text = json.dumps({"instance_id": job["instance_id"], **job}, allow_nan=False, separators=(",", ":"))
    return SubmitRow(job["instance_id"], job["node_group"], text)


def insert_row(db: Any, row: SubmitRow) -> None:
    """`db` is an alias of Django, a connection or session of SQLAlchemy, or a connection of the DB-API."""
    if isinstance(db, str):
        db = importlib.import_module("django.db").connections[db]
    if not hasattr(db, "commit"):
        raise TypeError(f"db is a {type(db).__name__}; give the connection or session of your transaction")
    if inspect.iscoroutinefunction(db.commit):
        raise TypeError(f"db is a {type(db).__name__}, which is async; use asubmit, with SQLAlchemy")
    if _is_from(db, "sqlalchemy"):
        db.execute(*_sqlalchemy_insert(row))
        return
    mark = "?" if _is_from(db, "sqlite3") else "%s"
    with contextlib.closing(db.cursor()) as cursor:
        cursor.execute(_INSERT_SQL.format(mark, mark), (row.node_group, row.job))


async def ainsert_row(db: Any, row: SubmitRow) -> None:
    """`db` is an alias of Django, or an async connection or session of SQLAlchemy."""
    if isinstance(db, str):
        # Django's own async queries reach the caller's connection in the same way.
        await importlib.import_module("asgiref.sync").sync_to_async(insert_row)(db, row)
    elif _is_from(db, "sqlalchemy") and inspect.iscoroutinefunction(getattr(db, "commit", None)):
        await db.execute(*_sqlalchemy_insert(row))
    else:
        advice = "give an AsyncConnection or AsyncSession of SQLAlchemy, or use submit"
        raise TypeError(f"db is a {type(db).__name__}; {advice}")


def _is_from(db: object, package: str) -> bool:
    return any(each.__module__.partition(".")[0] == package for each in type(db).__mro__)


def _sqlalchemy_insert(row: SubmitRow) -> tuple[object, Json]:
    statement = importlib.import_module("sqlalchemy").text(_INSERT_SQL.format(":node_group", ":job"))
    return statement, {"node_group": row.node_group, "job": row.job}
