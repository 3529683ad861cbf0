"""Finds async work that a runner has not awaited. Python only prints a warning for it."""

from __future__ import annotations

import asyncio
import functools
import gc
import inspect
import os
import re
import sys
import threading
import warnings
from types import CodeType
from typing import Any

from ._link import Link, current_link

_NEVER_AWAITED = "coroutine '(.*)' was never awaited"


def _is_application_code(code: CodeType | None) -> bool:
    """Libraries keep background tasks on purpose, as in a pool of connections."""
    standard = os.path.dirname(os.__file__)
    return code is not None and not (code.co_filename.startswith(standard) or "-packages" in code.co_filename)


def has_unread_error(task: asyncio.Task[Any]) -> bool:
    # Task.exception() would mark it as read.
    return bool(getattr(task, "_log_traceback", False))


def note_unawaited_tasks(link: Link) -> None:
    """Notes the tasks that have failed unnoticed or have not begun, when their runner returns."""
    for task in link.asyncio_tasks:
        coroutine: Any = task.get_coro()
        if _is_application_code(getattr(coroutine, "cr_code", None)) and not getattr(task, "_must_cancel", False):
            if has_unread_error(task) or inspect.getcoroutinestate(coroutine) == inspect.CORO_CREATED:
                link.unawaited = coroutine.__qualname__


@functools.cache
def watch_dropped_coroutines() -> None:
    """Notes each coroutine that a runner drops before it has begun."""
    former, collector = sys.unraisablehook, threading.local()

    def on_unraisable(event: Any) -> None:
        former(event)
        link, found = current_link.get(), re.match(_NEVER_AWAITED, str(event.exc_value))
        # The garbage collector also drops the coroutines of other runs.
        if link and found and getattr(collector, "phase", "") != "start":
            if _is_application_code(sys._getframe(1).f_code):
                link.unawaited = found[1]

    gc.callbacks.append(lambda phase, _: setattr(collector, "phase", phase))
    # As an error, the warning goes to that hook each time, and is raised in no code.
    warnings.filterwarnings("error", _NEVER_AWAITED, RuntimeWarning)
    sys.unraisablehook = on_unraisable
