"""Options, runs and results."""

import asyncio
import os
import sqlite3
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import timedelta
from decimal import Decimal

import pytest

from light_task_scheduler import App, BatchFailed, Client, JobFailed, LtsError, Sleep, current_job


@dataclass
class Invoice:
    total: Decimal


def test_a_delay_a_retry_and_a_cancel(lts, app, effects):
    start = lts.now

    @app.job("remind", retries=1, retry_delay="1h")
    def remind(order: int) -> None:
        effects.append((order, lts.now - start))
        assert len(effects) > 1

    with lts.worker(app):
        kept, cancelled = remind.using(delay="3d").submit(7), remind.using(delay="3d").submit(8)
        lts.advance("2d")
        cancelled.cancel()
        lts.advance("2d")
    assert effects == [(7, timedelta(days=3)), (7, timedelta(days=3, hours=1))]
    assert (kept.status().state, kept.status().retries_used) == ("SUCCEEDED", 1)
    with pytest.raises(JobFailed) as failure:
        cancelled.result()
    assert failure.value.state == "CANCELLED"


def test_backoff_and_the_retries_used(lts, app, effects):
    start = lts.now

    @app.job("call", retries=4, retry_delay="10s", backoff=True, max_retry_delay="50s")
    def call() -> None:
        job = current_job()
        if job.attempt < 3:
            raise Sleep("1s")
        effects.append(((lts.now - start).seconds, job.retries_used, job.retries_left))
        raise OSError("down")

    with lts.worker(app):
        call.submit()
        lts.advance("1h")
    assert effects == [(2, 0, 4), (12, 1, 3), (32, 2, 2), (72, 3, 1), (122, 4, 0)]


def test_a_job_submits_with_a_delay_in_the_middle_of_an_advance(lts, app, note, effects):
    first = app.job("first")(lambda: note.using(delay="1d").submit("second").instance_id)
    with lts.worker(app):
        first.using(delay="1d").submit()
        lts.advance("47h")
        assert effects == []
        lts.advance("1h")
    assert effects == ["second"]


def test_debounce_and_duplicates(lts, app, note, effects):
    with lts.worker(app):
        for number in range(5):
            note.using(task_id="index", debounce="30s", max_debounce="70s").submit(str(number))
            lts.advance("20s")
        assert effects == ["3"]
        lts.advance("10s")
        assert effects == ["3", "4"]
        unique = note.using(task_id="unique", delay="1s", ignore_on_exist=True)
        assert [unique.submit(text).is_duplicate for text in "ab"] == [False, True]
        unique.using(ignore_on_exist=False, replace_on_exist=True).submit("c")
        lts.advance("1s")
    assert effects == ["3", "4", "c"]


def test_many_jobs_run_by_priority_and_one_expires(lts, app, note, effects):
    expired = note.using(start_within="1m").submit("expired")
    lts.advance("2m")
    runs = app.submit_many(note.using(priority=priority).job(f"p{priority}") for priority in (30, 10, 20))
    with lts.worker(app, threads=1):
        lts.settle()
    assert effects == ["p10", "p20", "p30"]
    assert [run.result() for run in runs] == ["p30", "p10", "p20"]
    assert expired.status().state == "FAILED"
    with pytest.raises(BatchFailed):
        app.submit_many([note.job("fine"), note.using(retries=5_000).job("refused")])
    with pytest.raises(TypeError, match=r"mail.job\(7\)"):
        app.submit_many([{"text": "raw"}])


def test_a_run_from_a_stored_id(lts, app):
    may_go_on = threading.Event()

    @app.job("bill")
    def bill() -> Invoice:
        job = current_job()
        if "total" not in job.signals:
            raise Sleep("30d")
        job.progress(0.5, "half")
        may_go_on.wait()
        return Invoice(Decimal(job.signals["total"]))

    with lts.worker(app):
        run = bill.run(bill.using(task_id="订单 7").submit().instance_id)
        lts.settle()
        run.signal("total", 19.5)
        while (status := run.status()).progress == 0:
            time.sleep(0.1)
        may_go_on.set()
        assert (status.state, status.progress, status.progress_text) == ("EXECUTING", 0.5, "half")
        assert run.result() == bill.find("订单 7").result() == bill.result(run.status()) == Invoice(Decimal("19.5"))
    assert app.run(run.instance_id).result() == {"total": "19.5"}
    assert bill.find("unknown") is None
    with pytest.raises(TypeError, match="instance_id"):
        bill.run(7)


