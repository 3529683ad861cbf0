"""What the table of durable cases cannot show: types, played time, hooks, cancelled siblings and refusals."""

import asyncio
import logging
import threading
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from decimal import Decimal

import pytest

from light_task_scheduler import JobFailed, LtsError, RetryLater, Sleep, StepFailed, current_job


@dataclass
class Receipt:
    id: int
    total: Decimal


@dataclass
class Refund(Receipt):
    reason: str


def test_each_attempt_gets_the_same_types_and_sleeps_reach_no_hook_or_log(lts, app, effects, caplog):
    receipt, hook_errors = Receipt(2**63 - 1, Decimal("0.10")), []

    @app.around
    def watch(task):
        try:
            yield
        except BaseException as error:
            hook_errors.append(error)

    @app.job("order", durable=True)
    def order() -> str:
        run = current_job()
        effects.append((run.step("typed", lambda key: receipt, returns=Receipt), run.step("plain", lambda key: (1, 2))))
        run.sleep("delivery", "7d")
        run.sleep("review", began_at + timedelta(days=9))
        return "done"

    with lts.worker(app):
        began_at, run = lts.now, order.submit()
        lts.advance("8d")
        assert not run.status().has_ended
        lts.advance("1d")
        assert run.result() == "done"
    assert effects == [(receipt, [1, 2])] * 3
    assert not hook_errors and not [each for each in caplog.records if each.levelno >= logging.WARNING]


def test_a_step_has_the_defaults_of_its_job_and_chooses_its_next_try(lts, app, effects):
    errors = [ValueError(), ValueError(), Sleep("1d"), RetryLater("5h"), ValueError("last")]

    def call(key):
        effects.append((lts.now - began_at) / timedelta(hours=1))
        raise errors.pop(0)

    @app.job("quote", durable=True, step_options={"retries": 1, "retry_delay": "1h", "backoff": True})
    def quote() -> list[str]:
        try:
            return current_job().step("ask", call, retries=3, max_retry_delay="1d")
        except StepFailed as error:
            return [error.step, error.type, error.message]

    with lts.worker(app):
        began_at, run = lts.now, quote.submit()
        lts.advance("2d")
        assert run.result() == ["ask", "ValueError", "last"]
    assert effects == [0, 1, 3, 27, 32]


def test_a_result_that_new_code_cannot_read_runs_no_refund(lts, app, effects):
    @app.job("order", durable=True, retries=1, retry_delay="1h")
    def order() -> int:
        run = current_job()
        expected = int if run.retries_used else str
        try:
            return run.step("charge", lambda key: effects.append("charge") or 7, returns=expected)
        except Exception:
            return run.step("refund", lambda key: effects.append("refund"))

    with lts.worker(app):
        run = order.submit()
        lts.advance("1h")
        assert run.result() == 7
    assert effects == ["charge"]


@pytest.mark.parametrize("call, code", [
    (lambda run: run.step("lazy", lambda key: map(print, [1])), ""),
    (lambda run: run.step("cut \ud83d", print), "INVALID_ARGUMENT"),
    (lambda run: run.step("x" * 2_000_000, print), "INVALID_ARGUMENT"),
    (lambda run: run.sleep("nap", "a week"), "INVALID_ARGUMENT"),
    (lambda run: run.run_parts("", []), "INVALID_ARGUMENT"),
    (lambda run: run.run_parts("mails", [{"name": "a\nb"}]), "INVALID_ARGUMENT"),
])
def test_bad_data_is_a_failed_step_in_each_attempt(lts, app, effects, call, code):
    @app.job("order", durable=True)
    def order() -> None:
        try:
            call(current_job())
        except StepFailed as error:
            effects.append(error.code)
        current_job().sleep("rest", "1h")

    with lts.worker(app):
        run = order.submit()
        lts.advance("1h")
        run.result()
    assert effects == [code, code]


@pytest.mark.parametrize("call, advice", [
    (lambda run: run.step("slow", print, timeout="1s"), "use astep"),
    (lambda run: run.step("async", lambda key: asyncio.sleep(0)), "await astep"),
    (lambda run: run.step("typo", print, retry=1), "no option of a step"),
    (lambda run: run.step("outer", lambda key: run.run_parts("inner", [])), "inside step outer"),
    (lambda run: run.save(1), "cannot save"),
    (lambda run: run.step("nan", lambda key: float("nan"), returns=float), "its result cannot be stored"),
    (lambda run: run.step("sub", lambda key: Refund(1, Decimal(1), "late"), returns=Receipt), "arrive as Receipt"),
    (lambda run: run.step("pay", lambda key: object()).ok, "step pay has returned a value of type object"),
    (lambda run: not run.step("pay", lambda key: object()), "step pay has returned a value of type object"),
])
def test_a_mistake_fails_the_run_without_its_error_handling(lts, app, effects, call, advice):
    @app.job("order", durable=True, retries=3)
    def order() -> None:
        try:
            call(current_job())
        except Exception:
            effects.append("refund")

    with lts.worker(app), pytest.raises(JobFailed, match=advice):
        order.submit().result()
    assert not effects


def test_steps_need_a_durable_job_and_timeouts_an_async_one(lts, app):
    with pytest.raises(TypeError, match="async job"):
        app.job("slow", durable=True, step_options={"timeout": "1s"})(lambda: None)
    plain = app.job("plain")(lambda: current_job().step("charge", print))
    with lts.worker(app), pytest.raises(JobFailed, match="durable=True"):
        plain.submit().result()


