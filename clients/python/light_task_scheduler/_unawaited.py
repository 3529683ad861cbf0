"""Finds async work that a runner has not awaited. Python only prints a warning for it."""

import asyncio
import contextlib
import functools
import gc
import inspect
import os
import re
import sys
import threading
import time
import warnings
import weakref
from types import CodeType, FrameType, TracebackType
from typing import Any

from ._link import Link, current_link
from ._logs import logger
from ._values import sendable

_NEVER_AWAITED = "coroutine '(.*)' was never awaited"
# Seconds after which a task that a runner has left counts as a background task.
_LEFT_TASK_WAIT = 5.0
# Places in the code that have started such a task. Later runs do not wait for their tasks.
_background_places: set[str] = set()
_work_owners: weakref.WeakKeyDictionary[asyncio.Future[Any], tuple[weakref.ref[Link], str]]
_work_owners = weakref.WeakKeyDictionary()


def is_application_code(code: CodeType | None) -> bool:
    """Libraries keep background tasks on purpose, as in a pool of connections."""
    standard = os.path.dirname(os.__file__)
    return code is not None and not (code.co_filename.startswith(standard) or "-packages" in code.co_filename)


def is_asyncio(frame: FrameType) -> bool:
    return str(frame.f_globals.get("__name__")).startswith("asyncio.")


def _has_unread_error(task: asyncio.Future[Any]) -> bool:
    # Task.exception() would mark it as read.
    return bool(getattr(task, "_log_traceback", False))


def _warn_of_error(link: Link, name: str, error: BaseException | None) -> None:
    with contextlib.suppress(Exception):
        text = sendable(f"{name} had failed unnoticed: {error!r}")
        link.log(text, "WARN")
        logger.warning(text, exc_info=error)


def track_work(link: Link, work: asyncio.Future[Any], name: str, caller: FrameType | None) -> None:
    """Notes a task or a blocking call if application code has started it, directly or through asyncio."""
    def note_result(_: object) -> None:
        # A future keeps its result, so such a coroutine may be dropped only after the run. result() reads an error.
        if link.emit and inspect.iscoroutine(result := getattr(work, "_result", None)):
            link.returned_coroutines.append(result)

    # A quick call is done already. Its runner then goes on without a turn of the loop, and may end before a callback.
    if work.done():
        note_result(work)
    else:
        work.add_done_callback(note_result)
    while caller and is_asyncio(caller):
        # A coroutine such as wait_for answers for what it starts, and the loop's callbacks belong to no runner.
        if caller.f_code.co_flags & inspect.CO_COROUTINE or caller.f_code.co_name == "_run":
            return
        caller = caller.f_back
    if link.emit and caller and is_application_code(caller.f_code):
        link.started_work[work] = name, f"{caller.f_code.co_filename}:{caller.f_lineno}"
        _work_owners[work] = weakref.ref(link), name
        work.add_done_callback(lambda _: _has_unread_error(work) or link.started_work.pop(work))


class WatchedTask(asyncio.Task):  # type: ignore[type-arg]
    """Notes each cancel, and warns of an unread error, which asyncio then discards without a word."""

    def cancel(self, msg: Any = None) -> bool:
        if _has_unread_error(self) and (owner := _work_owners.get(self)) and (link := owner[0]()):
            _warn_of_error(link, owner[1], self.exception())
        if not self.done() and (link := current_link.get()):
            link.has_cancelled_task = True
        return super().cancel(msg)


def note_dropped_gather(loop: asyncio.AbstractEventLoop, context: dict[str, Any]) -> None:
    """The loop's exception handler. A gather takes over the errors of its tasks, even if nobody awaits it."""
    if not isinstance(context.get("exception"), asyncio.CancelledError):
        for child in getattr(context.get("future"), "_children", ()):
            if (owner := _work_owners.get(child)) and (link := owner[0]()):
                _warn_of_error(link, f"a gather with {owner[1]}", context.get("exception"))
                return
    loop.default_exception_handler(context)


async def finish_started_work(link: Link) -> None:
    """Waits for the work that a runner has left running, warns of its errors, and notes coroutines that never ran."""
    def running() -> dict[asyncio.Future[Any], tuple[str, str]]:
        return {work: about for work, about in link.started_work.items() if not work.done()}

    now, calls = time.monotonic(), link.thread_calls.copy()
    until = now + min(_LEFT_TASK_WAIT, (link.limit_at - now) / 2)
    while awaited := [work for work, (_, place) in running().items() if place not in _background_places]:
        is_over = time.monotonic() >= until
        if not is_over:
            calls = link.thread_calls.copy()
        # An attempt outlasts its blocking calls in any case, so the outcome of those that began in time counts.
        is_last = is_over and all(call.done() for call in calls)
        await asyncio.wait(awaited, timeout=0.05)
        if is_last:
            break
    for name, place in running().values():
        text = f"the runner has returned while {name} is still running ({place}); await or cancel it"
        link.log(text, "WARN")
        if place not in _background_places:
            _background_places.add(place)
            logger.warning(text)
    if link.started_work:
        # Lets the callbacks of a gather run.
        await asyncio.sleep(0)
    for work, (name, _) in link.started_work.items():
        if _has_unread_error(work):
            _warn_of_error(link, name, work.exception())
    for coroutine in link.returned_coroutines:
        if inspect.getcoroutinestate(coroutine) == inspect.CORO_CREATED:
            link.unawaited = coroutine.__qualname__


def _dropped_code(trace: TracebackType | None) -> CodeType | None:
    """Python gives the hook no object, but the dropped coroutine is an argument of the function that has warned."""
    values = trace.tb_frame.f_locals.values() if trace else ()
    return next((each.cr_code for each in values if inspect.iscoroutine(each)), None)


@functools.cache
def watch_dropped_coroutines() -> None:
    """Notes each coroutine that a runner drops before it has begun."""
    former, collector = sys.unraisablehook, threading.local()

    def on_unraisable(event: Any) -> None:
        former(event)
        link, found = current_link.get(), re.match(_NEVER_AWAITED, str(event.exc_value))
        # The garbage collector also drops the coroutines of other runs.
        if link and found and getattr(collector, "phase", "") != "start":
            dropper = sys._getframe(1)
            # A library that expects a plain callback drops the application's coroutine. So does a cancel, on purpose.
            is_intended = link.has_cancelled_task or is_asyncio(dropper)
            is_own = is_application_code(_dropped_code(event.exc_traceback))
            if is_application_code(dropper.f_code) or is_own and not is_intended:
                link.unawaited = found[1]

    gc.callbacks.append(lambda phase, _: setattr(collector, "phase", phase))
    # As an error, the warning goes to that hook each time, and is raised in no code.
    warnings.filterwarnings("error", _NEVER_AWAITED, RuntimeWarning)
    sys.unraisablehook = on_unraisable
