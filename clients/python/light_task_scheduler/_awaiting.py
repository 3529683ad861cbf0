"""Runs awaitables on an event loop: by default one for the process, so that they can share connections and locks."""

import asyncio
import contextlib
import inspect
import os
import queue
import sys
import threading
from collections.abc import Awaitable, Callable
from concurrent.futures import Executor, Future, ThreadPoolExecutor, wait as wait_for_futures
from contextvars import copy_context
from functools import partial
from typing import Any, cast

from ._connections import drop_broken_django_connections
from ._link import Link, current_link
from ._own_tasks import cancel_own_tasks, task_creator, track_task
from ._step_try import current_try
from ._unawaited import WatchedTask, finish_started_work, note_dropped_gather, track_work

_LOOP_THREAD = "lts-asyncio"
# All slots share the executor, and runs that wait for parts must not use it up.
_MAX_EXECUTOR_THREADS = 1_000
# Turns of the loop in which the result of a blocking call reaches its runner, through gather, wait_for and the like.
_RESULT_TURNS = 100
# By process id, because a fork does not copy the thread of a loop.
_event_loops: dict[int, asyncio.AbstractEventLoop] = {}
# Has the attribute `loop` in the thread of a slot with its own event loop.
_slot = threading.local()


def is_on_event_loop() -> bool:
    if (link := current_link.get()) and link.loop:
        return link.loop is asyncio._get_running_loop()
    return threading.current_thread().name == _LOOP_THREAD


def resolve(value: object, link: Link) -> object:
    """Waits for a value until it is neither awaitable nor a future. Raises it if it is an exception."""
    while inspect.isawaitable(value) or isinstance(value, Future):
        if isinstance(value, Future):
            value = value.result()
        else:
            outcome: queue.SimpleQueue[object] = queue.SimpleQueue()
            asyncio.run_coroutine_threadsafe(_await_into(outcome, value, link), link.loop or _event_loop())
            awaited, value = value, outcome.get()
            # A cancel does not stop a call of asyncio.to_thread, which must not run beside the next attempt.
            wait_for_futures(link.thread_calls.copy())
            # Models and clients of some async libraries are awaitables whose result is themselves.
            if value is awaited:
                break
    if isinstance(value, BaseException):
        raise value
    return value


async def _await_into(outcome: queue.SimpleQueue[object], value: Awaitable[object], link: Link) -> None:
    """Cancels the awaitable at a stop. The outcome comes only after its clean-up."""
    loop, running = asyncio.get_running_loop(), asyncio.current_task()
    if running and running in link.asyncio_tasks:
        # This task is the run itself, although the worker has started it.
        link.asyncio_tasks[running] = None

    def cancel(turns: int = _RESULT_TURNS) -> None:
        if link.stop_reason == "SHUTDOWN" and (calls := link.thread_calls.copy()):
            # A call cannot be cancelled, and the next attempt would repeat it unless the runner gets its result.
            calls.pop().add_done_callback(lambda _: loop.call_soon_threadsafe(cancel))
        elif link.stop_reason == "SHUTDOWN" and turns:
            loop.call_soon(cancel, turns - 1)
        else:
            if running and not link.saw_stop and running.cancel():
                link.saw_stop = True
            for held in link.held_calls:
                held.cancel()

    link.on_stop = lambda: loop.call_soon_threadsafe(cancel)
    if link.stop_reason:
        loop.call_soon(cancel)
    try:
        result = await value
        # Hooks, which have no attempt, may start lasting tasks.
        if link.emit and (result is value or not inspect.isawaitable(result)):
            link.require_awaited()
            await finish_started_work(link)
            if link.held_calls:
                link.saw_stop = True
            link.require_awaited()
        outcome.put(result)
    except BaseException as error:
        # After a failure, asyncio.gather leaves its other tasks running.
        try:
            await cancel_own_tasks(link)
        finally:
            outcome.put(error)


