"""The backend for django.tasks. A queue is a group, and the import path of a task is its type."""

import base64
import json
import re
import traceback
from datetime import datetime
from functools import partial
from typing import Any

from asgiref.sync import sync_to_async
from django.conf import settings
from django.tasks import TaskContext, TaskResult, TaskResultStatus
from django.tasks.backends.base import BaseTaskBackend
from django.tasks.base import TaskError
from django.tasks.exceptions import TaskResultDoesNotExist
from django.tasks.signals import task_enqueued, task_finished, task_started
from django.utils import timezone
from django.utils.json import normalize_json
from django.utils.module_loading import autodiscover_modules

from .. import Client, DoNotRetry, LtsError, Sleep
from .._app.job import call_job
from .._app.options import fields_of, without_db
from .._app.type_rules import type_rules_of
from .._jobs import is_schedule
from .._threads import off_loop
from .._tracing import trace_fields
from .._values import Json
from .options import SCHEDULE_OPTIONS, task_limits, task_options
from .outbox import find_row

lazy from .._task import Task

#: The tasks that this process has defined, by import path. No path from a job is ever imported.
known_tasks: Json = {}
_DEFAULT_PRIORITY = 100


class Backend(BaseTaskBackend):
    """OPTIONS has CLIENT, the arguments of Client, and JOB, the JobOptions of all tasks.

    With the alias of a database as `db` in JOB, a task is enqueued in the current transaction of that database.
    """

    supports_defer = supports_async_task = supports_get_result = supports_priority = True

    def __init__(self, alias: str, params: Json) -> None:
        super().__init__(alias, params)
        if unknown := set(self.options) - {"CLIENT", "JOB"}:
            raise ValueError(f"OPTIONS takes only CLIENT and JOB, not {', '.join(sorted(unknown))}")
        fields = fields_of(self.options.get("JOB", {}))
        self.client = Client(**self.options.get("CLIENT", {}))
        self._fields = without_db(fields)
        self._db: str | None = fields.get("db")

    def validate_task(self, task: Any) -> None:
        super().validate_task(task)
        known_tasks.setdefault(task.module_path, task)

    def enqueue(self, task: Any, args: Any, kwargs: Json) -> Any:
        result = self._submit(self._job(task, args, kwargs))
        task_enqueued.send(type(self), task_result=result)
        return result

    async def aenqueue(self, task: Any, args: Any, kwargs: Json) -> Any:
        submit = partial(self._submit, self._job(task, args, kwargs))
        result = await (off_loop(submit) if self._db is None else sync_to_async(submit)())
        await task_enqueued.asend(type(self), task_result=result)
        return result

    def get_result(self, result_id: str) -> Any:
        # The table comes first, because the relay deletes a row only when its run exists.
        if self._db is not None and (row := find_row(self._db, str(result_id))):
            return self._result_of_row(row)
        try:
            run = self.client._get(str(result_id), follow_submit=True)
        except LtsError as error:
            if error.reason in ("INSTANCE_NOT_FOUND", "DUPLICATE_IGNORED", "INVALID_ARGUMENT"):
                raise TaskResultDoesNotExist(result_id) from error
            raise
        result = self._stored_result(run["instance_id"], run["job"])
        name = {"instance_id": run["instance_id"]}
        attempts = self.client.call("AdminService/ListAttempts", name).get("attempts", [])
        starts = [_time(each.get("assigned_at")) for each in attempts] or [None]
        _update(result, enqueued_at=_time(run["created_at"]), started_at=starts[0], last_attempted_at=starts[-1])
        _update(result, status=_status(run), finished_at=_time(run.get("ended_at")))
        result.worker_ids.extend(each.get("task_tracker", "") for each in attempts)
        failures = ("ATTEMPT_OUTCOME_EXCEPTION", "ATTEMPT_OUTCOME_FAILED", "ATTEMPT_OUTCOME_LOST")
        result.errors.extend(_error(each.get("message", "")) for each in attempts if each.get("outcome") in failures)
        if result.status == TaskResultStatus.SUCCESSFUL:
            text = run.get("message", "null")
            _update(result, _return_value=text if run.get("truncated") else json.loads(text))
        return result

    def perform(self, attempt: Task) -> object:
        """The runner of all tasks. task_finished is sent only if no retry follows."""
        result, now = self._result(attempt.instance_id, attempt.job, attempt.json() or {}), timezone.now()
        # Django counts attempts by this list.
        result.worker_ids.extend([""] * (attempt.attempt - 1) + [attempt._node_id])
        _update(result, status=TaskResultStatus.RUNNING, started_at=now, last_attempted_at=now)
        task_started.send_robust(type(self), task_result=result)
        context = [TaskContext(task_result=result)] if result.task.takes_context else []
        try:
            value = call_job(attempt, result.task.func, context + result.args, result.kwargs)
        except BaseException as error:
            stop = attempt._link.stop_reason if attempt._link.saw_stop else ""
            uses_retry = stop in ("", "TIMEOUT") and not isinstance(error, Sleep)
            if isinstance(error, DoNotRetry) or stop == "CANCELLED" or uses_retry and not attempt.retries_left:
                result.errors.append(_error(f"{type(error).__name__}: {error}\n{traceback.format_exc()}"))
                self._finish(result, status=TaskResultStatus.FAILED)
            raise
        self._finish(result, status=TaskResultStatus.SUCCESSFUL, _return_value=value)
        return json.dumps(value, ensure_ascii=False) if isinstance(value, str) else value

    def _finish(self, result: Any, **fields: object) -> None:
        _update(result, finished_at=timezone.now(), **fields)
        task_finished.send_robust(type(self), task_result=result)

    def declared_schedules(self) -> list[Json]:
        """Returns a schedule for each task of this backend that has the option `cron` or `every`."""
        tasks = [each for each in known_tasks.values() if each.backend == self.alias]
        jobs = [self._fields_of(each, task_options.get(each.module_path, {})) for each in tasks]
        no_arguments: Json = {"args": [], "kwargs": {}}
        return [{"task_id": job["type"], **job, "payload_json": no_arguments} for job in jobs if is_schedule(job)]

    def declared_rules(self, path: str) -> Json:
        """Returns the rules and limits of a task."""
        fields = self._fields_of(known_tasks[path], task_options.get(path, {}))
        return type_rules_of(fields, task_limits.get(path, {}))

    def _fields_of(self, task: Any, options: Json) -> Json:
        place = {"node_group": task.queue_name, "type": task.module_path}
        return {**fields_of(options, self._fields), **place, "priority": _DEFAULT_PRIORITY - int(task.priority)}

    def _job(self, task: Any, args: Any, kwargs: Json) -> Json:
        self.validate_task(task)
        own = task_options.get(task.module_path, {})
        options = {name: value for name, value in own.items() if name not in SCHEDULE_OPTIONS}
        job = {**trace_fields(), **self._fields_of(task, options)}
        if task.run_after:
            job["trigger_time"] = round(task.run_after.timestamp() * 1000)
        return {**job, "payload_json": normalize_json({"args": args, "kwargs": kwargs})}

    def _submit(self, job: Json) -> Any:
        reply = self.client._submit(**job) if self._db is None else self.client._insert(self._db, job)
        is_duplicate = reply["outcome"] == "SUBMIT_OUTCOME_DUPLICATE_IGNORED"
        run_id = reply["existing_instance_id" if is_duplicate else "instance_id"]
        result = self._result(run_id, job, job["payload_json"])
        _update(result, enqueued_at=timezone.now())
        return result

    def _result_of_row(self, row: Json) -> Any:
        """A task whose row waits for the relay is READY, and one whose row was refused is FAILED."""
        result = self._stored_result(row["job"]["instance_id"], row["job"])
        _update(result, enqueued_at=_time(row["created_at"]))
        if row["error"] is not None:
            _update(result, status=TaskResultStatus.FAILED)
            result.errors.append(_error(row["error"]))
        return result

    def _stored_result(self, run_id: str, job: Json) -> Any:
        if job.get("type") not in known_tasks:
            autodiscover_modules("tasks")
        if job.get("type") not in known_tasks:
            raise TaskResultDoesNotExist(run_id)
        return self._result(run_id, job, json.loads(base64.b64decode(job.get("payload", "")) or "{}"))

    def _result(self, run_id: str, job: Json, payload: Json) -> Any:
        task = known_tasks[job["type"]].using(
            backend=self.alias, queue_name=job["node_group"].removeprefix(f"{self.client._namespace}:"),
            priority=max(-100, min(_DEFAULT_PRIORITY - job.get("priority", _DEFAULT_PRIORITY), 100)),
            run_after=_time(job.get("trigger_time")),
        )  # fmt: skip
        return TaskResult(
            task=task, id=run_id, status=TaskResultStatus.READY, backend=self.alias, errors=[], worker_ids=[],
            args=payload.get("args", []), kwargs=payload.get("kwargs", {}),
            enqueued_at=None, started_at=None, last_attempted_at=None, finished_at=None,
        )  # fmt: skip


def _update(result: object, **fields: object) -> None:
    """Sets fields of a TaskResult, which is frozen."""
    for name, value in fields.items():
        object.__setattr__(result, name, value)


def _time(milliseconds: str | int | None) -> datetime | None:
    zone = timezone.get_fixed_timezone(0) if settings.USE_TZ else None
    return datetime.fromtimestamp(int(milliseconds) / 1000, zone) if milliseconds else None


def _status(run: Json) -> Any:
    state = run["state"].removeprefix("INSTANCE_STATE_")
    if "ended_at" in run:
        return TaskResultStatus.SUCCESSFUL if state == "SUCCEEDED" else TaskResultStatus.FAILED
    return TaskResultStatus.READY if state in ("WAITING", "READY") else TaskResultStatus.RUNNING


def _error(message: str) -> Any:
    """The message of an exception begins with the name of its class, and its traceback ends with the full path."""
    paths = re.findall(rf"\n((?:\w+\.)*{re.escape(message.partition(':')[0][:200])})[:\n]", message) or ["Exception"]
    return TaskError(exception_class_path=paths[-1] if "." in paths[-1] else f"builtins.{paths[-1]}", traceback=message)
