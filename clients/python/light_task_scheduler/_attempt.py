"""The worker's record of one attempt, from its lease to its stored result. Times are monotonic."""

import math
import time
from typing import Any

from ._log_backlog import LogBacklog
from ._values import Json

# Longest pause between two extensions, and so the time until a runner learns of a cancel.
MAX_EXTEND_PAUSE = 2.0


class Attempt:
    def __init__(self, task: Json, lease: float, leased_at: float) -> None:
        self.task, self.lease = task, lease
        self.instance_id: str = task["instance_id"]
        self.type: str = task["job"].get("type") or "default"
        self.name = {key: task[key] for key in ("instance_id", "attempt", "fencing_token")}
        self.limit = int(task["job"].get("execution_timeout", 0)) / 1000
        self.began_at = self.limit_at = math.inf
        #: For a task that was sent ahead of a free slot, the time at which it goes back. Otherwise 0.
        self.begin_by = time.monotonic() + task["begin_within"] / 1000 if task.get("begin_within") else 0
        self.renewed_at = leased_at
        self.extend_at = self.end_at = 0.0
        self.plan_extension(leased_at)
        #: The server's reason to stop, and the reason that the runner was given.
        self.server_stop = self.stop_reason = ""
        self.stopped_at = math.inf
        #: Type of a part that the runner waits for. Once it is set, the attempt takes no slot.
        self.awaited_type = ""
        self.progress: Json = {}
        self.lines = LogBacklog()
        self.lines_in_flight = 0
        self.end: Json | None = None
        #: Reports that have failed in a row, and those of them that had log lines.
        self.failures = self.log_failures = 0

    def begin(self, now: float) -> None:
        self.began_at, self.limit_at = now, now + (self.limit or math.inf)
        self.extend_at = min(self.extend_at, self.limit_at)

    def plan_extension(self, now: float) -> None:
        self.extend_at = now + min(self.lease / 5, MAX_EXTEND_PAUSE)
        if now < self.limit_at:
            self.extend_at = min(self.extend_at, self.limit_at)

    def note(self, kind: str, value: Any) -> None:
        """Records a report of the runner."""
        if kind == "progress":
            self.progress = value
        elif kind == "waiting":
            if not self.awaited_type:
                self.extend_at = 0
            self.awaited_type = value
        else:
            self.lines.add(value)