def _tracked_task(loop: asyncio.AbstractEventLoop, coroutine: Any, **options: Any) -> asyncio.Task[Any]:
    task = WatchedTask(coroutine, loop=loop, **options)
    if link := current_link.get():
        creator = task_creator(loop, sys._getframe())
        track_task(link, task, creator)
        track_work(link, task, getattr(coroutine, "__qualname__", "a task"), creator)
    return task


def _is_save(func: object) -> bool:
    """Whether this is Task.save or Task.save_now, as asyncio.to_thread wraps it."""
    names = ("Task.save", "Task.save_now")
    return isinstance(func, partial) and any(getattr(each, "__qualname__", "") in names for each in func.args[:1])


def _tracked_call(default: Executor, executor: Executor | None, func: Any, *args: Any) -> asyncio.Future[Any]:
    """Replaces run_in_executor, because libraries such as Django bring their own executors."""
    def in_thread() -> object:
        drop_broken_django_connections()
        # The thread also serves other runs.
        return copy_context().run(func, *args)

    link = current_link.get()
    if link and link.emit and link.stop_reason == "SHUTDOWN" and not link.saw_stop and not _is_save(func):
        # It is cancelled with its runner, once the other tasks have got the results of their calls.
        link.held_calls.append(asyncio.get_running_loop().create_future())
        return link.held_calls[-1]
    executor = executor or default
    future = executor.submit(in_thread) if isinstance(executor, ThreadPoolExecutor) else executor.submit(func, *args)
    awaitable = asyncio.wrap_future(future)
    if step := current_try.get():
        step.thread_calls.append(future)
    if link:
        link.thread_calls.add(future)
        future.add_done_callback(link.thread_calls.discard)
        track_work(link, awaitable, getattr(func, "__qualname__", "run_in_executor"), sys._getframe(1))
    return awaitable


class SlotLoop:
    """Within `with`, the awaitables of this thread have their own event loop. It starts at its first use."""

    def __init__(self) -> None:
        self._loop: asyncio.AbstractEventLoop | None = None
        self._is_over = False

    def __enter__(self) -> None:
        _slot.loop = self

    def __exit__(self, *failure: object) -> None:
        if self._loop:
            asyncio.run_coroutine_threadsafe(self._end(), self._loop)

    def get(self) -> asyncio.AbstractEventLoop:
        if not self._loop:
            loop = asyncio.new_event_loop()
            _start_loop(loop, lambda: self._is_over)
            self._loop = loop
        return self._loop

    async def _end(self) -> None:
        if left := [each for each in asyncio.all_tasks() if each is not asyncio.current_task() and each.cancel()]:
            await asyncio.wait(left)
        self._is_over = True
        asyncio.get_running_loop().stop()


def _event_loop() -> asyncio.AbstractEventLoop:
    if own := getattr(_slot, "loop", None):
        return cast(SlotLoop, own).get()
    pid = os.getpid()
    if pid not in _event_loops:
        loop = asyncio.new_event_loop()
        if _event_loops.setdefault(pid, loop) is loop:
            _start_loop(loop, lambda: False)
        else:
            loop.close()
    return _event_loops[pid]


def _start_loop(loop: asyncio.AbstractEventLoop, is_over: Callable[[], bool]) -> None:
    threading.Thread(target=_keep_running, args=(loop, is_over), name=_LOOP_THREAD, daemon=True).start()


def _keep_running(loop: asyncio.AbstractEventLoop, is_over: Callable[[], bool]) -> None:
    asyncio.set_event_loop(loop)
    loop.set_task_factory(_tracked_task)
    loop.set_exception_handler(note_dropped_gather)

    def set_default_executor(executor: Executor) -> None:
        setattr(loop, "run_in_executor", partial(_tracked_call, executor))

    setattr(loop, "set_default_executor", set_default_executor)
    threads = ThreadPoolExecutor(_MAX_EXECUTOR_THREADS)
    set_default_executor(threads)
    while not is_over():
        # An exit in one task must not stop the others.
        with contextlib.suppress(SystemExit, KeyboardInterrupt):
            loop.run_forever()
    threads.shutdown(wait=False)
    loop.close()
