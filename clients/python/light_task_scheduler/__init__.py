"""Client and worker for LTS over gRPC. They speak JSON to the console, and need only the standard library.

    worker = Worker(Client("http://127.0.0.1:7480"), "images")

    @worker.runner("resize")
    def resize(task: Task) -> str:
        return f"resized {task.json()['file']}"

    worker.run()

Durations of this module are seconds. Fields of jobs have the names and units of the contract.
"""

from __future__ import annotations

import asyncio
import base64
import contextlib
import http.client
import inspect
import json
import logging
import math
import os
import random
import signal
import socket
import ssl
import threading
import time
import traceback
import uuid
from concurrent.futures import Future
from datetime import datetime, timezone
from pathlib import Path
from typing import Any, Callable, Dict, Mapping, NamedTuple, Sequence, TypeVar
from urllib.parse import urlsplit

__all__ = [
    "Client", "DoNotRetry", "JobFailed", "LtsError", "RetryLater", "Shard", "Sleep", "Stopped", "Task", "Worker",
    "new_id",
]  # fmt: skip

Json = Dict[str, Any]
_Runner = TypeVar("_Runner", bound="Callable[[Task], object]")
_log = logging.getLogger("light_task_scheduler")

_CALL_TIMEOUT = 30.0
# A shutdown waits for the open poll, because tasks whose reply is dropped would be lost until their lease ends.
_POLL_WAIT_MS = 2_000
# Longest pause between two extensions, and so the time until a runner learns of a cancel.
_MAX_EXTEND_PAUSE = 2.0
# Time that runners get after they were asked to stop at a shutdown, and again for the delivery of their results.
_STOP_TIMEOUT = 5.0
_MAX_TEXT = 70_000
_MAX_LINES_PER_CALL = 1_000
_MAX_CHARACTERS_PER_CALL = 250_000
_MAX_WAITING_LINES = 10_000


class LtsError(Exception):
    """A refusal or a failed call. `reason` is stable, such as INVALID_ARGUMENT; `status` is 0 without a reply."""

    def __init__(self, reason: str, message: str, status: int = 0) -> None:
        super().__init__(reason, message, status)
        self.reason, self.message, self.status = reason, message, status

    def __str__(self) -> str:
        return f"{self.reason}: {self.message}"

    @property
    def is_transient(self) -> bool:
        """Whether the same call may succeed later. It may also have taken effect."""
        return self.reason == "UNREACHABLE" or self.status in (408, 429, 500, 502, 503, 504)


class JobFailed(Exception):
    """The run that `Client.run` or `Client.wait` waited for has ended in another state than SUCCEEDED."""

    def __init__(self, instance: Json) -> None:
        super().__init__(instance)
        self.instance = instance

    def __str__(self) -> str:
        return f"run {self.instance['instance_id']} ended {self.instance['state']}: {self.instance.get('message', '')}"


class DoNotRetry(Exception):
    """Raise it in a runner to end the job as FAILED, without a retry."""


class RetryLater(Exception):
    """Raise it in a runner to use a retry after `seconds`, or by the job's retry policy."""

    def __init__(self, seconds: float | None = None, message: str = "asked to run again later") -> None:
        super().__init__(message)
        if seconds is not None and not 0 <= seconds <= 366 * 86_400:
            raise ValueError(f"{seconds} seconds are not between 0 and 366 days")
        self.delay_ms = 0 if seconds is None else max(1, math.ceil(seconds * 1000))


class Sleep(RetryLater):
    """Raise it in a runner to begin again after `seconds` or at a new signal, without using a retry."""

    def __init__(self, seconds: float | None = None, message: str = "asked to sleep") -> None:
        super().__init__(seconds, message)


class Stopped(BaseException):
    """Raised by `Task.sleep` when the attempt must stop. Like KeyboardInterrupt, it passes `except Exception`."""


