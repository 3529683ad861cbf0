"""Runs awaitables on the one event loop of the process, so that they can share connections and locks."""

from __future__ import annotations

import asyncio
import contextlib
import inspect
import os
import queue
import sys
import threading
from collections.abc import Awaitable
from concurrent.futures import Executor, Future, ThreadPoolExecutor, wait as wait_for_futures
from functools import partial
from typing import Any

from ._connections import drop_broken_django_connections
from ._link import Link, current_link
from ._unawaited import (
    WatchedTask,
    finish_started_work,
    has_unread_error,
    note_dropped_gather,
    note_unawaited_tasks,
    track_work,
)

_LOOP_THREAD = "lts-asyncio"
# All slots share the executor, and runs that wait for parts must not use it up.
_MAX_EXECUTOR_THREADS = 1_000
# Turns of the loop in which the result of a blocking call reaches its runner, through gather, wait_for and the like.
_RESULT_TURNS = 100
# By process id, because a fork does not copy the thread of a loop.
_event_loops: dict[int, asyncio.AbstractEventLoop] = {}


def is_on_event_loop() -> bool:
    return threading.current_thread().name == _LOOP_THREAD


def resolve(value: object, link: Link) -> object:
    """Waits for a value until it is neither awaitable nor a future. Raises it if it is an exception."""
    while inspect.isawaitable(value) or isinstance(value, Future):
        if isinstance(value, Future):
            value = value.result()
        else:
            outcome: queue.SimpleQueue[object] = queue.SimpleQueue()
            asyncio.run_coroutine_threadsafe(_await_into(outcome, value, link), _event_loop())
            value = outcome.get()
            # A cancel does not stop a call of asyncio.to_thread, which must not run beside the next attempt.
            wait_for_futures(link.thread_calls.copy())
    if isinstance(value, BaseException):
        raise value
    return value


async def _await_into(outcome: queue.SimpleQueue[object], value: Awaitable[object], link: Link) -> None:
    """Cancels the awaitable at a stop. The outcome comes only after its clean-up."""
    loop, running = asyncio.get_running_loop(), asyncio.current_task()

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
        if link.emit and not inspect.isawaitable(result):
            note_unawaited_tasks(link)
            link.require_awaited()
            await finish_started_work(link)
            if link.held_calls:
                link.saw_stop = True
            link.require_awaited()
        outcome.put(result)
    except BaseException as error:
        # After a failure, asyncio.gather leaves its other tasks running.
        try:
            if others := [each for each in link.asyncio_tasks if each is not running and each.cancel()]:
                await asyncio.wait(others)
        finally:
            outcome.put(error)


def _tracked_task(loop: asyncio.AbstractEventLoop, coroutine: Any, **options: Any) -> asyncio.Task[Any]:
    task = WatchedTask(coroutine, loop=loop, **options)
    if link := current_link.get():
        tasks, is_run = link.asyncio_tasks, link.emit is not None
        tasks.add(task)
        task.add_done_callback(lambda done: None if is_run and has_unread_error(done) else tasks.discard(done))
        track_work(link, task, getattr(coroutine, "__qualname__", "a task"), sys._getframe(1))
    return task


def _is_save(func: object) -> bool:
    """Whether this is Task.save, as asyncio.to_thread wraps it."""
    return isinstance(func, partial) and any(getattr(each, "__qualname__", "") == "Task.save" for each in func.args[:1])


def _tracked_call(default: Executor, executor: Executor | None, func: Any, *args: Any) -> asyncio.Future[Any]:
    """Replaces run_in_executor, because libraries such as Django bring their own executors."""
    def in_thread() -> object:
        drop_broken_django_connections()
        return func(*args)

    link = current_link.get()
    if link and link.emit and link.stop_reason == "SHUTDOWN" and not link.saw_stop and not _is_save(func):
        # It is cancelled with its runner, once the other tasks have got the results of their calls.
        link.held_calls.append(asyncio.get_running_loop().create_future())
        return link.held_calls[-1]
    executor = executor or default
    future = executor.submit(in_thread) if isinstance(executor, ThreadPoolExecutor) else executor.submit(func, *args)
    awaitable = asyncio.wrap_future(future)
    if link:
        link.thread_calls.add(future)
        future.add_done_callback(link.thread_calls.discard)
        track_work(link, awaitable, getattr(func, "__qualname__", "run_in_executor"), sys._getframe(1))
    return awaitable


def _event_loop() -> asyncio.AbstractEventLoop:
    pid = os.getpid()
    if pid not in _event_loops:
        loop = asyncio.new_event_loop()
        if _event_loops.setdefault(pid, loop) is loop:
            threading.Thread(target=_keep_running, args=(loop,), name=_LOOP_THREAD, daemon=True).start()
        else:
            loop.close()
    return _event_loops[pid]


def _keep_running(loop: asyncio.AbstractEventLoop) -> None:
    asyncio.set_event_loop(loop)
    loop.set_task_factory(_tracked_task)
    loop.set_exception_handler(note_dropped_gather)

    def set_default_executor(executor: Executor) -> None:
        setattr(loop, "run_in_executor", partial(_tracked_call, executor))

    setattr(loop, "set_default_executor", set_default_executor)
    set_default_executor(ThreadPoolExecutor(_MAX_EXECUTOR_THREADS))
    while True:
        # An exit in one task must not stop the others.
        with contextlib.suppress(SystemExit, KeyboardInterrupt):
            loop.run_forever()