def test_a_task_group_keeps_results_at_a_sleep_and_drops_the_errors_of_cancelled_steps(lts, app, effects):
    async def slow(key):
        effects.append("slow")
        await asyncio.sleep(0.2)

    async def cancelled(key):
        try:
            await asyncio.Event().wait()
        except asyncio.CancelledError:
            raise ValueError("the connection was closed") from None

    async def refuse(key):
        raise ValueError("boom")

    @app.job("order", durable=True, step_options={"retries": 0})
    async def order() -> list[str]:
        run = current_job()
        async with asyncio.TaskGroup() as group:
            group.create_task(run.astep("slow", slow))
            group.create_task(run.asleep("nap", "1h"))
        try:
            async with asyncio.TaskGroup() as group:
                group.create_task(run.astep("sibling", cancelled, retries=1))
                group.create_task(run.astep("ship", refuse))
        except ExceptionGroup as errors:
            return [each.step for each in errors.exceptions]

    with lts.worker(app):
        run = order.submit()
        lts.advance("1h")
        assert (run.status().attempt, run.result()) == (2, ["ship"])
    assert effects == ["slow"]


def test_a_cancelled_sibling_does_not_run_when_a_replay_passes_its_refund(lts, app, effects):
    async def work(name, seconds=0):
        effects.append(name)
        await asyncio.sleep(seconds)
        assert name == "refund"

    @app.job("order", durable=True, step_options={"retries": 0})
    async def order() -> None:
        run = current_job()
        try:
            async with asyncio.TaskGroup() as group:
                group.create_task(run.astep("pack", lambda key: work("pack", 3_600)))
                group.create_task(run.astep("ship", lambda key: work("ship")))
        except Exception:
            await run.astep("refund", lambda key: work("refund"))
        await run.asleep("nap", "1h")

    with lts.worker(app):
        run = order.submit()
        lts.advance("1h")
        run.result()
    assert effects == ["pack", "ship", "refund"]


def test_a_new_step_waits_for_the_branch_that_replays_a_required_one(lts, app, effects):
    @app.job("order", durable=True, retries=1, retry_delay="1h")
    def order() -> None:
        run = current_job()
        if not run.retries_used:
            run.step("old", lambda key: effects.append("old"))
            raise ValueError("outside")
        with ThreadPoolExecutor() as pool:
            new = pool.submit(run.step, "new", lambda key: effects.append("new"))
            threading.Event().wait(0.2)
            run.step("old", print)
            new.result()

    with lts.worker(app):
        run = order.submit()
        lts.advance("1h")
        run.result()
    assert effects == ["old", "new"]


def test_a_durable_job_is_a_part_and_a_retry_runs_failed_parts_again(lts, app, effects):
    @app.job("mail", durable=True)
    def mail(to: str) -> None:
        current_job().step("send", lambda key: effects.append(to))
        assert to == "ada" or "repaired" in effects

    @app.job("campaign", durable=True)
    def campaign() -> None:
        run = current_job()
        run.step("list", lambda key: effects.append("list"))
        assert not run.run_parts("mails", [mail.part(to, to) for to in ("ada", "bob")]).failed
        run.step("report", lambda key: effects.append("report"))

    with lts.worker(app):
        first = campaign.using(task_id="spring").submit()
        with pytest.raises(JobFailed):
            first.result()
        effects.append("repaired")
        lts.client.call("JobService/RetryJobs", {"instance_id": first.instance_id, "only_failed": True})
        campaign.find("spring").result()
    assert sorted(effects) == ["ada", "bob", "list", "repaired", "report"]


@pytest.mark.parametrize("past", [-1, "-5s", timedelta(days=-1), datetime.fromtimestamp(0, timezone.utc)])
def test_a_time_in_the_past_is_over(lts, app, past):
    @app.job("order", durable=True)
    def order() -> bool:
        current_job().sleep("nap", past)
        return current_job().wait_for("boss", "approved", past) is None

    with lts.worker(app):
        assert order.submit().result()


def test_a_sleep_takes_the_time_that_a_step_has_returned(lts, app):
    @app.job("order", durable=True)
    def order() -> None:
        current_job().sleep("nap", current_job().step("due", lambda key: lts.now + timedelta(hours=2)))

    with lts.worker(app):
        run = order.submit()
        lts.advance("1h")
        assert not run.status().has_ended
        lts.advance("1h")
        run.result()


@pytest.mark.parametrize("text", ["a week", "2030-01-01T00:00:00"])
def test_the_error_of_an_unreadable_time_shows_it(lts, app, text):
    order = app.job("order", durable=True)(lambda: current_job().sleep("nap", text))
    with lts.worker(app), pytest.raises(JobFailed, match=text):
        order.submit().result()


def test_an_untyped_result_without_a_json_form_may_be_ignored_or_returned(lts, app, note):
    @app.job("order", durable=True)
    def order():
        run = current_job()
        results = [run.step("row", lambda key: object()), run.step("file", lambda key: [float("nan")])]
        run.step("run", lambda key: note.using(delay="9d").submit("later"))
        run.sleep("nap", "1h")
        return results

    with lts.worker(app):
        run = order.submit()
        lts.advance("1h")
        assert run.result() == [None, None]
    assert not lts.client.call("AdminService/ListLogs", {"instance_id": run.instance_id}).get("lines")


def test_a_declared_result_that_cannot_be_stored_is_repeated_only_by_force(lts, app):
    order = app.job("order", durable=True)(lambda: current_job().step("pay", lambda key: object(), returns=Receipt))
    with lts.worker(app):
        run = order.submit()
        with pytest.raises(JobFailed, match="cannot be stored"):
            run.result()
        with pytest.raises(LtsError, match="has run, and would run again"):
            lts.client.call("JobService/RetryJobs", {"instance_id": run.instance_id, "only_failed": True})
