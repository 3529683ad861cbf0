"""Makes the checkpoints and the Sleep of one attempt follow the transactions of Django."""

from __future__ import annotations

import contextlib
import inspect
import sys
from collections import deque
from contextvars import Context
from functools import partial
from typing import Any, Callable, ContextManager, NamedTuple

from ._connections import django_connections
from ._errors import DoNotRetry, Sleep, deciding_error
from ._link import Link
from ._logs import logger

_DEFERRED_SAVE_WARNING = (
    "a checkpoint that is saved inside atomic() is stored after the commit, and dropped by a rollback; "
    "use save_now for work outside the database"
)
_SLEEP_ADVICE = "raise Sleep after the block, or make @transaction.atomic the outermost decorator of the job's function"
# The warnings that this process has given, each with the job type.
_given_warnings: set[tuple[str, str]] = set()


class _Commit:
    """The commit of all transactions that were open at one moment. `then` is called after the last."""

    def __init__(self, connections: list[Any], then: Callable[[], None] = lambda: None) -> None:
        self._then = then
        self._awaited = {each: partial(self._on_commit, each) for each in connections}
        for connection, callback in list(self._awaited.items()):
            connection.on_commit(callback)

    @property
    def is_rolled_back(self) -> bool:
        # Django has no signal for a rollback. It only removes the callbacks of the transaction or savepoint.
        return not all(
            any(entry[1] is callback for entry in reversed(connection.run_on_commit))
            for connection, callback in list(self._awaited.items())
        )

    def _on_commit(self, connection: Any) -> None:
        del self._awaited[connection]
        if not self._awaited:
            self._then()


class _DeferredSave(NamedTuple):
    number: int
    text: str
    commit: _Commit


class Transactions:
    """Without Django, no transaction is ever open, and nothing is deferred."""

    def __init__(self, link: Link, job_type: str) -> None:
        self._link = link
        self._job_type = job_type
        self._runner_connections: list[Any] = []
        # Saves that are newer than the stored one, the newest last. Some may be rolled back.
        self._deferred: deque[_DeferredSave] = deque()
        self._store_error: Exception | None = None
        # The newest Sleep, the transactions around it, and whether a checkpoint waited for them.
        self._sleep: tuple[Sleep, _Commit, bool] | None = None

    def begin(self) -> None:
        """Call it in the runner's thread. Its transactions also cover what it lets other threads save."""
        self._runner_connections = django_connections()

    def defer(self, number: int, text: str, store: Callable[[], None]) -> bool:
        """Plans `store` for after the commit. Returns False if no transaction is open."""
        self.raise_store_error()
        connections = self._open_connections()
        if not connections:
            return False
        self._warn_once(_DEFERRED_SAVE_WARNING)

        def after_commit() -> None:
            # An error here would make Django skip the application's own callbacks.
            try:
                store()
            except Exception as error:
                self._store_error = error

        self._deferred.append(_DeferredSave(number, text, _Commit(connections, after_commit)))
        self._sleep = None
        return True

    def deferred_text(self) -> str | None:
        """Returns the newest deferred checkpoint that no rollback has dropped."""
        return next((each.text for each in reversed(self._deferred.copy()) if not each.commit.is_rolled_back), None)

    def forget_deferred(self, stored_number: int) -> None:
        """Forgets the saves that the stored one replaces."""
        while self._deferred and self._deferred[0].number <= stored_number:
            self._deferred.popleft()

    def raise_store_error(self) -> None:
        error = self._store_error
        self._store_error = None
        if error:
            raise error

    def note_sleep(self, sleep: Sleep) -> None:
        """Call it where a Sleep is created. Later, nothing tells which transactions it has left."""
        self._sleep = (sleep, _Commit(self._open_connections()), self.deferred_text() is not None)

    def drops_checkpoint(self, sleep: BaseException) -> bool:
        """Whether this Sleep has rolled back work that a checkpoint describes."""
        if self._sleep and self._sleep[0] is sleep:
            _, commit, has_checkpoint = self._sleep
            return has_checkpoint and commit.is_rolled_back
        return bool(self._deferred) and self._deferred[-1].commit.is_rolled_back

    def check_sleep(self, raised: BaseException) -> None:
        """Raises if a Sleep would repeat the same work for ever. Other exceptions need no check."""
        sleep = deciding_error(raised)
        if not isinstance(sleep, Sleep):
            return
        self.raise_store_error()
        if self.drops_checkpoint(sleep):
            raise DoNotRetry(f"a Sleep has rolled back an atomic() block and the checkpoint; {_SLEEP_ADVICE}")
        if self._sleep and self._sleep[0] is sleep and self._sleep[1].is_rolled_back:
            self._warn_once(f"a Sleep has rolled back an atomic() block; to keep its writes, {_SLEEP_ADVICE}")

    def call(self, function: Callable[..., object], /, *args: Any, **kwargs: Any) -> object:
        """Calls a function. If its decorator is `atomic`, a Sleep commits that transaction."""
        block = _atomic_decorator_of(function)
        if block is None:
            return function(*args, **kwargs)
        with Surrounding(block, self):
            return self.call(getattr(function, "__wrapped__"), *args, **kwargs)

    def depth(self) -> int:
        """Returns the number of open atomic() blocks."""
        return sum(1 + len(each.savepoint_ids) for each in self._open_connections())

    def _open_connections(self) -> list[Any]:
        connections = dict.fromkeys([*django_connections(), *self._runner_connections])
        # Without autocommit, the end of a block is no commit, and Django reports none.
        return [each for each in connections if each.in_atomic_block and each.commit_on_exit]

    def _warn_once(self, text: str) -> None:
        if self._link.emit and (text, self._job_type) not in _given_warnings:
            _given_warnings.add((text, self._job_type))
            self._link.log(text, "WARN")
            # In the context of the attempt, a TaskLogHandler would add the line again.
            Context().run(logger.warning, "job %s: %s", self._job_type, text)


class Surrounding:
    """A context manager around a runner. Each exception goes on, even if the wrapped one swallows it.

    If the wrapped one opens a transaction, it sees a Sleep as a return, and so commits.
    """

    def __init__(self, wrapped: ContextManager[object], transactions: Transactions) -> None:
        self._wrapped = wrapped
        self._transactions = transactions
        self._has_transaction = False

    def __enter__(self) -> None:
        depth = self._transactions.depth()
        self._wrapped.__enter__()
        self._has_transaction = self._transactions.depth() > depth

    def __exit__(self, *failure: Any) -> None:
        error = deciding_error(failure[1])
        if self._has_transaction and isinstance(error, Sleep) and not self._transactions.drops_checkpoint(error):
            failure = (None, None, None)
        self._wrapped.__exit__(*failure)


def _atomic_decorator_of(function: object) -> Any:
    """Returns the block that `@transaction.atomic` has put around a function, or None."""
    module = sys.modules.get("django.db.transaction")
    # Django's decorator is that of contextlib.
    if not (module and inspect.isfunction(function) and function.__globals__ is vars(contextlib)):
        return None
    enclosed = inspect.getclosurevars(function).nonlocals.values()
    return next((each for each in enclosed if isinstance(each, module.Atomic)), None)
