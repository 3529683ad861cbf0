"""Tells the asyncio tasks of a run from those of installed packages, such as caches and pools, which other runs use."""

import asyncio
from types import FrameType
from typing import Any

from ._link import Link
from ._unawaited import is_application_code, is_asyncio


def package_of(runner: object) -> str:
    """Returns the top-level package of a function, or of the function of a partial."""
    return str(getattr(getattr(runner, "func", runner), "__module__", "")).partition(".")[0]


def task_creator(loop: asyncio.AbstractEventLoop, factory_frame: FrameType) -> FrameType | None:
    """Returns the caller of the outermost task factory, because tracers wrap the worker's factory in their own."""
    outermost = getattr(loop.get_task_factory(), "__code__", None)
    frame: FrameType | None = factory_frame
    while frame and frame.f_code is not outermost:
        frame = frame.f_back
    return (frame or factory_frame).f_back


def track_task(link: Link, task: asyncio.Task[Any], creator: FrameType | None) -> None:
    parent = asyncio.current_task(task.get_loop())
    while creator and is_asyncio(creator):
        creator = creator.f_back
    if creator and _package_in(creator) != package_of(track_task):
        is_own = _is_own_frame(link, creator)
    else:
        # The stack has only asyncio and the worker, as with wait_for or run_coroutine_threadsafe.
        is_own = parent is not None or _is_own_frame(link, getattr(task.get_coro(), "cr_frame", None))
    link.asyncio_tasks[task] = (link.asyncio_tasks.get(parent) if parent else None) if is_own else task
    task.add_done_callback(link.asyncio_tasks.pop)


def _is_own_frame(link: Link, frame: FrameType | None) -> bool:
    # The application itself may be installed.
    return frame is not None and (is_application_code(frame.f_code) or _package_in(frame) == link.runner_package)


def _package_in(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]


async def cancel_own_tasks(link: Link) -> None:
    """Cancels the other tasks of a run, except those that a running task of a package needs, and waits for them."""
    own = [task for task, package_task in link.asyncio_tasks.items() if not package_task or package_task.done()]
    if cancelled := [task for task in own if task is not asyncio.current_task() and task.cancel()]:
        await asyncio.wait(cancelled)
