"""The scheduler of a test."""

import asyncio
import contextlib
import importlib
import re
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import Future
from datetime import datetime, timezone
from pathlib import Path
from typing import Unpack

from .._app.app import App
from .._app.context import JobContext
from .._app.worker_options import WorkerOptions
from .._client import Client
from .._durations import Duration, seconds_of
from .._http import Consoles
from .._jobs import new_id
from .._jobs import milliseconds_at
from .._played import Played, now_ms
from .._threads import off_loop
from .._values import Json
from .._worker import Worker
from .process import ServerProcess
from .running_worker import RunningWorker

_OWNER = "test"
_WORKER_START_SECONDS = 60.0


class Scheduler:
    """A test server. Within `with`, it starts empty, and every Client of this process calls it and has its time."""

    def __init__(self) -> None:
        self._server = ServerProcess()
        #: The address of the JSON API, for other processes.
        self.url: str = self._server.greeting["http"]
        self.client = Client(self.url)
        #: Real seconds for which `settle` and `advance` wait for running jobs, before they raise.
        self.busy_timeout = 10.0
        #: The default of `reset` for `outbox`.
        self.outbox: str | None = None
        self._workers: list[Worker] = []

    def __enter__(self) -> Scheduler:
        self.busy_timeout = 10.0
        self.reset()
        return self

    def __exit__(self, *failure: object) -> None:
        Played.consoles = Played.clock_file = None
        if Played.has_outbox:
            # The relay must let go of the database, which the test may drop next.
            self._server.call({"call": "reset"})

    def close(self) -> None:
        """Ends the server."""
        self._server.close()

    def reset(self, *, now: datetime | None = None, outbox: str | None = None) -> None:
        """Starts again with an empty scheduler, at the time `now`. Call it before you start a worker.

        `outbox` is the URL of a database whose table lts_submit it relays, or the alias of a database of Django.
        """
        if self._workers:
            raise RuntimeError("call reset before you start a worker")
        request: Json = {"call": "reset"}
        outbox = outbox or self.outbox
        if now is not None:
            request["now"] = milliseconds_at(now, "now")
        if outbox is not None:
            request["outbox"] = _relay_url(outbox)
        self._server.call(request)
        Played.has_outbox = outbox is not None
        Played.consoles = Consoles(self.url, None, None, None, insecure=False)
        Played.clock_file = Path(self._server.greeting["clock_file"])

    @property
    def now(self) -> datetime:
        """The time of the scheduler. `datetime.now` does not follow it."""
        return datetime.fromtimestamp(now_ms() / 1000, timezone.utc)

    def settle(self, *, while_running: bool = False) -> None:
        """Returns when all that is due has run. With `while_running`, it does not wait for the end of attempts."""
        self._play({"call": "settle"}, while_running)

    def advance(self, time: Duration | datetime, *, while_running: bool = False) -> None:
        """Moves the time by a duration, or to a datetime. All that becomes due on the way runs at its own time."""
        if isinstance(time, datetime):
            self._play({"call": "advance", "to": milliseconds_at(time, "the time")}, while_running)
        else:
            self._play({"call": "advance", "by": round(seconds_of(time) * 1000)}, while_running)

    async def asettle(self, *, while_running: bool = False) -> None:
        """Like `settle`, for a test whose event loop also runs the jobs."""
        await off_loop(lambda: self.settle(while_running=while_running))

    async def aadvance(self, time: Duration | datetime, *, while_running: bool = False) -> None:
        await off_loop(lambda: self.advance(time, while_running=while_running))

    def worker(self, app: App, *, schedules: bool = True, **options: Unpack[WorkerOptions]) -> RunningWorker:
        """Within `with` or `async with`, runs the jobs of the app in this process. It applies the declared schedules.

        With `async with`, async jobs and hooks run on the test's event loop.
        """
        worker = app.worker(**_worker_options(options))
        return RunningWorker(worker, self._running(app, worker, schedules), app._has_async_jobs)

    def django_worker(
        self, *queues: str, backend: str = "default", schedules: bool = True, **options: Unpack[WorkerOptions]
    ) -> RunningWorker:
        """Like `worker`, for the tasks of django.tasks. By default it serves all queues of the backend."""
        names = queues or sorted(importlib.import_module("django.tasks").task_backends[backend].queues) or ["default"]
        build_worker = importlib.import_module("..django.worker", __package__).build_worker
        app, worker = build_worker(backend, names, **_worker_options(options))
        return RunningWorker(worker, self._running(app, worker, schedules), has_async_jobs=False)

    def wait_for_worker(self, group: str) -> None:
        """Waits for a worker that the application starts itself. Time waits only for workers that have connected."""
        self._await_node(group, None, Future())

    async def await_worker(self, group: str) -> None:
        await off_loop(lambda: self.wait_for_worker(group))

    def _play(self, request: Json, while_running: bool) -> None:
        loop = asyncio._get_running_loop()
        if loop and any(worker._runners.loop is loop for worker in self._workers):
            raise RuntimeError(f"{request['call']} would block the loop of the jobs; use await lts.a{request['call']}")
        waiting = {"while_running": while_running, "busy_timeout_ms": round(self.busy_timeout * 1000)}
        self._server.call({**request, **waiting})

    @contextlib.contextmanager
    def _running(self, app: App, worker: Worker, applies_schedules: bool) -> Iterator[Worker]:
        if applies_schedules and app._schedules:
            app.apply(f"{_OWNER}-{app.group}", 1)
        worker._after_start = lambda: None
        worker.around(_closing_django_connections)
        ended: Future[None] = Future()

        def work() -> None:
            try:
                worker.run()
            except BaseException as error:
                ended.set_exception(error)
            else:
                ended.set_result(None)

        threading.Thread(target=work, name="lts-test-worker", daemon=True).start()
        self._workers.append(worker)
        try:
            for group in worker._groups:
                self._await_node(group, worker._node_id, ended)
            yield worker
        finally:
            self._workers.remove(worker)
            worker.stop()
            ended.result()

    def _await_node(self, group: str, node_id: str | None, ended: Future[None]) -> None:
        until = time.monotonic() + _WORKER_START_SECONDS
        while not ended.done():
            for node in self.client.call("AdminService/ListNodes", {}).get("nodes", ()):
                # The group may have the prefix of a namespace.
                is_in_group = f":{node.get('node_group')}".endswith(f":{group}") and not node.get("coordinator")
                if is_in_group and node_id in (None, node["node_id"]):
                    return
            if time.monotonic() > until:
                raise TimeoutError(f"no worker of group {group} has connected")
            time.sleep(0.01)
        ended.result()


def _closing_django_connections(job: JobContext) -> Iterator[None]:
    """Django cannot drop its test database while a thread of the worker keeps a connection."""
    try:
        yield
    finally:
        if "django.db" in sys.modules and sys.modules["django.conf"].settings.configured:
            sys.modules["django.db"].connections.close_all()


def _worker_options(options: WorkerOptions) -> WorkerOptions:
    """A test does not wait for jobs that still run at its end."""
    return {"node_id": f"test-{new_id()}", "grace": 0, **options}


def _relay_url(outbox: str) -> str:
    """Also takes the URLs of SQLAlchemy, which name a driver, and have one more slash before the file of SQLite."""
    if ":" not in outbox:
        return str(importlib.import_module("..django.outbox", __package__).database_url(outbox))
    return re.sub(r"^sqlite:///", "sqlite:", re.sub(r"^(\w+)\+\w+:", r"\1:", outbox))
