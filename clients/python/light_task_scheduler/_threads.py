"""Makes blocking calls for async code."""

import asyncio
import threading
from collections.abc import Callable
from concurrent.futures import Future
from contextvars import copy_context


def off_loop[Value](call: Callable[[], Value]) -> asyncio.Future[Value]:
    """Starts a thread for the call. In an outage, such calls would use up the executor that the application needs."""
    future: Future[Value] = Future()
    future.set_running_or_notify_cancel()

    def run() -> None:
        try:
            future.set_result(call())
        except BaseException as error:
            future.set_exception(error)

    threading.Thread(target=copy_context().run, args=(run,), name="lts-call", daemon=True).start()
    return asyncio.wrap_future(future)
