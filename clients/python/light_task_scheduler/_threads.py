"""Makes blocking calls for async code."""

import asyncio
import threading
from concurrent.futures import Future
from contextvars import copy_context
from typing import Callable, TypeVar

_Value = TypeVar("_Value")


def off_loop(call: Callable[[], _Value]) -> asyncio.Future[_Value]:
    """Starts a thread for the call. In an outage, such calls would use up the executor that the application needs."""
    future: Future[_Value] = Future()
    future.set_running_or_notify_cancel()

    def run() -> None:
        try:
            future.set_result(call())
        except BaseException as error:
            future.set_exception(error)

    threading.Thread(target=copy_context().run, args=(run,), name="lts-call", daemon=True).start()
    return asyncio.wrap_future(future)
