"""A worker for the tests of the Python library. Its argument is JSON with the options of client and worker."""

import contextlib
import json
import multiprocessing
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

from light_task_scheduler import Client, DoNotRetry, RetryLater, Sleep, Stopped, Worker
from light_task_scheduler._task import Task

options = json.loads(sys.argv[1])
worker = Worker(Client(**options.pop("client")), **options)
four = threading.Barrier(4)


def say(text: str) -> None:
    sys.stdout.write(f"{text}\n")


@worker._runner("flaky")
def flaky(task: Task) -> object:
    errors = [KeyError("order"), RetryLater(0.001), SystemExit(3)]
    if task.attempt <= len(errors):
        raise errors[task.attempt - 1]
    return {"text": task.payload.decode(), "attempt": task.attempt}


@worker._runner("refuses")
def refuses(task: Task) -> None:
    raise DoNotRetry("never \ud800")


@worker._runner("async")
async def asynchronous(task: Task) -> str:
    return "awaited"


@worker._runner("generator")
def generator(task: Task) -> Iterator[int]:
    yield 1


@worker._runner("unawaited")
async def unawaited(task: Task) -> object:
    return asynchronous(task)


worker._runner("map")(lambda task: map(say, ["never"]))
worker._runner("future")(lambda task: ThreadPoolExecutor().submit(lambda: 1 / 0))


@worker._runner("forks")
def forks(task: Task) -> object:
    context = multiprocessing.get_context("fork")
    begun = context.Event()

    def compute() -> None:
        begun.set()
        # A system call would make Python look for signals. The limit counts only the time in which this process runs.
        while time.process_time() < 10:
            pass

    child = context.Process(target=compute)
    child.start()
    begun.wait()
    child.terminate()
    child.join()
    return child.exitcode


@worker._runner("sleeps")
def sleeps(task: Task) -> object:
    if task.checkpoint is None:
        task.save({"page": 2})
        raise Sleep()
    return [task.checkpoint, task.signals]


@worker._runner("talks")
def talks(task: Task) -> str:
    for number in range(1_001):
        task.log(f"line {number}")
    return "日" * 300_000


@worker._runner("meets")
def meets(task: Task) -> None:
    four.wait()


@worker._runner("obeys")
def obeys(task: Task) -> str:
    task.progress(Decimal("0.5"), "half")  # type: ignore[arg-type]
    say(f"begun {task.job['task_id']}")
    with contextlib.suppress(Stopped):
        task.sleep(3_600)
    return "cut short"


@worker._runner("takes")
def takes(task: Task) -> object:
    say(f"begun {task.job['task_id']}")
    time.sleep(task.json())
    return [task.shard, task.inputs]


worker.run()
