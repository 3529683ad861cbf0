"""Handles the signals that ask a process to end."""

import contextlib
import os
import signal
import threading
from collections.abc import Callable, Iterator


class _Handler:
    def __init__(self, callback: Callable[[], None]) -> None:
        self._callback = callback

    def __call__(self, _number: int, _frame: object) -> None:
        self._callback()


def _drop_inherited_handlers() -> None:
    """Lets a signal end a process that a runner has forked, as multiprocessing expects of SIGTERM.

    The inherited handler cannot do that itself: after a fork outside the main thread, Python may never call it.
    """
    for number in (signal.SIGTERM, signal.SIGINT):
        if isinstance(signal.getsignal(number), _Handler):
            signal.signal(number, signal.SIG_DFL)


# Windows has no fork.
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_drop_inherited_handlers)


@contextlib.contextmanager
def on_signals(callback: Callable[[], None], *wanted: int) -> Iterator[None]:
    """Calls back at these signals, which are SIGTERM or SIGINT. Only the main thread can do so."""
    numbers = wanted if threading.current_thread() is threading.main_thread() else ()
    former = {number: signal.signal(number, _Handler(callback)) for number in numbers}
    try:
        yield
    finally:
        for number, handler in former.items():
            signal.signal(number, handler)