def new_id() -> str:
    """Returns a UUIDv7 (RFC 9562), as `instance_id` needs it."""
    rest = int.from_bytes(os.urandom(10), "big")
    return str(uuid.UUID(int=time.time_ns() // 1_000_000 << 80 | 7 << 76 | rest >> 68 << 64 | 2 << 62 | rest % 2**62))


class Client:
    """Calls the API through one or several consoles. Threads may share it.

    `access` is a folder with `token` and `ca.crt`, as `lts token create` makes it. `token` and `ca_file` replace them.
    """

    def __init__(
        self,
        url: str | Sequence[str] = "http://127.0.0.1:7480",
        *,
        access: str | os.PathLike[str] | None = None,
        token: str | None = None,
        ca_file: str | os.PathLike[str] | None = None,
    ) -> None:
        self._urls = [urlsplit(each) for each in ([url] if isinstance(url, str) else url)]
        if not self._urls or any(each.scheme not in ("http", "https") or not each.hostname for each in self._urls):
            raise ValueError(f"{url!r} is not the address of a console, such as http://127.0.0.1:7480")
        self._token_file = None if access is None or token is not None else Path(access, "token")
        self._token = self._token_file.read_text().strip() if self._token_file else token
        self._tls = None
        if any(each.scheme == "https" for each in self._urls):
            self._tls = ssl.create_default_context(cafile=ca_file)
            if access is not None and ca_file is None:
                self._tls.load_verify_locations(Path(access, "ca.crt"))
        self._lock = threading.Lock()
        self._current = 0
        self._idle: list[tuple[http.client.HTTPConnection, float]] = []
        self._pid = os.getpid()

    def submit(self, **job: Any) -> Json:
        """Submits a job, and returns the result with `instance_id` and `outcome` once the job is durable.

        `payload` is text or bytes, `payload_json` any JSON value, `trigger_time` a datetime or milliseconds. After an
        LtsError that `is_transient`, the job may run: to send it again safely, give `instance_id=new_id()` yourself.
        """
        job["instance_id"] = job.get("instance_id") or new_id()
        if job.get("payload") is not None:
            payload = job["payload"]
            job["payload"] = base64.b64encode(payload.encode() if isinstance(payload, str) else payload).decode()
        if isinstance(job.get("trigger_time"), datetime):
            job["trigger_time"] = round(job["trigger_time"].timestamp() * 1000)
        result: Json = self.call("JobService/SubmitJob", {"job": job})["result"]
        return result

    def run(self, *, timeout: float | None = None, **job: Any) -> Json:
        """Submits a job and waits for it, as `wait` does. Raises DUPLICATE_IGNORED if a job of its task waits."""
        if job.get("cron_expression") or job.get("repeat_interval"):
            raise LtsError("INVALID_ARGUMENT", "a schedule has no end; submit it")
        result = self.submit(**job)
        if result["outcome"] == "SUBMIT_OUTCOME_DUPLICATE_IGNORED":
            raise LtsError("DUPLICATE_IGNORED", f"{result.get('existing_instance_id')} has this task_id already")
        return self._wait(result["instance_id"], timeout, result["outcome"] == "SUBMIT_OUTCOME_STORED_LOCALLY")

    def wait(self, instance_id: str, timeout: float | None = None) -> Json:
        """Returns a run once it has SUCCEEDED; its `message` is the result. Raises JobFailed, or TimeoutError."""
        return self._wait(instance_id, timeout, False)

    def get(self, instance_id: str) -> Json:
        """Returns a run. Fields with their default value are left out."""
        instance: Json = self.call("AdminService/GetInstance", {"instance_id": instance_id})["instance"]
        return instance

    def cancel(self, instance_id: str) -> Json:
        """Cancels a run."""
        group = self.get(instance_id)["job"]["node_group"]
        return self.call("JobService/CancelJob", {"instance_id": instance_id, "node_group": group})

    def call(self, method: str, request: Json, *, retry_for: float = 30.0, timeout: float = _CALL_TIMEOUT) -> Json:
        """Calls any unary method, and repeats it after transient errors for `retry_for`. Raises LtsError."""
        body = json.dumps(request, allow_nan=False).encode()
        until, pause = time.monotonic() + retry_for, 0.05
        while True:
            try:
                return self._post(method, body, timeout)
            except LtsError as error:
                if not error.is_transient or time.monotonic() + pause > until:
                    raise
            time.sleep(pause * random.uniform(0.5, 1))
            pause = min(2 * pause, 2.0)

    def _wait(self, instance_id: str, timeout: float | None, is_stored: bool) -> Json:
        until = math.inf if timeout is None else time.monotonic() + timeout
        while True:
            wait_ms = int(max(0.0, min(1.5, until - time.monotonic())) * 1000)
            request = {"instance_id": instance_id, "without_payload": True, "wait": wait_ms}
            try:
                instance: Json = self.call("AdminService/GetInstance", request, retry_for=0)["instance"]
                if instance["state"] == "INSTANCE_STATE_SUCCEEDED":
                    return instance
                if "ended_at" in instance:
                    raise JobFailed(instance)
            except LtsError as error:
                # A job in the FailStore of a gateway cannot be found before it is sent on.
                if not (error.is_transient or is_stored and error.reason == "INSTANCE_NOT_FOUND"):
                    raise
                time.sleep(0.5)
            if time.monotonic() >= until:
                raise TimeoutError(f"run {instance_id} has not ended within {timeout} s; it continues")

    def _post(self, method: str, body: bytes, timeout: float) -> Json:
        headers = {"content-type": "application/json"}
        # The file is read each time, because tokens are renewed in place.
        if self._token_file:
            with contextlib.suppress(OSError):
                self._token = self._token_file.read_text().strip() or self._token
        if self._token:
            headers["authorization"] = f"Bearer {self._token}"
        index, connection = self._connection(timeout)
        url = self._urls[index]
        try:
            connection.request("POST", f"{url.path.rstrip('/')}/lts.v1.{method}", body, headers)
            response = connection.getresponse()
            status, text = response.status, response.read()
        except (OSError, http.client.HTTPException) as error:
            self._release(index, connection, has_failed=True)
            reason = "CONFIG_INVALID" if isinstance(error, ssl.SSLCertVerificationError) else "UNREACHABLE"
            raise LtsError(reason, f"{url.scheme}://{url.netloc} does not answer: {error!r}") from error
        self._release(index, connection, has_failed=status >= 500)
        try:
            reply = json.loads(text)
        except ValueError:
            reply = None
        if not isinstance(reply, dict):
            raise LtsError("BAD_REPLY", f"{url.netloc} answers {status} without JSON; is it a console?", status)
        if status != 200:
            raise LtsError(reply.get("reason", "BAD_REPLY"), reply.get("message", f"status {status}"), status)
        return reply

    def _connection(self, timeout: float) -> tuple[int, http.client.HTTPConnection]:
        with self._lock:
            # A forked process must not share the sockets of its parent.
            if self._pid != os.getpid():
                self._pid, self._idle = os.getpid(), []
            # Proxies close idle connections, some after 5 s.
            while self._idle and time.monotonic() - self._idle[0][1] > 3:
                self._idle.pop(0)[0].close()
            index = self._current
            if self._idle and (connection := self._idle.pop()[0]).sock is not None:
                connection.sock.settimeout(timeout)
                return index, connection
        url = self._urls[index]
        if url.scheme == "https":
            return index, http.client.HTTPSConnection(url.netloc, timeout=timeout, context=self._tls)
        return index, http.client.HTTPConnection(url.netloc, timeout=timeout)

    def _release(self, index: int, connection: http.client.HTTPConnection, has_failed: bool) -> None:
        """Keeps a connection for the next call, or turns to the next console."""
        with self._lock:
            if index == self._current and not has_failed:
                return self._idle.append((connection, time.monotonic()))
            connection.close()
            if index == self._current:
                self._current = (index + 1) % len(self._urls)
                while self._idle:
                    self._idle.pop()[0].close()


class Shard(NamedTuple):
    """One shard of a job. A job without shards is number 0 of 1."""

    number: int
    total: int
    parameter: str


class Task:
    """One attempt of a job, as its runner gets it."""

    def __init__(self, client: Client, node: Json, task: Json) -> None:
        self._client = client
        #: The job with the fields of the contract. Those with their default value are left out.
        self.job: Json = task["job"]
        self.instance_id: str = task["instance_id"]
        self.attempt: int = task["attempt"]
        #: Grows with every attempt of the same task. Store it with your writes, and refuse smaller ones.
        self.fencing_token = int(task["fencing_token"])
        self.scheduled_time = datetime.fromtimestamp(int(task.get("scheduled_time", 0)) / 1000, timezone.utc)
        self.payload = base64.b64decode(self.job.get("payload", ""))
        #: Results of the steps before this one, by name.
        self.inputs: dict[str, str] = self.job.get("inputs", {})
        shard, state = self.job.get("shard", {}), task.get("run_state", {})
        self.shard = Shard(shard.get("index", 0), shard.get("count", 1), shard.get("parameter", ""))
        #: Values of the signals that the run had when this attempt began, by name.
        self.signals: dict[str, str] = state.get("signals", {})
        self._checkpoint: str = state.get("checkpoint", "null")
        self._name = {**node, **{key: task[key] for key in ("instance_id", "attempt", "fencing_token")}}
        self._lock = threading.Lock()
        self._saves = 0
        self._lines: list[Json] = []
        self._progress: Json = {}
        self._stop = threading.Event()
        self._stop_reason = ""
        self._saw_stop = False

    def text(self) -> str:
        """Returns the payload as text."""
        return self.payload.decode("utf-8-sig")

    def json(self) -> Any:
        """Returns the payload as a JSON value, or None if it is empty."""
        return json.loads(self.text() or "null")

    @property
    def checkpoint(self) -> Any:
        """The last value that an earlier attempt has saved, or None."""
        return json.loads(self._checkpoint)

    def save(self, value: object) -> None:
        """Saves a JSON value of at most 64 KiB for later attempts. Raises ATTEMPT_OVER if another one has the run."""
        with self._lock:
            self._saves += 1
            request = {key: self._name[key] for key in ("instance_id", "node_group", "fencing_token")}
            request.update(sequence=self._saves, value=json.dumps(value, allow_nan=False, ensure_ascii=False))
        self._client.call("JobService/SaveCheckpoint", request)

    def log(self, text: object, level: str = "INFO") -> None:
        """Adds a line to the log of the run. `level` is DEBUG, INFO, WARN or ERROR."""
        if level not in ("DEBUG", "INFO", "WARN", "ERROR"):
            raise ValueError(f"level is {level!r}; use DEBUG, INFO, WARN or ERROR")
        line = {"at": time.time_ns() // 1_000_000, "level": f"LOG_LEVEL_{level}", "text": _sendable(str(text))}
        with self._lock:
            if len(self._lines) < _MAX_WAITING_LINES:
                self._lines.append(line)
            else:
                self._lines[-1]["truncated"] = True

    def progress(self, fraction: float, text: str = "") -> None:
        """Reports progress from 0 to 1."""
        self._progress = {"progress": min(float(fraction), 1) if fraction > 0 else 0, "text": _sendable(text[:1024])}

    @property
    def stopped(self) -> bool:
        """Whether to stop: after a cancel, the time limit, a lost lease or at a shutdown.

        Once this has been True for the runner, whatever it returns is no success.
        """
        self._saw_stop = self._stop.is_set()
        return self._saw_stop

    def sleep(self, seconds: float) -> None:
        """Like time.sleep, but raises Stopped as soon as the attempt must stop."""
        self._stop.wait(seconds)
        if self.stopped:
            raise Stopped()

    def _ask_to_stop(self, reason: str) -> None:
        self._stop_reason = self._stop_reason or reason
        self._stop.set()

    def _first_lines(self) -> list[Json]:
        """Returns the oldest lines that fit into one call."""
        with self._lock:
            lines, characters = self._lines[:_MAX_LINES_PER_CALL], 0
        for count, line in enumerate(lines):
            characters += len(line["text"])
            if characters > _MAX_CHARACTERS_PER_CALL:
                return lines[:count]
        return lines

    def _extend(self, timeout: float) -> None:
        lines = self._first_lines()
        request = {**self._name, **self._progress, "logs": lines}
        reply = self._client.call("TaskService/ExtendTask", request, retry_for=0, timeout=timeout)
        with self._lock:
            del self._lines[: len(lines)]
        if "stop" in reply:
            self._ask_to_stop(reply["stop"].removeprefix("STOP_REASON_"))

    def _perform(self, runner: Callable[[Task], object]) -> Json:
        """Calls the runner, and returns its outcome."""
        try:
            result = runner(self)
            while inspect.iscoroutine(result) or isinstance(result, Future):
                result = result.result() if isinstance(result, Future) else asyncio.run(result)
            if inspect.isgenerator(result) or inspect.isasyncgen(result) or isinstance(result, (map, filter)):
                raise DoNotRetry("the runner has returned a lazy iterator, whose code has not run")
            if isinstance(result, BaseException):
                raise result
            return self._interrupted() if self._saw_stop else {"outcome": "SUCCESS", "message": _as_text(result)}
        except DoNotRetry as error:
            return {"outcome": "FAILED", "message": str(error)}
        except RetryLater as error:
            outcome = "SLEEPS" if isinstance(error, Sleep) else "LATER"
            return {"outcome": outcome, "message": str(error), "delay": error.delay_ms}
        except BaseException as error:
            if self._saw_stop:
                return self._interrupted()
            # Lists show the first line of a message.
            return {"outcome": "EXCEPTION", "message": f"{type(error).__name__}: {error}\n{traceback.format_exc()}"}

    def _interrupted(self) -> Json:
        outcome = {"CANCELLED": "CANCELLED", "TIMEOUT": "EXCEPTION"}.get(self._stop_reason, "INTERRUPTED")
        return {"outcome": outcome, "message": f"stopped: {self._stop_reason.lower()}"}


def _as_text(result: object) -> str:
    if result is None or isinstance(result, str):
        return result or ""
    try:
        return json.dumps(result, default=str, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
    except Exception as error:
        # The work is done, so such a result must not cause a retry.
        return f"(the result is not JSON: {error})"


def _sendable(text: str) -> str:
    """Returns valid Unicode that fits into a call. The tracker cuts it further, and marks that."""
    return text[:_MAX_TEXT].encode(errors="replace").decode()


class Worker:
    """Runs the jobs of one group, each in a thread, and extends their leases meanwhile.

    `lease` is the time after which the jobs of a dead worker run again, and `grace` the time that running jobs get at
    a shutdown. With `shards`, all runners must honour `task.shard`.
    """

    def __init__(
        self,
        client: Client,
        group: str,
        *,
        threads: int = 8,
        lease: float = 60.0,
        grace: float = 10.0,
        node_id: str | None = None,
        tags: Sequence[str] = (),
        resources: Mapping[str, object] | None = None,
        shards: bool = False,
        release: str = "",
    ) -> None:
        if threads < 1 or isinstance(tags, str):
            raise ValueError("threads must be at least 1, and tags a list")
        self._client, self._threads, self._lease, self._grace = client, threads, lease, grace
        self._group, self._node_id = group, node_id
        # A console that hangs must leave time to reach the next one within the lease.
        self._timeout = min(lease / 3, _CALL_TIMEOUT)
        offered = {name: str(amount) for name, amount in (resources or {}).items()}
        self._offer = {"tags": list(tags), "resources": offered, "shards": shards, "release": release}
        self._runners: dict[str, Callable[[Task], object]] = {}
        self._running: set[Task] = set()
        self._changed = threading.Condition()
        # Monotonic time of the call of stop().
        self._stopped_at = math.inf

    def runner(self, job_type: str = "default") -> Callable[[_Runner], _Runner]:
        """Registers a function for a job type. It returns the result: None, text or a JSON value."""
        if not isinstance(job_type, str) or job_type in self._runners:
            raise ValueError('give each runner a job type of its own, as in @worker.runner("resize")')

        def register(run: _Runner) -> _Runner:
            self._runners[job_type] = run
            return run

        return register

    def run(self) -> None:
        """Works until stop(), or on the main thread until SIGTERM or SIGINT. Raises LtsError if polls are refused."""
        numbers = (signal.SIGTERM, signal.SIGINT) if threading.current_thread() is threading.main_thread() else ()
        pid = os.getpid()

        def on_signal(number: int, _frame: object) -> None:
            if os.getpid() == pid:
                return self.stop()
            # A process that a runner has forked inherits this handler, and multiprocessing ends it with SIGTERM.
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)

        former = {number: signal.signal(number, on_signal) for number in numbers}
        try:
            self._poll()
        finally:
            self.stop()
            # A second signal has its former effect.
            for number, handler in former.items():
                signal.signal(number, handler)
            with self._changed:
                self._changed.wait_for(lambda: not self._running)

    def stop(self) -> None:
        """Takes no more jobs, and asks runners to stop after the grace time. Any thread may call it."""
        self._stopped_at = min(self._stopped_at, time.monotonic())

    def _since_stop(self) -> float:
        """Returns the seconds since stop(), or a negative number before it."""
        return time.monotonic() - self._stopped_at

    def _poll(self) -> None:
        node = {"node_group": self._group, "node_id": self._node_id or f"{socket.gethostname()[:100]}-{os.getpid()}"}
        request = {**node, **self._offer, "types": list(self._runners), "lease": round(self._lease * 1000)}
        failures = 0
        while self._since_stop() < 0:
            with self._changed:
                if not self._changed.wait_for(lambda: len(self._running) < self._threads, 0.2):
                    continue
                request.update(max_tasks=min(self._threads - len(self._running), 100), wait=_POLL_WAIT_MS)
            try:
                tasks, failures = self._client.call("TaskService/TakeTasks", request, retry_for=0).get("tasks", []), 0
            except LtsError as error:
                if not error.is_transient:
                    raise
                _log.log(logging.WARNING if failures % 30 == 0 else logging.DEBUG, "no work can be taken: %s", error)
                time.sleep(min(0.05 * 2 ** min(failures, 6), 2.0) * random.uniform(0.5, 1))
                tasks, failures = [], failures + 1
            for each in tasks:
                task = Task(self._client, node, each)
                with self._changed:
                    # A task whose thread cannot start must not be waited for.
                    threading.Thread(target=self._attend, args=(task,), daemon=True).start()
                    self._running.add(task)

    def _attend(self, task: Task) -> None:
        """Runs one attempt from its lease to its stored result."""
        try:
            if self._since_stop() >= 0:
                self._deliver(task, {"outcome": "INTERRUPTED", "message": "the worker has stopped", "not_begun": True})
            else:
                self._deliver(task, self._supervise(task))
        finally:
            with self._changed:
                self._running.remove(task)
                self._changed.notify_all()

    def _supervise(self, task: Task) -> Json:
        """Starts the runner, and extends the lease until it has ended or the shutdown gives it up."""
        runner = self._runners[task.job.get("type") or "default"]
        ends: list[Json] = []
        thread = threading.Thread(target=lambda: ends.append(task._perform(runner)), daemon=True)
        thread.start()
        tried_at = renewed_at = time.monotonic()
        while True:
            thread.join(0.1)
            if not thread.is_alive():
                return ends[0] if ends else {"outcome": "EXCEPTION", "message": "the error cannot be printed"}
            if self._since_stop() > self._grace:
                task._ask_to_stop("SHUTDOWN")
            if self._since_stop() > self._grace + _STOP_TIMEOUT:
                return {"outcome": "INTERRUPTED", "message": "the worker was shut down and the run did not stop"}
            if time.monotonic() - renewed_at > self._lease:
                task._ask_to_stop("LEASE LOST")
            if time.monotonic() - tried_at < min(self._lease / 5, _MAX_EXTEND_PAUSE):
                continue
            tried_at = time.monotonic()
            try:
                task._extend(self._timeout)
                renewed_at = tried_at
            except (LtsError, OSError) as error:
                _log.warning("the lease of %s was not extended: %s", task.instance_id, error)

    def _deliver(self, task: Task, end: Json) -> None:
        """Repeats the result until it is stored: nothing else keeps it."""
        end = {**task._name, **end, "message": _sendable(end["message"])}
        while True:
            try:
                while len(lines := task._first_lines()) < len(task._lines):
                    task._extend(self._timeout)
                self._client.call("TaskService/EndTask", {**end, "logs": lines}, retry_for=2, timeout=self._timeout)
                return
            except (LtsError, OSError) as error:
                is_late = self._since_stop() > self._grace + 2 * _STOP_TIMEOUT
                if is_late or isinstance(error, LtsError) and not error.is_transient:
                    return _log.error("the result of %s is lost, so it may run again: %s", task.instance_id, error)
                time.sleep(0.5)
