"""Jobs that write pages in transactions. The argument is processes or threads. A row is its page's number."""

import asyncio
import os
import sys
from collections.abc import Callable
from typing import Any

import django
from asgiref.sync import sync_to_async
from django.db import DatabaseError, connection, transaction
from light_task_scheduler import App, Client, JobContext, Sleep, current_job
from light_task_scheduler._task import Task

django.setup()
from shop.models import Page  # noqa: E402


class CountingClient(Client):
    """Notes the run of each checkpoint that it sends."""

    saved_runs: list[str] = []

    def call(self, method: str, request: Any, **options: Any) -> Any:
        if method == "JobService/SaveCheckpoint":
            self.saved_runs.append(request["instance_id"])
        return super().call(method, request, **options)


app = App(CountingClient(os.environ["URL"]), "pages")
worker = app.worker(**{sys.argv[1]: 2})


def write(job: Any, page: int, database: str = "default") -> None:
    Page.objects.using(database).create(run=job.type, number=page)


def next_page(job: Any) -> None:
    page = job.checkpoint or 1
    write(job, page)
    job.save(page + 1)
    assert job.checkpoint == page + 1
    if page < 5:
        raise Sleep(0.001)


def loop(job: Any, save: Callable[[int], object]) -> None:
    """Fails once, after it has saved page 3."""
    for page in range(job.checkpoint or 1, 6):
        with transaction.atomic():
            write(job, page)
            save(page + 1)
            assert page != 3 or job.attempt > 1


worker._runner("loop")(lambda task: loop(task, task.save))
worker._runner("save_now")(lambda task: loop(task, task.save_now))
app.job("typed_loop")(lambda: loop(current_job(), current_job().save))
app.job("asave")(lambda: loop(current_job(), lambda page: asyncio.run(current_job().asave(page))))
app.job("async_loop")(lambda: asyncio.to_thread(loop, current_job(), current_job().save))
worker._runner("decorated")(transaction.atomic(next_page))
app.job("typed_decorated")(transaction.atomic(using="other")(transaction.atomic(lambda: next_page(current_job()))))
worker._runner("hooked")(next_page)


@worker.around
def in_transaction(job: JobContext) -> Any:
    if job.type == "hooked":
        with transaction.atomic():
            yield
    else:
        yield


@worker._runner("sleep_in_block")
def sleep_in_block(task: Task) -> None:
    with transaction.atomic():
        next_page(task)


@worker._runner("sleep_in_savepoint")
@transaction.atomic
def sleep_in_savepoint(task: Task) -> None:
    with transaction.atomic():
        next_page(task)


@app.job("sleep_in_thread")
async def sleep_in_thread() -> None:
    await sync_to_async(transaction.atomic(next_page))(current_job())


@worker._runner("marked_for_rollback")
def marked_for_rollback(task: Task) -> None:
    with transaction.atomic():
        write(task, 1)
        task.save(2)
        transaction.set_rollback(True)
        raise Sleep(0.001)


@worker._runner("sleep_after_sql_error")
@transaction.atomic
def sleep_after_sql_error(task: Task) -> None:
    """PostgreSQL answers the commit of a transaction with a failed statement by a rollback, and reports no error."""
    for page in range(task.checkpoint or 1, 6):
        write(task, page)
        task.save(page + 1)
        try:
            with connection.cursor() as cursor:
                cursor.execute("select 1 / %s", [int(page != 3 or task.attempt > 1)])
        except DatabaseError:
            raise Sleep(0.001)


@worker._runner("failing_callback")
def failing_callback(task: Task) -> None:
    """Django skips the callbacks of a commit that follow a failed one."""
    for page in range(task.checkpoint or 1, 6):
        with transaction.atomic():
            write(task, page)
            transaction.on_commit(lambda: 1 / (page != 3 or task.attempt > 1))
            task.save(page + 1)


@worker._runner("many_saves")
def many_saves(task: Task) -> object:
    """Returns its last checkpoint, and the number of calls that have stored it."""
    with transaction.atomic():
        for row in range(1, 101):
            task.save(row)
    return [task.checkpoint, CountingClient.saved_runs.count(task.instance_id)]


@worker._runner("sleep_after_block")
def sleep_after_block(task: Task) -> None:
    page = task.checkpoint or 1
    try:
        with transaction.atomic():
            write(task, page)
            task.save(page + 1)
            assert task.attempt != 3
    except AssertionError:
        raise Sleep(0.001)
    if page < 5:
        raise Sleep(0.001)


@worker._runner("polls")
def polls(task: Task) -> None:
    with transaction.atomic():
        write(task, 1)
        if task.attempt == 1:
            transaction.set_rollback(True)
            raise Sleep(0.001)


@worker._runner("rollbacks")
def rollbacks(task: Task) -> object:
    """Returns the checkpoints that it has read, and in the end the one that the server has."""
    if task.attempt > 1:
        return [*task.checkpoint["read"], task.checkpoint["last"]]
    read = []
    task.save("plain")
    with transaction.atomic():
        task.save("outer")
        with transaction.atomic():
            task.save("savepoint")
            read.append(task.checkpoint)
            transaction.set_rollback(True)
        read.append(task.checkpoint)
    for rolled_back in ("default", "other"):
        with transaction.atomic(), transaction.atomic(using="other"):
            task.save(rolled_back)
            transaction.set_rollback(True, using=rolled_back)
        read.append(task.checkpoint)
    with transaction.atomic():
        task.save("overtaken")
        task.save_now({"read": read, "last": "now"})
    with transaction.atomic():
        with transaction.atomic(using="other"):
            task.save({"read": read, "last": "half committed"})
        transaction.set_rollback(True)
    raise Sleep(0.001)


@worker._runner("refused_checkpoint")
def refused_checkpoint(task: Task) -> None:
    with transaction.atomic():
        task.save("x" * 100_000)
        transaction.on_commit(lambda: write(task, 1))


worker.run()
