"""Follows the transactions of each attempt in SQLAlchemy. The rollback of one that has only read loses nothing."""

import functools
import importlib
import sys
import threading
import weakref
from collections.abc import Callable
from contextvars import ContextVar
from typing import Any

from ._awaiting import is_on_event_loop
from ._connections import is_aborted_on_postgres
from ._sql_writes import confirms_write, shows_write, sqlite_changes
from ._step_try import StepTry, current_try
from ._threads import off_loop

# These write nothing, and a query after them could fix the snapshot too early.
_PREPARING_COMMANDS = ("SET", "LOCK")
_lock = threading.RLock()


class Level:
    """Work that is committed or rolled back together: a transaction, a savepoint, or what a session has not flushed."""

    def __init__(self) -> None:
        self.has_written = False
        #: Whether a statement has failed, which may have been a write.
        self.has_failed = False
        self.commits: list[Commit] = []


class Commit:
    """The commit of all levels that were open at one moment. `then` is called after the last."""

    def __init__(self, awaited: list[Level], then: Callable[[], None] = lambda: None) -> None:
        self.then = then
        self.is_rolled_back = False
        self.awaited = 0
        self.wait_for(awaited)

    def wait_for(self, levels: list[Level]) -> None:
        self.awaited += len(levels)
        for level in levels:
            level.commits.append(self)


class _Transaction:
    """That of a connection or a session."""

    def __init__(self, is_session: bool) -> None:
        self.is_session = is_session
        #: The innermost is last. A session has only one.
        self.levels = [Level()]
        #: The thread and the step that have used it last. None stands for the code outside of steps.
        self.thread = threading.current_thread()
        self.step: StepTry | None = None
        #: The count of SQLite when the innermost level became that.
        self.changes = 0

    @property
    def has_written(self) -> bool:
        return any(level.has_written for level in self.levels)

    @property
    def has_only_read(self) -> bool:
        return not any(level.has_written or level.has_failed for level in self.levels)


#: By connection or session.
_transactions: weakref.WeakKeyDictionary[Any, _Transaction] = weakref.WeakKeyDictionary()


class AttemptWrites:
    """The connections and sessions that one attempt has used."""

    def __init__(self) -> None:
        self.owners: weakref.WeakSet[Any] = weakref.WeakSet()

    def begin(self) -> None:
        _current_writes.set(self)
        if "sqlalchemy" not in sys.modules:
            return
        with _lock:
            _listen()
            # An earlier job of this thread may have left a transaction open, which goes on without any event.
            for owner, transaction in list(_transactions.items()):
                is_unchanged = transaction.has_only_read and not (transaction.is_session and _has_changes(owner))
                if transaction.thread is threading.current_thread() and is_unchanged:
                    self.owners.add(owner)
                    transaction.step = None

    def commit_of_all(self, then: Callable[[], None]) -> Commit | None:
        """Returns the commit of all writes and begin() blocks, or None if none is open."""
        self.release_readers()
        with _lock:
            awaited = []
            for owner, transaction in self._open():
                # SQLAlchemy has no public sign of a `with` block.
                is_in_block = getattr(owner, "_trans_context_manager", None) is not None
                if is_in_block or transaction.has_written:
                    awaited.append(transaction.levels[-1])
                if is_in_block and transaction.is_session:
                    awaited += _levels_of_session(owner)
            return Commit(awaited, then) if awaited else None

    def commit_of_caller(self) -> Commit | None:
        """Returns the commit of the open writes, without those of the steps that run beside the caller."""
        own = [(owner, each) for owner, each in self._open() if each.step in (None, current_try.get())]
        for owner, transaction in own:
            _look_for_writes(owner, transaction)
        with _lock:
            awaited = [level for _, each in own for level in each.levels if level.has_written]
            return Commit(awaited) if awaited else None

    def release_readers(self) -> None:
        """Ends the waits for transactions that have still not written, so that a long one holds back no checkpoint."""
        transactions = self._open()
        for owner, transaction in transactions:
            _look_for_writes(owner, transaction)
        _end([level for _, each in transactions if each.has_only_read for level in each.levels], is_lost=False)

    def _open(self) -> list[tuple[Any, _Transaction]]:
        with _lock:
            return [(owner, each) for owner in self.owners if (each := _transactions.get(owner))]


