"""Handles the signals that ask a process to end."""

from __future__ import annotations

import contextlib
import os
import signal
import threading
from collections.abc import Iterator
from typing import Callable


@contextlib.contextmanager
def on_signals(callback: Callable[[], None], *wanted: int) -> Iterator[None]:
    """Calls back at these signals. Only the main thread can do so."""
    numbers = wanted if threading.current_thread() is threading.main_thread() else ()
    pid = os.getpid()

    def on_signal(number: int, _frame: object) -> None:
        if os.getpid() == pid:
            return callback()
        # A process that a runner has forked inherits this handler, and multiprocessing ends it with SIGTERM.
        signal.signal(number, signal.SIG_DFL)
        signal.raise_signal(number)

    former = {number: signal.signal(number, on_signal) for number in numbers}
    try:
        yield
    finally:
        for number, handler in former.items():
            signal.signal(number, handler)
