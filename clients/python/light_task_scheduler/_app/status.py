"""What an application reads about its runs."""

from datetime import datetime, timezone
from typing import Any, Literal, NamedTuple, cast

from .._values import Json

RunState = Literal[
    "WAITING", "READY", "EXECUTING", "CANCELLING", "SUCCEEDED", "FAILED", "CANCELLED", "LOST", "REPLACED", "MISSED",
    "DISCARDED",
]  # fmt: skip


def time_in(message: Json, field: str) -> datetime | None:
    milliseconds = int(message.get(field, 0))
    return datetime.fromtimestamp(milliseconds / 1000, timezone.utc) if milliseconds else None


def _state_in(message: Json) -> RunState:
    return cast(RunState, message["state"].removeprefix("INSTANCE_STATE_"))


class PartCounts(NamedTuple):
    """The parts, shards or steps of a run."""

    total: int
    succeeded: int
    failed: int


class RunStatus(NamedTuple):
    """A run at one moment."""

    instance_id: str
    type: str
    task_id: str
    state: RunState
    attempt: int
    retries_used: int
    #: From 0 to 1, as the running attempt has reported it. It is 1 after a success.
    progress: float
    progress_text: str
    #: The result or error of the last attempt, as text.
    message: str
    due_at: datetime | None
    ended_at: datetime | None
    parts: PartCounts

    @property
    def has_ended(self) -> bool:
        return self.ended_at is not None

    @property
    def succeeded(self) -> bool:
        return self.state == "SUCCEEDED"


def run_status(run: Json) -> RunStatus:
    state, parts = _state_in(run), run.get("parts", {})
    return RunStatus(
        instance_id=run["instance_id"],
        type=run["job"].get("type") or "default",
        task_id=run["job"].get("task_id", ""),
        state=state,
        attempt=run.get("attempt", 0),
        retries_used=run.get("retry_times", 0),
        progress=1.0 if state == "SUCCEEDED" else run.get("progress", 0.0),
        progress_text=run.get("progress_text", ""),
        message=run.get("message", ""),
        due_at=time_in(run, "due_at"),
        ended_at=time_in(run, "ended_at"),
        parts=PartCounts(parts.get("total", 0), parts.get("succeeded", 0), parts.get("failed", 0)),
    )


class JobResult(dict[str, Any]):
    """The end of a run, as `App.receive` gives it. As a dict it has the fields of JobResult in the contract."""

    def __init__(self, fields: Json) -> None:
        super().__init__({"message": "", **fields})
        self.instance_id: str = self["instance_id"]
        self.type: str = self.get("type", "")
        self.task_id: str = self.get("task_id", "")
        self.state = _state_in(self)
        self.succeeded = self.state == "SUCCEEDED"
        #: The result or error as text. `Job.result` reads the typed result.
        self.message: str = self["message"]
        self.ended_at = time_in(self, "ended_at")
