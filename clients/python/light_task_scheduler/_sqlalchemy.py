"""Follows the uncommitted writes of each attempt in SQLAlchemy. A transaction that has only read has none."""

import functools
import importlib
import re
import sys
import threading
import weakref
from contextvars import ContextVar
from typing import Any, Callable

from ._awaiting import is_on_event_loop
from ._connections import is_aborted_on_postgres
from ._step_try import StepTry, current_try
from ._threads import off_loop

# The commands that write although they return rows, as with RETURNING.
_WRITE_WITH_ROWS = re.compile(r"\s*(with\b.*\(\s*|with\b.*\)\s*)?(insert|update|delete|merge|replace)\s", re.I | re.S)
_lock = threading.RLock()


class Writes:
    """Writes that are committed or rolled back together."""

    def __init__(self) -> None:
        #: The steps that have made them. None stands for the code outside of steps.
        self.writers: set[StepTry | None] = set()
        self.commits: list[Commit] = []


class Commit:
    """The commit of all writes that were open at one moment. `then` is called after the last."""

    def __init__(self, awaited: list[Writes], then: Callable[[], None] = lambda: None) -> None:
        self.then = then
        self.is_rolled_back = False
        self.awaited = len(awaited)
        for writes in awaited:
            writes.commits.append(self)


#: For each connection, the writes of its transaction and of each savepoint in that.
_levels: weakref.WeakKeyDictionary[Any, list[Writes]] = weakref.WeakKeyDictionary()
#: For each session, the changes that it has not flushed.
_unflushed: weakref.WeakKeyDictionary[Any, Writes] = weakref.WeakKeyDictionary()


class AttemptWrites:
    """The connections and sessions that one attempt has used."""

    def __init__(self) -> None:
        self.connections: weakref.WeakSet[Any] = weakref.WeakSet()
        #: Each session with its connections.
        self.sessions: weakref.WeakKeyDictionary[Any, weakref.WeakSet[Any]] = weakref.WeakKeyDictionary()

    def begin(self) -> None:
        _current_writes.set(self)
        if "sqlalchemy" in sys.modules:
            with _lock:
                _listen()

    def commit_of_all(self, then: Callable[[], None]) -> Commit | None:
        """Returns None if no write is open."""
        with _lock:
            return Commit(awaited, then) if (awaited := self._open(bool)) else None

    def commit_of_caller(self) -> Commit | None:
        """Like `commit_of_all`, but leaves out the writes of the steps that run beside the caller."""
        with _lock:
            own = self._open({None, current_try.get()}.intersection)
            return Commit(own) if own else None

    def _open(self, counts: Callable[[set[StepTry | None]], object]) -> list[Writes]:
        sent = [writes for each in self.connections for writes in _levels.get(each, ()) if counts(writes.writers)]
        held = {each: writes for each in self.sessions if (writes := _unflushed.get(each)) and counts(writes.writers)}
        return sent + [writes for session, writes in held.items() if _has_changes(session)]


_current_writes: ContextVar[AttemptWrites | None] = ContextVar("current_writes", default=None)


def _has_changes(session: Any) -> bool:
    return bool(session.new or session.deleted) or any(map(session.is_modified, session.dirty))


def _end(levels: list[Writes], has_committed: bool) -> None:
    with _lock:
        commits = [commit for writes in levels for commit in writes.commits]
        for commit in commits:
            commit.awaited -= 1
            commit.is_rolled_back |= not has_committed
        due = [each for each in dict.fromkeys(commits) if not each.awaited and not each.is_rolled_back]
    # The newest save is stored first, and replaces the others.
    for commit in reversed(due):
        if is_on_event_loop() and (greenlets := sys.modules["sqlalchemy.util.concurrency"]).in_greenlet():
            (getattr(greenlets, "await_", None) or greenlets.await_only)(off_loop(commit.then))
        else:
            commit.then()


def _commits_each_statement(connection: Any) -> bool:
    pooled = connection.connection
    # For SQLite, applications turn the driver's transactions off, and send BEGIN themselves.
    if isinstance(is_open := getattr(pooled.driver_connection, "in_transaction", None), bool):
        return not is_open
    try:
        return bool(connection.dialect.detect_autocommit_setting(pooled.dbapi_connection))
    except (AttributeError, NotImplementedError):
        return bool(connection.get_execution_options().get("isolation_level") == "AUTOCOMMIT")


