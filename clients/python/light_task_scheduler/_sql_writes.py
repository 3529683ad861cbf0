"""Finds out whether the transaction of a connection of SQLAlchemy has written."""

import contextlib
import re
from typing import Any

# A lock on a row assigns an id too, but only a write takes a stronger lock on the table.
_POSTGRES_WRITES = """SELECT 1 WHERE CASE WHEN txid_current_if_assigned() IS NOT NULL THEN EXISTS (
  SELECT FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'relation'
  AND mode NOT IN ('AccessShareLock', 'RowShareLock')) END"""
# PQTRANS_INTRANS of libpq, as psycopg 2 and 3 report it.
_IN_TRANSACTION = 2
# The commands that write although they return rows, as with RETURNING. Other databases give no better sign.
_WRITE_WITH_ROWS = re.compile(r"\s*(with\b.*\(\s*|with\b.*\)\s*)?(insert|update|delete|merge|replace)\s", re.I | re.S)


def shows_write(connection: Any, cursor: Any, statement: str) -> bool:
    """Whether a statement has visibly left uncommitted writes. That needs no further call."""
    has_written = cursor.description is None and cursor.rowcount > 0
    if not has_written and (cursor.description is not None or cursor.rowcount < 0):
        has_written = _WRITE_WITH_ROWS.match(statement) is not None
    return has_written and not _commits_each_statement(connection)


def sqlite_changes(connection: Any) -> int:
    """Returns the number of rows that the connection has ever changed, or 0 for another database."""
    return int(getattr(connection.connection.driver_connection, "total_changes", 0))


def confirms_write(connection: Any, earlier_changes: int) -> bool:
    """Asks SQLite or PostgreSQL. Call it only where the connection may be used."""
    if connection.dialect.name == "sqlite":
        return sqlite_changes(connection) != earlier_changes and not _commits_each_statement(connection)
    if connection.dialect.name != "postgresql" or not _is_in_postgres_transaction(connection):
        return False
    # On a broken connection, the application's next statement fails and reports that.
    with contextlib.suppress(Exception), contextlib.closing(connection.connection.cursor()) as cursor:
        cursor.execute(_POSTGRES_WRITES)
        return cursor.fetchone() is not None
    return False


def _is_in_postgres_transaction(connection: Any) -> bool:
    driver = connection.connection.driver_connection
    if hasattr(driver, "is_in_transaction"):
        return bool(driver.is_in_transaction())
    return getattr(getattr(driver, "info", None), "transaction_status", None) == _IN_TRANSACTION


def _commits_each_statement(connection: Any) -> bool:
    pooled = connection.connection
    # For SQLite, applications turn the driver's transactions off, and send BEGIN themselves.
    if isinstance(is_open := getattr(pooled.driver_connection, "in_transaction", None), bool):
        return not is_open
    try:
        return bool(connection.dialect.detect_autocommit_setting(pooled.dbapi_connection))
    except (AttributeError, NotImplementedError):
        return bool(connection.get_execution_options().get("isolation_level") == "AUTOCOMMIT")
