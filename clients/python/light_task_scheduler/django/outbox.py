"""The table lts_submit in Django: its migration, its system checks, and the jobs that still wait in it."""

import json
import time
from collections.abc import Sequence
from typing import Any
from urllib.parse import quote

from django.conf import settings as project
from django.core import checks
from django.db import Error, NotSupportedError, connections, router
from django.db.migrations.operations.base import Operation

from .._outbox import ROW_ID_SQL
from .._values import Json
from .schema import SCHEMAS

_MAX_WAIT_SECONDS = 300


class CreateSubmitTable(Operation):
    """Creates the tables of `lts outbox schema`. Its reversal keeps them, because jobs may wait in them."""

    def state_forwards(self, app_label: str, state: Any) -> None:
        """The tables have no model."""

    def database_forwards(self, app_label: str, schema_editor: Any, from_state: Any, to_state: Any) -> None:
        connection = schema_editor.connection
        if not router.allow_migrate(connection.alias, app_label):
            return
        if connection.vendor not in SCHEMAS:
            raise NotSupportedError(f"lts_submit needs PostgreSQL, MySQL, MariaDB or SQLite, not {connection.vendor}")
        for statement in SCHEMAS[connection.vendor].split(";\n")[:-1]:
            schema_editor.execute(statement, params=None)

    def database_backwards(self, app_label: str, schema_editor: Any, from_state: Any, to_state: Any) -> None:
        """Keeps the tables."""

    def describe(self) -> str:
        return "Create the table lts_submit"


def check_relay(databases: Sequence[str] | None = None, **_: object) -> list[Any]:
    """Warns of rows that no relay takes. The scheduler cannot report a relay that has never started."""
    found = []
    for alias in databases or ():
        try:
            seconds = _longest_wait(connections[alias])
        except Error:
            # This check must not fail a command. Django reports a broken database where it needs it.
            continue
        if seconds > _MAX_WAIT_SECONDS:
            message = f"A job has waited for {seconds:.0f} s in the table lts_submit of the database {alias!r}."
            found.append(checks.Warning(message, hint="Check that `lts relay` runs for it.", id="lts.W001"))
    return found


def check_transaction_mode(databases: Sequence[str] | None = None, **_: object) -> list[Any]:
    """Refuses an outbox on SQLite whose transactions begin as readers. Those fail at once if the relay has written."""
    backends = getattr(project, "TASKS", {}).values()
    named = {each.get("OPTIONS", {}).get("JOB", {}).get("db") for each in backends}
    return [
        checks.Error(
            f'A relay would make transactions of the SQLite database {alias!r} fail with "database is locked".',
            hint=f'Set "transaction_mode": "IMMEDIATE" in DATABASES["{alias}"]["OPTIONS"].',
            id="lts.E001",
        )
        for alias, database in connections.settings.items()
        if _is_deferred(database) and (alias in named or alias in (databases or ()) and _has_table(connections[alias]))
    ]


def _is_deferred(database: Json) -> bool:
    mode = database["OPTIONS"].get("transaction_mode") or "DEFERRED"
    return database["ENGINE"].endswith(("sqlite3", "spatialite")) and mode.upper() == "DEFERRED"


def _has_table(connection: Any) -> bool:
    return "lts_submit" in connection.introspection.table_names()


def _longest_wait(connection: Any) -> float:
    if not _has_table(connection):
        return 0
    with connection.cursor() as cursor:
        cursor.execute("SELECT created_at FROM lts_submit WHERE error IS NULL ORDER BY seq LIMIT 1")
        row = cursor.fetchone()
    return time.time() - int(row[0]) / 1000 if row else 0


def find_row(alias: str, instance_id: str) -> Json | None:
    """Returns `job`, `created_at` and `error` of a job that has not left the table."""
    with connections[alias].cursor() as cursor:
        cursor.execute(f"SELECT job, created_at, error FROM lts_submit WHERE {ROW_ID_SQL} = %s", [instance_id])
        row = cursor.fetchone()
    return {"job": json.loads(row[0]), "created_at": row[1], "error": row[2]} if row else None


def database_url(alias: str) -> str:
    """Returns the URL by which a relay reaches a database of Django, which in a test is the test database."""
    connection = connections[alias]
    settings = connection.settings_dict
    if connection.vendor == "sqlite":
        if connection.is_in_memory_db():
            advice = f'give DATABASES["{alias}"] a file, with "TEST": {{"NAME": "test.sqlite3"}}'
            raise ValueError(f"no relay reaches a database in memory; {advice}")
        return f"sqlite:{settings['NAME']}"
    user = ":".join(quote(settings[name], safe="") for name in ("USER", "PASSWORD") if settings[name])
    place = quote(settings["HOST"] or "localhost", safe="") + (f":{settings['PORT']}" if settings["PORT"] else "")
    scheme = "postgres" if connection.vendor == "postgresql" else "mysql"
    return f"{scheme}://{user}{user and '@'}{place}/{quote(settings['NAME'], safe='')}"
