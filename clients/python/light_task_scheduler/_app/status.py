"""What an application reads about its runs."""

from datetime import datetime, timezone
from typing import Literal, NamedTuple, cast

from .._values import Json

RunState = Literal[
    "WAITING", "READY", "EXECUTING", "CANCELLING", "SUCCEEDED", "FAILED", "CANCELLED", "LOST", "REPLACED", "MISSED",
    "DISCARDED",
]  # fmt: skip
#: CANCELLING: the job was asked to stop. STORED_LOCALLY: the cancel waits in the gateway's FailStore.
CancelOutcome = Literal["CANCELLED", "CANCELLING", "ALREADY_ENDED", "STORED_LOCALLY"]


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


class JobResult(NamedTuple):
    """The end of a run, as `App.receive` gives it."""

    instance_id: str
    type: str
    task_id: str
    state: RunState
    #: The result or error as text. `Job.result` reads the typed result.
    message: str
    ended_at: datetime | None
    #: The same at each delivery of this result.
    feedback_id: str

    @property
    def succeeded(self) -> bool:
        return self.state == "SUCCEEDED"


def job_result(result: Json) -> JobResult:
    return JobResult(
        instance_id=result["instance_id"],
        type=result.get("type", ""),
        task_id=result.get("task_id", ""),
        state=_state_in(result),
        message=result.get("message", ""),
        ended_at=time_in(result, "ended_at"),
        feedback_id=result["feedback_id"],
    )


class LogLine(NamedTuple):
    """A line of the log of a run."""

    at: datetime | None
    attempt: int
    level: Literal["DEBUG", "INFO", "WARN", "ERROR"]
    text: str


def log_line(line: Json) -> LogLine:
    level = line.get("level", "INFO").removeprefix("LOG_LEVEL_")
    return LogLine(time_in(line, "at"), line.get("attempt", 0), level, line.get("text", ""))
