"""Makes the checkpoints and the Sleep of one attempt follow the transactions of Django and SQLAlchemy."""

import sys
from collections.abc import Callable
from contextvars import Context, ContextVar
from functools import partial, wraps
from typing import Any, NamedTuple

from ._connections import django_connections, is_aborted_on_postgres
from ._errors import Sleep, deciding_error, open_commit
from ._link import Link
from ._logs import logger
from ._sqlalchemy import AttemptWrites, Commit

_DEFERRED_SAVE_WARNING = (
    "a checkpoint that is saved inside a transaction is stored after the commit, and dropped by a rollback; "
    "use save_now for work that this rollback would not undo, such as a mail"
)
# The job types for which this process has given that warning.
_warned_types: set[str] = set()
_current_transactions: ContextVar[Transactions | None] = ContextVar("current_transactions", default=None)


class _Commit:
    """The commit of all transactions that were open at one moment. `then` is called after the last."""

    def __init__(self, connections: list[Any], then: Callable[[], None]) -> None:
        self._then = then
        self._awaited = {each: partial(self._on_commit, each) for each in connections}
        for connection, callback in list(self._awaited.items()):
            connection.on_commit(callback)
            # Django skips the callbacks after one that fails, so this one goes before those of the application.
            connection.run_on_commit.insert(0, connection.run_on_commit.pop())

    @property
    def awaited(self) -> int:
        return len(self._awaited)

    @property
    def is_rolled_back(self) -> bool:
        # Django has no signal for a rollback. It only removes the callbacks of the transaction or savepoint.
        return not all(
            any(entry[1] is callback for entry in connection.run_on_commit)
            for connection, callback in list(self._awaited.items())
        )

    def _on_commit(self, connection: Any) -> None:
        del self._awaited[connection]
        if not self._awaited:
            self._then()


class _DeferredSave(NamedTuple):
    number: int
    text: str
    commits: list[_Commit | Commit]

    @property
    def is_rolled_back(self) -> bool:
        return any(each.is_rolled_back for each in self.commits)


class Transactions:
    """Without those libraries, no transaction is ever open, and nothing is deferred."""

    def __init__(self, link: Link, job_type: str) -> None:
        self._link = link
        self._job_type = job_type
        self._runner_connections: list[Any] = []
        # Saves that are newer than the stored one, the newest last. Some may be rolled back.
        self._deferred: list[_DeferredSave] = []
        self.writes = AttemptWrites()
        self._stored_number = 0
        self._store_error: Exception | None = None
        # The Sleep whose transaction was rolled back with a checkpoint, if there is one.
        self._futile_sleep: BaseException | None = None

    def begin(self) -> None:
        """Call it in the runner's thread. Its transactions also cover what it lets other threads save."""
        self._runner_connections = django_connections()
        _current_transactions.set(self)
        _let_sleeps_commit()
        self.writes.begin()
        open_commit.set(self.writes.commit_of_caller)

    def defer(self, number: int, text: str, store: Callable[[], None]) -> bool:
        """Plans `store` for after the commit. Returns False if no transaction is open."""
        self.raise_store_error()
        commits: list[_Commit | Commit] = []

        def after_commit() -> None:
            # The newest save of a commit is stored first, and replaces the others.
            if number <= self._stored_number or any(each.awaited or each.is_rolled_back for each in commits):
                return
            # An error here would make Django skip the application's own callbacks.
            try:
                store()
            except Exception as error:
                self._store_error = error

        if connections := self._open_connections():
            commits.append(_Commit(connections, after_commit))
        if commit := self.writes.commit_of_all(after_commit):
            commits.append(commit)
        if commits:
            self._warn_of_deferred_save()
            self._deferred.append(_DeferredSave(number, text, commits))
        return bool(commits)

    def deferred_text(self) -> str | None:
        """Returns the newest deferred checkpoint that no rollback has dropped."""
        save = self._newest_deferred()
        return save.text if save else None

    def forget_deferred(self, stored_number: int) -> None:
        """Forgets the saves that the stored one replaces."""
        self._stored_number = stored_number
        del self._deferred[:sum(each.number <= stored_number for each in self._deferred)]

    def raise_store_error(self) -> None:
        error = self._store_error
        self._store_error = None
        if error:
            raise error

    def commit_block(self, commit: Callable[[], object], using: str | None, sleep: Sleep | None) -> None:
        """Ends an atomic() block that a return or a Sleep leaves. Django still rolls back a marked one."""
        checkpoint = self._newest_deferred()
        if checkpoint:
            _mark_if_aborted(sys.modules["django.db.transaction"].get_connection(using))
        commit()
        if sleep and checkpoint and checkpoint.is_rolled_back:
            self._futile_sleep = sleep

    def check_sleep(self, raised: BaseException, *, may_still_commit: bool = False) -> None:
        """Stores a checkpoint that waits only for readers. Raises if a Sleep would repeat the same work for ever."""
        if not may_still_commit and self._newest_deferred():
            self.writes.release_readers()
        sleep = deciding_error(raised)
        if not isinstance(sleep, Sleep):
            return
        self.raise_store_error()
        if error := sleep._lost_writes_error(may_still_commit):
            raise error
        if sleep is self._futile_sleep:
            # A sleep uses no retry, so the run could repeat the same work for ever.
            raise RuntimeError("the job cannot sleep, because a rollback has dropped its last checkpoint")

    def _newest_deferred(self) -> _DeferredSave | None:
        return next((each for each in reversed(self._deferred) if not each.is_rolled_back), None)

    def _open_connections(self) -> list[Any]:
        connections = dict.fromkeys([*django_connections(), *self._runner_connections])
        # Without autocommit, the end of a block is no commit, and Django reports none.
        return [each for each in connections if each.in_atomic_block and each.commit_on_exit]

    def _warn_of_deferred_save(self) -> None:
        if self._link.emit and self._job_type not in _warned_types:
            _warned_types.add(self._job_type)
            self._link.log(_DEFERRED_SAVE_WARNING, "WARN")
            # In the context of the attempt, a TaskLogHandler would add the line again.
            Context().run(logger.warning, "job %s: %s", self._job_type, _DEFERRED_SAVE_WARNING)


def _mark_if_aborted(connection: Any) -> None:
    """Django would take the rollback of an aborted transaction for a commit."""
    # The release of a savepoint fails with an error instead.
    if is_aborted_on_postgres(connection.connection) and not connection.savepoint_ids:
        connection.needs_rollback = True


def _let_sleeps_commit() -> None:
    """Makes atomic() treat the Sleep of a running job as a return.

    Django rolls back for every exception, and has no setting or hook to exempt one. So the end of its blocks is
    wrapped, once in each process that runs jobs. Other exceptions, and code outside of jobs, reach Django unchanged.
    """
    module = sys.modules.get("django.db.transaction")
    if module is None or hasattr(module.Atomic.__exit__, "lets_sleeps_commit"):
        return
    end_block = module.Atomic.__exit__

    @wraps(end_block)
    def end_block_of_job(block: Any, kind: object, error: BaseException | None, traceback: object) -> object:
        transactions = _current_transactions.get()
        cause = None if error is None else deciding_error(error)
        sleep = cause if isinstance(cause, Sleep) else None
        if transactions is None or (kind is not None and sleep is None):
            return end_block(block, kind, error, traceback)
        transactions.commit_block(partial(end_block, block, None, None, None), block.using, sleep)
        return None

    setattr(end_block_of_job, "lets_sleeps_commit", True)
    module.Atomic.__exit__ = end_block_of_job
