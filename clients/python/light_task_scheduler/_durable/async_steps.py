"""Steps and waits for coroutines."""

import asyncio
import contextlib
import inspect
import time
from collections.abc import AsyncIterator, Callable, Iterator, Mapping, Sequence
from datetime import datetime
from functools import partial
from typing import Any

from .._durations import Duration
from .._errors import Stopped, Suspended
from .._link import MIN_STOP_WAIT
from .._step_try import StepTry, current_try, track_step_calls
from .._threads import off_loop
from .._values import Json
from .items import Received, StepPolicy, error_report, has_run, received_of
from .journal import MAY_RUN, current_step
from .steps import Steps, succeeded

_POLL_SECONDS = 0.02


class _StepTimeout(TimeoutError):
    code = "STEP_TIMEOUT"


async def run_step(
    steps: Steps, name: str, work: Callable[[str], object], returns: Any, options: Mapping[str, Any]
) -> Any:
    journal = steps.journal
    async with suspending_last(steps):
        policy = steps.policy_of(name, options)
        with _cancellable_call(steps, name):
            answer = journal.reach(name) or await _ask(steps, name, {"begin": True})
            if answer["state"] == MAY_RUN:
                with journal.running(name):
                    answer = await _try_and_record(steps, name, work, answer["key"], policy, returns)
            return steps.result_of(name, answer, returns)


async def run_wait(
    steps: Steps, name: str, kind: str, names: str | Sequence[str], until: Duration | datetime | None
) -> Received | None:
    async with suspending_last(steps):
        with _cancellable_call(steps, name):
            stored = steps.journal.reach(name, is_wait=True)
            answer = stored or await _ask(steps, name, steps.wait_report(name, kind, names, until))
        return received_of(succeeded(name, answer))


@contextlib.asynccontextmanager
async def suspending_last(steps: Steps) -> AsyncIterator[None]:
    """Holds a suspension back until the other calls have ended, because gather and TaskGroup would cancel them."""
    try:
        yield
    except Suspended:
        if not steps.journal.enclosing_step:
            await asyncio.wrap_future(steps.journal.drained)
        raise


@contextlib.contextmanager
def _cancellable_call(steps: Steps, name: str) -> Iterator[None]:
    with steps.journal.calling():
        try:
            yield
        except asyncio.CancelledError:
            steps.journal.note_cancel(name)
            raise


async def _ask(steps: Steps, name: str, report: Json) -> Json:
    # The other tasks of a gather make their calls first, since the answer may halt the attempt.
    await asyncio.sleep(0)
    if steps.journal.awaits_branches(name):
        await off_loop(lambda: steps.journal.wait_for_branches(name))
    return await _send(steps, steps.journal.ask, name, report)


async def _try_and_record(
    steps: Steps, name: str, work: Callable[[str], object], key: str, policy: StepPolicy, returns: Any
) -> Json:
    began_at, step = time.monotonic(), StepTry()
    steps.link.start_feed_over(name)
    if loop := steps.link.loop:
        track_step_calls(loop)
    # A task of its own tells a cancel of the caller from an error of the work, whatever the work makes of that cancel.
    trying = asyncio.ensure_future(_try(steps, name, step, partial(work, key), policy, returns))
    try:
        is_late = not (await asyncio.wait([trying], timeout=policy.timeout))[0]
        if is_late:
            trying.cancel()
            await _await_cancelled(steps, name, step, trying, policy)
    except asyncio.CancelledError:
        # Work that swallows the cancel of a stop may be incomplete.
        step.saw_stop |= trying.cancel() and steps.link.saw_stop
        await _await_cancelled(steps, name, step, trying, policy)
        if not step.may_be_cut_short and isinstance(ended := _end_of(trying), dict) and has_run(ended):
            await _send(steps, steps.record, name, ended, began_at)
        raise
    ended = _end_of(trying)
    if step.may_be_cut_short:
        raise Stopped()
    if is_late and not (step.is_marked_done and isinstance(ended, dict) and has_run(ended)):
        ended = error_report(_StepTimeout(f"timed out after {policy.timeout:g} s, the timeout of the step"), policy)
    if isinstance(ended, BaseException):
        raise ended
    return await _send(steps, steps.record, name, ended, began_at)


async def _await_cancelled(
    steps: Steps, name: str, step: StepTry, trying: asyncio.Task[Any], policy: StepPolicy
) -> None:
    """Waits for cancelled work and its threads, so that no next try or error handling overtakes them."""
    link = steps.link
    seconds = max(policy.timeout or 0, MIN_STOP_WAIT) if link.stop_wait is None else link.stop_wait
    until = time.monotonic() + seconds
    while not (trying.done() and all(call.done() for call in step.thread_calls)):
        # After a stop of the attempt, the worker limits the wait.
        if time.monotonic() > until and not link.stop_reason:
            # The end of the attempt must not wait for this work either.
            link.thread_calls.difference_update(step.thread_calls)
            if trying in link.asyncio_tasks:
                link.asyncio_tasks[trying] = trying
            steps.journal.refuse(f"step {name} still runs {seconds:g} s after its timeout, so its outcome is unknown")
        await (asyncio.sleep(_POLL_SECONDS) if trying.done() else asyncio.wait([trying], timeout=_POLL_SECONDS))


async def _try(
    steps: Steps, name: str, step: StepTry, work: Callable[[], object], policy: StepPolicy, returns: Any
) -> Json | BaseException:
    """Returns the report of a try, or the exception that is no error of the step."""
    current_step.set((steps.journal, name))
    current_try.set(step)
    try:
        value = work()
        # Models of some async libraries are awaitables whose result is themselves.
        while inspect.isawaitable(value) and value is not (value := await value):
            pass
        steps.require_committed(name)
    except (Exception, asyncio.CancelledError) as error:
        return error_report(error, policy)
    except BaseException as error:
        return error
    return steps.result_report(value, returns, policy)


def _end_of(trying: asyncio.Future[Json | BaseException]) -> Json | BaseException:
    return asyncio.CancelledError() if trying.cancelled() else trying.result()


async def _send(steps: Steps, call: Callable[..., Json], *args: object) -> Json:
    """Makes a call off the event loop. A cancel does not withdraw it, since it may carry a result."""
    sent = asyncio.wrap_future(steps.journal.sender.submit(call, *args))
    # After a cancel nobody reads the exception, and the journal has noted the halt.
    sent.add_done_callback(lambda _: sent.exception())
    return await asyncio.shield(sent)
