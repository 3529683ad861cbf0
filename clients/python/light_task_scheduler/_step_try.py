"""The running try of a durable step."""

import asyncio
from collections.abc import Callable
from concurrent.futures import Executor, Future
from contextvars import ContextVar
from typing import Any


class StepTry:
    def __init__(self) -> None:
        #: Whether its work has learned of a stop, so that it may be incomplete.
        self.saw_stop = False
        self.is_marked_done = False
        #: The calls that its work has given to executors. A cancel does not stop them.
        self.thread_calls: list[Future[Any] | asyncio.Future[Any]] = []

    @property
    def may_be_cut_short(self) -> bool:
        return self.saw_stop and not self.is_marked_done


current_try: ContextVar[StepTry | None] = ContextVar("current_try", default=None)


def track_step_calls(loop: asyncio.AbstractEventLoop) -> None:
    """Lets the application's event loop report the thread calls of steps, as the worker's own loops do."""
    run = loop.run_in_executor
    if hasattr(run, "tracks_steps"):
        return

    def run_in_executor(executor: Executor | None, func: Callable[..., Any], *args: Any) -> asyncio.Future[Any]:
        call = run(executor, func, *args)
        if (step := current_try.get()) is None:
            return call
        step.thread_calls.append(call)
        # A cancelled future would hide the end of its thread.
        return asyncio.shield(call)

    setattr(run_in_executor, "tracks_steps", True)
    setattr(loop, "run_in_executor", run_in_executor)
