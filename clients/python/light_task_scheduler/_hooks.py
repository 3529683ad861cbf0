"""The hooks that an App or a Worker can register."""

import contextlib
import inspect
from collections.abc import Callable
from typing import Any

from ._app.context import JobContext


class Hooks:
    def __init__(self) -> None:
        self._start_hooks: list[Callable[[], object]] = []
        self._around_hooks: list[Callable[[JobContext], contextlib.AbstractContextManager[object]]] = []
        self._error_hooks: list[Callable[[JobContext, BaseException], object]] = []
        self._stop_hooks: list[Callable[[], object]] = []

    def on_start[Hook: Callable[[], object]](self, hook: Hook) -> Hook:
        """Registers a function that each process with runners calls before its first job. It may be async."""
        self._start_hooks.append(hook)
        return hook

    def on_stop[Hook: Callable[[], object]](self, hook: Hook) -> Hook:
        """Registers a function that each such process calls at its end, unless it is killed. It may be async."""
        self._stop_hooks.append(hook)
        return hook

    def on_error[Hook: Callable[[JobContext, BaseException], object]](self, hook: Hook) -> Hook:
        """Registers a function that gets each attempt that fails or times out, with its exception. It may be async.

        `Sleep`, `RetryLater`, a cancel and a shutdown are no failures. It runs inside the `around` hooks.
        """
        self._error_hooks.append(hook)
        return hook

    def around[Hook: Callable[[JobContext], object]](self, hook: Hook) -> Hook:
        """Registers a function that gets each attempt, and yields once for its job or returns a context manager.

        It sees the job's exception. A `Sleep` is no failure, and a durable job that is suspended has returned.
        """
        if inspect.iscoroutinefunction(hook) or inspect.isasyncgenfunction(hook):
            raise ValueError("an around hook cannot be async; a plain one also surrounds async runners")
        enter: Callable[[JobContext], Any] = hook
        if inspect.isgeneratorfunction(hook):
            enter = contextlib.contextmanager(enter)
        self._around_hooks.append(enter)
        return hook