def test_messages_are_stored_once_and_in_order(lts, app, note):
    run = note.submit("no worker runs")
    for value, message_id in (("a", "1"), ("again", "1"), ({"sku": 7}, "")):
        run.send("item", value, message_id=message_id)
    unread = lts.client.call("JobService/ListMessages", {"instance_id": run.instance_id})["messages"]
    assert [each["value"] for each in unread] == ["a", '{"sku":7}']
    run.cancel()
    with pytest.raises(LtsError):
        run.send("item", "too late")


def test_a_result_has_the_type_of_its_job(lts, app, note):
    @app.job("bill", result_to="api")
    def bill(total: Decimal) -> Invoice:
        return Invoice(total)

    received, stop = {}, threading.Event()

    def handle(result):
        received[result.type] = result
        if len(received) == 2:
            stop.set()

    with lts.worker(app):
        bill.submit(Decimal("0.10"))
        note.using(result_to="api", delay="1d").submit("never").cancel()
        app.receive("api", handle, stop)
    assert bill.result(received["bill"]) == Invoice(Decimal("0.10"))
    assert (received["note"].state, received["note"].succeeded) == ("CANCELLED", False)
    with pytest.raises(ValueError, match="has not succeeded"):
        note.result(received["note"])


def test_a_submit_in_a_transaction(lts, app, note, effects, tmp_path):
    db = sqlite3.connect(tmp_path / "shop.db", timeout=200)
    db.executescript(os.environ["OUTBOX_SCHEMA"])
    lts.reset(outbox=f"sqlite+pysqlite:///{tmp_path}/shop.db")
    with lts.worker(app):
        lts.advance("10d")
        note.using(db=db).submit("rolled back")
        db.rollback()
        app.submit_many([note.using(db=db).job("at once"), note.using(db=db, delay="3d").job("later")])
        dropped = note.using(db=db, delay="1d").submit("cancelled while in the table")
        db.commit()
        assert note.run(dropped.instance_id).status().state == "WAITING"
        dropped.cancel()
        lts.advance("71h")
        assert effects == ["at once"]
        lts.advance("1h")
    assert effects == ["at once", "later"]


def test_a_row_that_no_relay_reads_gets_a_warning(note):
    db = sqlite3.connect(":memory:")
    db.executescript(os.environ["OUTBOX_SCHEMA"])
    with pytest.warns(UserWarning, match="define the fixture lts_outbox"):
        note.using(db=db).submit("stays")


@pytest.fixture
def started_application():
    """Is named before lts, like the test client of a web application. Its own address is no server."""
    return App(Client("http://127.0.0.1:1", timeout=200), "early").job("early")(lambda: None).submit()


def test_the_scheduler_starts_before_other_fixtures(started_application, lts):
    assert started_application.status().state == "READY"


def test_async_runs_wait_for_their_parts_without_the_executor_of_the_loop(lts, app):
    @app.job("leaf")
    async def leaf() -> int:
        return await asyncio.to_thread(lambda: 1)

    @app.job("fan")
    async def fan() -> int:
        return (await current_job().arun_parts("leaves", [leaf.part("only")])).failed

    async def main():
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
        async with app.worker():
            assert await (await fan.asubmit()).aresult("200s") == 0

    asyncio.run(main())


def test_an_async_application(lts, app, note, effects):
    @app.job("fan")
    async def fan() -> list[str]:
        ended = await current_job().arun_parts("notes", [note.part("only", "part")])
        return [note.result(part) for part in ended.results()]

    async def main():
        async with app.worker():
            await lts.await_worker("shop")
            [run] = await app.asubmit_many([fan.using(delay="1d", task_id="fan").job()])
            await run.asignal("seen")
            await lts.aadvance("1d")
            assert (await run.astatus()).parts == (1, 1, 0)
            assert await (await fan.afind("fan")).aresult() == ["part"]

    asyncio.run(main())


@pytest.mark.parametrize("handler, problem", [
    (lambda: None, "takes the EndedRun first"),
    (lambda tenant: None, "takes the EndedRun first"),
    (lambda ended, user: None, "has no argument user"),
])
def test_a_handler_takes_the_ended_run_and_arguments_of_its_job(app, handler, problem):
    @app.job("trial")
    def trial(tenant: str, days: int = 30) -> None:
        pass

    with pytest.raises(TypeError, match=problem):
        trial.on_cancel(handler)
    trial.on_cancel(lambda ended, days: None)
    with pytest.raises(ValueError, match="has a function already"):
        trial.on_cancel(lambda ended: None)
