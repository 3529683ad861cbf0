"""The client of unit tests."""

import contextlib
import json
import time
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from .._client import Client
from .._durations import Duration
from .._jobs import new_id, new_job
from .._task import Task
from .._values import Json

_IDLE_METHODS = (
    "JobService/Emit",
    "JobService/RestKey",
    "JobService/SaveCheckpoint",
    "ScheduleService/GetSchedule",
    "ScheduleService/ApplyAll",
    "ScheduleService/ApplyDefinitions",
    "TaskService/ExchangeTasks",
    "FeedbackService/TakeFeedback",
)


class RecordingClient(Client):
    """Accepts jobs, checkpoints and schedules without a server. Workers and receivers get nothing from it."""

    def __init__(self) -> None:
        super().__init__()
        #: The fields of each submitted job. A JSON `payload` is parsed.
        self.jobs: list[Json] = []

    def _submit(self, **job: Any) -> Json:
        reply = {"instance_id": new_job(job)["instance_id"], "outcome": "SUBMIT_OUTCOME_ACCEPTED"}
        if job.get("content_type") == "application/json" and "payload" in job:
            job["payload"] = json.loads(job["payload"])
        self.jobs.append(job)
        return reply

    def _submit_many(self, jobs: Iterable[Mapping[str, Any]], no_fail_store: bool = False) -> list[Json]:
        return [self._submit(**job) for job in jobs]

    def _insert(self, db: object, job: Json) -> Json:
        return self._submit(**job)

    async def _ainsert(self, db: object, job: Json) -> Json:
        return self._submit(**job)

    def call(
        self, method: str, request: Json, *, retry_for: Duration | None = None, timeout: Duration | None = None
    ) -> Json:
        if method not in _IDLE_METHODS:
            raise RuntimeError(f"app.testing() only records jobs, and has no server for {method}")
        if "poll" in request:
            time.sleep(0.05)
        return {}

    @contextlib.contextmanager
    def replacing(self, client: Client) -> Iterator[None]:
        """Takes over the calls of the client object itself, since the application may use it directly too."""
        former = client.__dict__
        replaced = ("_submit", "_submit_many", "call", "_insert", "_ainsert")
        client.__dict__ = {**former, **{name: getattr(self, name) for name in replaced}}
        try:
            yield
        finally:
            client.__dict__ = former

    def new_task(self, group: str, attempt: int, checkpoint: object) -> Task:
        task: Json = dict(instance_id=new_id(), attempt=attempt, fencing_token=attempt, job={"node_group": group})
        task.update(scheduled_time=time.time() * 1000, run_state={"checkpoint": json.dumps(checkpoint)})
        return Task(self, {"node_group": group}, task)
