"""The block within which the worker of a test runs."""

import asyncio
from contextlib import AbstractContextManager

from .._threads import off_loop
from .._worker import Worker


class RunningWorker:
    """Use `with` in a plain test, and `async with` in an async one, whose event loop then runs the async jobs."""

    def __init__(self, worker: Worker, running: AbstractContextManager[Worker], has_async_jobs: bool) -> None:
        self._worker, self._running, self._has_async_jobs = worker, running, has_async_jobs

    def __enter__(self) -> Worker:
        # `with` cannot let the loop turn while the worker starts and stops.
        if self._has_async_jobs and asyncio._get_running_loop():
            raise RuntimeError("in an async test, write `async with lts.worker(app)`, which runs jobs on its loop")
        return self._running.__enter__()

    def __exit__(self, *failure: object) -> None:
        self._running.__exit__(None, None, None)

    async def __aenter__(self) -> Worker:
        self._worker._use_running_loop()
        return await off_loop(self._running.__enter__)

    async def __aexit__(self, *failure: object) -> None:
        await off_loop(self.__exit__)