_current_writes: ContextVar[AttemptWrites | None] = ContextVar("current_writes", default=None)


def _has_changes(session: Any) -> bool:
    return bool(session.new or session.deleted) or any(map(session.is_modified, session.dirty))


def _levels_of_session(session: Any) -> list[Level]:
    """Returns the innermost level of each connection of a session."""
    # The event after_begin may be older than the attempt or the listeners.
    connections = {each[0] for each in root._connections.values()} if (root := session.get_transaction()) else set()
    return [_transactions[each].levels[-1] for each in connections if each in _transactions]


def _look_for_writes(owner: Any, transaction: _Transaction) -> None:
    if transaction.is_session:
        transaction.levels[0].has_written = _has_changes(owner)
    # Another thread may be using its connection. An async one works only inside a call of SQLAlchemy.
    elif transaction.thread is threading.current_thread() and not owner.dialect.is_async:
        _ask_database(owner, transaction)


def _ask_database(connection: Any, transaction: _Transaction) -> None:
    if transaction.has_written or connection.closed or connection.invalidated:
        return
    level = transaction.levels[-1]
    level.has_failed |= is_aborted_on_postgres(connection.connection.driver_connection)
    level.has_written = confirms_write(connection, transaction.changes)


def _end(levels: list[Level], is_lost: bool) -> None:
    with _lock:
        commits = [commit for level in levels for commit in level.commits]
        for level in levels:
            level.commits = []
        for commit in commits:
            commit.awaited -= 1
            commit.is_rolled_back |= is_lost
        due = [each for each in dict.fromkeys(commits) if not each.awaited and not each.is_rolled_back]
    # The newest save is stored first, and replaces the others.
    for commit in reversed(due):
        if is_on_event_loop() and (greenlets := sys.modules["sqlalchemy.util.concurrency"]).in_greenlet():
            (getattr(greenlets, "await_", None) or greenlets.await_only)(off_loop(commit.then))
        else:
            commit.then()


def _use(owner: Any, is_session: bool = False) -> _Transaction | None:
    """Notes that the caller uses a connection or session. Returns None outside of attempts."""
    if (attempt := _current_writes.get()) is None:
        return None
    is_new = owner not in _transactions
    transaction = _Transaction(is_session) if is_new else _transactions[owner]
    if is_new and not is_session:
        transaction.changes = sqlite_changes(owner)
    with _lock:
        _transactions[owner] = transaction
        attempt.owners.add(owner)
        transaction.thread, transaction.step = threading.current_thread(), current_try.get()
    return transaction


def _on_statement(connection: Any, cursor: Any, statement: str, *_: object) -> None:
    # A new engine sends its first statements outside of any transaction.
    if not (connection.in_transaction() and (transaction := _use(connection))):
        return
    if shows_write(connection, cursor, statement):
        transaction.levels[-1].has_written = True
    elif connection.dialect.is_async and not statement.lstrip().upper().startswith(_PREPARING_COMMANDS):
        _ask_database(connection, transaction)


def _on_error(context: Any) -> None:
    if context.connection is not None and (transaction := _transactions.get(context.connection)):
        transaction.levels[-1].has_failed = True


def _on_savepoint(connection: Any, *_: object) -> None:
    if transaction := _use(connection) or _transactions.get(connection):
        _ask_database(connection, transaction)
        transaction.levels.append(Level())


def _on_savepoint_end(is_released: bool, connection: Any, *_: object) -> None:
    if not (transaction := _transactions.get(connection)):
        return
    if not is_released:
        _ask_database(connection, transaction)
        transaction.changes = 0 if connection.invalidated else sqlite_changes(connection)
    with _lock:
        is_lost = not is_released and not transaction.has_only_read
        inner = transaction.levels.pop()
        # A savepoint that was set before the attempt has no level of its own.
        if not transaction.levels:
            transaction.levels.append(Level())
        if is_lost:
            _end([inner], is_lost)
        else:
            transaction.levels[-1].has_written |= inner.has_written
            transaction.levels[-1].has_failed |= inner.has_failed
            transaction.levels[-1].commits += inner.commits


