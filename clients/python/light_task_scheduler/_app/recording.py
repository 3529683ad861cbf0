"""The client of unit tests."""

from __future__ import annotations

import json
import time
from typing import Any

from .._client import Client
from .._jobs import new_id, new_job
from .._task import Task
from .._values import Json


class RecordingClient(Client):
    """Accepts jobs and checkpoints without a server."""

    def __init__(self) -> None:
        super().__init__()
        #: The fields of each submitted job. A JSON `payload` is parsed.
        self.jobs: list[Json] = []

    def submit(self, *, timeout: float | None = None, **job: Any) -> Json:
        reply = {"instance_id": new_job(job)["instance_id"], "outcome": "SUBMIT_OUTCOME_ACCEPTED"}
        if job.get("content_type") == "application/json" and "payload" in job:
            job["payload"] = json.loads(job["payload"])
        self.jobs.append(job)
        return reply

    def call(self, method: str, request: Json, *, retry_for: float | None = None, timeout: float | None = None) -> Json:
        if method != "JobService/SaveCheckpoint":
            raise RuntimeError(f"app.testing() only records jobs, and has no server for {method}")
        return {}

    def new_task(self, group: str, attempt: int, checkpoint: object) -> Task:
        task: Json = dict(instance_id=new_id(), attempt=attempt, fencing_token=attempt, job={"node_group": group})
        task.update(scheduled_time=time.time() * 1000, run_state={"checkpoint": json.dumps(checkpoint)})
        return Task(self, {"node_group": group}, task)