def _on_statement(connection: Any, cursor: Any, statement: str, *_: object) -> None:
    if (attempt := _current_writes.get()) is None:
        return
    has_written = cursor.description is None and cursor.rowcount > 0
    if not has_written and (cursor.description is not None or cursor.rowcount < 0):
        has_written = _WRITE_WITH_ROWS.match(statement) is not None
    if has_written and not _commits_each_statement(connection):
        with _lock:
            attempt.connections.add(connection)
            _levels.setdefault(connection, [Writes()])[-1].writers.add(current_try.get())


def _on_savepoint(connection: Any, *_: object) -> None:
    if _current_writes.get() or connection in _levels:
        with _lock:
            _levels.setdefault(connection, [Writes()]).append(Writes())


def _on_savepoint_end(is_released: bool, connection: Any, *_: object) -> None:
    with _lock:
        levels = _levels.get(connection)
        if not levels:
            return
        # A savepoint that was set before the attempt has no level of its own.
        inner = levels.pop()
        if not levels:
            levels.append(Writes())
        if is_released:
            levels[-1].writers |= inner.writers
            levels[-1].commits += inner.commits
        else:
            _end([inner], False)


def _on_rollback(connection: Any) -> None:
    _end(_levels.pop(connection, []), False)


def _on_session_use(session: Any, *_: object) -> None:
    if attempt := _current_writes.get():
        with _lock:
            attempt.sessions.setdefault(session, weakref.WeakSet())
            _unflushed.setdefault(session, Writes()).writers.add(current_try.get())


def _on_session_connection(session: Any, transaction: object, connection: Any) -> None:
    if (attempt := _current_writes.get()) and session in attempt.sessions:
        with _lock:
            attempt.sessions[session].add(connection)


def _on_flush(session: Any, *_: object) -> None:
    """What has waited for the changes of a session now waits for its connections."""
    if not ((attempt := _current_writes.get()) and (flushed := _unflushed.get(session)) and flushed.commits):
        return
    with _lock:
        levels = [_levels[each][-1] for each in attempt.sessions.get(session, ()) if each in _levels]
        for writes in levels:
            writes.commits += flushed.commits
        for commit in flushed.commits:
            commit.awaited += len(levels)
    _end_unflushed(session, True)


def _on_session_end(session: Any, transaction: Any) -> None:
    # Each flush has an inner transaction of its own.
    if transaction.parent is None or transaction.nested:
        _end_unflushed(session, False)
    if transaction.parent is None:
        _unflushed.pop(session, None)


def _end_unflushed(session: Any, has_committed: bool) -> None:
    if unflushed := _unflushed.get(session):
        ended = Writes()
        ended.commits, unflushed.commits = unflushed.commits, []
        _end([ended], has_committed)


def _report_commits(transaction_class: Any) -> None:
    """The event `commit` comes before the commit, which may still fail. So the method is wrapped."""
    commit = transaction_class.commit

    @functools.wraps(commit)
    def reporting_commit(transaction: Any) -> None:
        connection = transaction.connection
        if connection not in _levels or not transaction.is_active or connection.invalidated:
            commit(transaction)
            return
        is_aborted = is_aborted_on_postgres(connection.connection.driver_connection)
        levels, has_committed = _levels.pop(connection), False
        try:
            commit(transaction)
            has_committed = not is_aborted
        finally:
            _end(levels, has_committed)

    transaction_class.commit = reporting_commit


@functools.cache
def _listen() -> None:
    sqlalchemy, orm = importlib.import_module("sqlalchemy"), importlib.import_module("sqlalchemy.orm")
    listen, engine = sqlalchemy.event.listen, sqlalchemy.Engine
    listen(engine, "after_cursor_execute", _on_statement)
    listen(engine, "savepoint", _on_savepoint)
    listen(engine, "release_savepoint", functools.partial(_on_savepoint_end, True))
    listen(engine, "rollback_savepoint", functools.partial(_on_savepoint_end, False))
    listen(engine, "rollback", _on_rollback)
    listen(engine, "rollback_twophase", lambda connection, *_: _on_rollback(connection))
    _report_commits(sqlalchemy.RootTransaction)
    listen(orm.Session, "after_transaction_create", _on_session_use)
    listen(orm.Session, "after_attach", _on_session_use)
    listen(orm.Session, "after_begin", _on_session_connection)
    listen(orm.Session, "after_flush_postexec", _on_flush)
    listen(orm.Session, "after_commit", lambda session: _end_unflushed(session, True))
    listen(orm.Session, "after_transaction_end", _on_session_end)