def _forget(owner: Any) -> _Transaction | None:
    with _lock:
        return _transactions.pop(owner, None)


def _on_rollback(connection: Any, *_: object) -> None:
    if (transaction := _forget(connection)) and any(level.commits for level in transaction.levels):
        _ask_database(connection, transaction)
        _end(transaction.levels, is_lost=not transaction.has_only_read)


def _on_session_use(session: Any, *_: object) -> None:
    _use(session, is_session=True)


def _on_session_connection(session: Any, session_transaction: Any, connection: Any) -> None:
    """What waits for a session also waits for each connection that this takes."""
    if session_transaction.parent is None and (own := _transactions.get(session)) and (taken := _use(connection)):
        with _lock:
            for commit in own.levels[0].commits:
                commit.wait_for(taken.levels[-1:])


def _on_flush(session: Any, *_: object) -> None:
    """What has waited for the changes of a session now waits for its connections."""
    if (transaction := _transactions.get(session)) and transaction.has_written:
        with _lock:
            transaction.levels[0].has_written = False
            for commit in transaction.levels[0].commits:
                commit.wait_for(_levels_of_session(session))
        _end(transaction.levels, is_lost=False)


def _on_session_commit(session: Any) -> None:
    if not session.in_nested_transaction() and (transaction := _forget(session)):
        _end(transaction.levels, is_lost=False)


def _on_session_rollback(session: Any) -> None:
    """The session still has its changes now, but not at its end."""
    if not session.in_nested_transaction() and (transaction := _transactions.get(session)):
        transaction.levels[0].has_written |= _has_changes(session)


def _on_session_end(session: Any, session_transaction: Any) -> None:
    if not (transaction := _transactions.get(session)):
        return
    # Each flush has an inner transaction of its own.
    if session_transaction.parent is None:
        _forget(session)
        _end(transaction.levels, is_lost=transaction.has_written)
    elif session_transaction.nested and transaction.has_written:
        transaction.levels[0].has_written = False
        _end(transaction.levels, is_lost=True)


def _report_commits(transaction_class: Any) -> None:
    """The event `commit` comes before the commit, which may still fail. So the method is wrapped."""
    commit = transaction_class.commit

    @functools.wraps(commit)
    def reporting_commit(root: Any) -> None:
        connection = root.connection
        if not root.is_active or connection.invalidated or not (transaction := _forget(connection)):
            commit(root)
            return
        is_aborted, is_lost = is_aborted_on_postgres(connection.connection.driver_connection), True
        try:
            commit(root)
            is_lost = is_aborted
        finally:
            _end(transaction.levels, is_lost)

    transaction_class.commit = reporting_commit


@functools.cache
def _listen() -> None:
    sqlalchemy, orm = importlib.import_module("sqlalchemy"), importlib.import_module("sqlalchemy.orm")
    listen, engine = sqlalchemy.event.listen, sqlalchemy.Engine
    listen(engine, "begin", _use)
    listen(engine, "after_cursor_execute", _on_statement)
    listen(engine, "handle_error", _on_error)
    listen(engine, "savepoint", _on_savepoint)
    listen(engine, "release_savepoint", functools.partial(_on_savepoint_end, True))
    listen(engine, "rollback_savepoint", functools.partial(_on_savepoint_end, False))
    listen(engine, "rollback", _on_rollback)
    listen(engine, "rollback_twophase", _on_rollback)
    _report_commits(sqlalchemy.RootTransaction)
    listen(orm.Session, "after_transaction_create", _on_session_use)
    listen(orm.Session, "after_attach", _on_session_use)
    listen(orm.Session, "do_orm_execute", lambda state: _on_session_use(state.session))
    listen(orm.Session, "after_begin", _on_session_connection)
    listen(orm.Session, "after_flush_postexec", _on_flush)
    listen(orm.Session, "after_commit", _on_session_commit)
    listen(orm.Session, "after_rollback", _on_session_rollback)
    listen(orm.Session, "after_transaction_end", _on_session_end)
