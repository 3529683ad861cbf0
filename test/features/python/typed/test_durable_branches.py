"""Steps beside a sleep, and steps that their caller or a stop cancels."""

import asyncio
import contextlib
import threading
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import pytest

from light_task_scheduler import DoNotRetry, JobFailed, RetryLater, StepFailed, Stopped, current_job


def test_gathered_steps_use_only_their_own_tries(lts, app, effects):
    async def fail(number):
        effects.append(number)
        await asyncio.sleep(0.03 * number)
        raise OSError("down")

    @app.job("order", durable=True, step_options={"retries": 1, "retry_delay": "1h"})
    async def order() -> None:
        steps = [current_job().astep(f"p{each}", lambda key, each=each: fail(each)) for each in range(8)]
        await asyncio.gather(*steps, return_exceptions=True)

    with lts.worker(app):
        run = order.submit()
        lts.advance("1d")
        run.result()
    assert sorted(effects) == sorted([*range(8)] * 2)


@pytest.mark.parametrize("error, hours", [(DoNotRetry("no"), [0]), (RetryLater("5h"), [0, 5]), (OSError(), [0, 1])])
def test_the_error_of_a_step_counts_beside_a_wait(lts, app, effects, error, hours):
    async def mail(key):
        effects.append((lts.now - began_at) // timedelta(hours=1))
        await asyncio.sleep(0.2)
        raise error

    @app.job("order", durable=True, step_options={"retries": 1, "retry_delay": "1h"})
    async def order() -> None:
        run = current_job()
        await asyncio.gather(run.astep("mail", mail), run.await_for("boss", "approved", "3d"), return_exceptions=True)

    with lts.worker(app):
        began_at, run = lts.now, order.submit()
        lts.advance("3d")
        run.result()
    assert effects == hours


def test_gathered_sleeps_begin_together(lts, app):
    @app.job("order", durable=True)
    async def order() -> None:
        await asyncio.gather(*(current_job().asleep(f"nap {each}", "1h") for each in range(50)))

    with lts.worker(app):
        run = order.submit()
        lts.advance("1h")
        assert run.status().has_ended


def test_a_result_that_cannot_be_stored_is_recorded_after_any_halt(lts, app, effects):
    async def pay(key):
        effects.append("pay")
        await asyncio.sleep(0.2)
        return object()

    @app.job("order", durable=True, retries=1, retry_delay="1h")
    async def order() -> None:
        run = current_job()
        # The result that does not fit its type halts the first attempt.
        misfit = run.astep("count", lambda key: 7, returns=int if run.retries_used else str)
        await asyncio.gather(run.astep("pay", pay, returns=int), misfit, return_exceptions=True)

    with lts.worker(app):
        run = order.submit()
        lts.advance("1h")
        assert run.status().has_ended
    assert effects == ["pay"]


@pytest.mark.parametrize("refunds, expected", [(True, ["refund", "STEP_CANCELLED"]), (False, ["ship"])])
def test_a_cancelled_step_runs_again_only_if_nothing_has_followed(lts, app, effects, refunds, expected):
    async def ship(key):
        await asyncio.sleep(3_600 if current_job().attempt == 1 else 0)
        effects.append("ship")

    @app.job("order", durable=True, retries=1, retry_delay="1h")
    async def order() -> None:
        run = current_job()
        try:
            await asyncio.wait_for(run.astep("ship", ship), 0.1 if run.attempt == 1 else None)
        except (asyncio.TimeoutError, StepFailed) as error:
            if not refunds:
                raise
            await run.astep("refund", lambda key: effects.append("refund"))
            if isinstance(error, StepFailed):
                effects.append(error.code)
        await run.asleep("nap", "1h")

    with lts.worker(app):
        run = order.submit()
        lts.advance("2h")
        run.result()
    assert effects == expected


def test_the_cancel_of_an_inner_task_is_an_error_of_the_step(lts, app):
    async def work(key):
        inner = asyncio.ensure_future(asyncio.sleep(3_600))
        inner.cancel()
        await inner

    @app.job("order", durable=True)
    async def order() -> str:
        with pytest.raises(StepFailed) as failed:
            await current_job().astep("ship", work, retries=0)
        return failed.value.type

    with lts.worker(app):
        assert order.submit().result() == "CancelledError"


def test_a_step_that_swallows_a_stop_is_not_done(lts, app, effects):
    async def import_rows(key):
        try:
            await asyncio.sleep(0 if effects else 3_600)
            effects.append("all rows")
        except asyncio.CancelledError:
            effects.append("stopped")

    @app.job("import", durable=True, timeout="1s", retries=1, retry_delay="1h")
    async def import_all() -> None:
        await current_job().astep("rows", import_rows)

    with lts.worker(app):
        run = import_all.submit()
        lts.advance("2h")
        run.result()
    assert effects == ["stopped", "all rows"]


@pytest.mark.parametrize("is_done, expected", [(False, ["stopped", "all rows"]), (True, ["stopped"])])
def test_a_plain_step_that_swallows_a_stop_needs_mark_done(lts, app, effects, is_done, expected):
    def import_rows(key):
        try:
            current_job().sleep(0 if effects else 3_600)
            effects.append("all rows")
        except Stopped:
            effects.append("stopped")
            if is_done:
                current_job().mark_done()

    @app.job("import", durable=True, timeout="1s", retries=1, retry_delay="1h")
    def import_all() -> None:
        current_job().step("rows", import_rows)

    with lts.worker(app):
        run = import_all.submit()
        lts.advance("2h")
        run.result()
    assert effects == expected


@pytest.mark.parametrize("on_own_loop", [False, True])
@pytest.mark.parametrize("hangs", [False, True])
def test_no_error_handling_overtakes_the_thread_of_a_step_that_has_timed_out(lts, app, effects, hangs, on_own_loop):
    bank, refunded = threading.Event(), threading.Event()

    def charge():
        bank.wait() if hangs else refunded.wait(0.3)
        effects.append("charge")

    @app.job("order", durable=True, retries=1)
    async def order() -> None:
        try:
            await current_job().astep("charge", lambda key: asyncio.to_thread(charge), timeout="50ms", retries=0)
        except StepFailed:
            await current_job().astep("refund", lambda key: (effects.append("refund"), refunded.set()))

    def check():
        try:
            with pytest.raises(JobFailed, match="still runs 0.2 s after") if hangs else contextlib.nullcontext():
                order.submit().result()
            assert effects == ([] if hangs else ["charge", "refund"])
        finally:
            bank.set()

    async def serve():
        async with app.worker(**options):
            await asyncio.to_thread(check)

    options = {"stop_wait": 0.2} if hangs else {}
    with contextlib.nullcontext() if on_own_loop else lts.worker(app, **options):
        asyncio.run(serve()) if on_own_loop else check()


def test_the_work_of_a_step_on_a_pool_thread_has_its_job(lts, app):
    @app.job("order", durable=True, step_options={"retries": 0})
    def order() -> str:
        with ThreadPoolExecutor() as pool:
            return pool.submit(current_job().step, "id", lambda key: current_job().instance_id).result()

    with lts.worker(app):
        run = order.submit()
        assert run.result() == run.instance_id
