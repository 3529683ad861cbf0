"""The exceptions that the library raises, and those by which runners choose an outcome."""

import math
from collections.abc import Callable
from contextvars import ContextVar
from typing import TYPE_CHECKING, NamedTuple, cast

from ._durations import Duration, seconds_of
from ._values import Json

if TYPE_CHECKING:
    from ._app.status import RunState
    from ._sqlalchemy import Commit

#: Returns the commit of the caller's open writes in SQLAlchemy, if it has any.
open_commit: ContextVar[Callable[[], Commit | None]] = ContextVar("open_commit", default=lambda: None)


class LtsError(Exception):
    """A refusal or a failed call. `reason` is stable, such as INVALID_ARGUMENT; `status` is 0 without a reply."""

    #: Id of the job that a submit was sending.
    instance_id = ""

    def __init__(self, reason: str, message: str, status: int = 0) -> None:
        super().__init__(reason, message, status)
        self.reason, self.message, self.status = reason, message, status

    def __str__(self) -> str:
        return f"{self.reason}: {self.message}"

    @property
    def is_transient(self) -> bool:
        """Whether the same call may succeed later. It may also have taken effect."""
        reasons = ("UNREACHABLE", "BAD_REPLY", "STALE_EPOCH")
        return self.reason in reasons or self.status in (408, 429, 499, 500, 502, 503, 504)


class JobFailed(Exception):
    """The run that `Run.result` has waited for has ended in another state than SUCCEEDED."""

    def __init__(self, instance: Json) -> None:
        super().__init__(instance)
        self._instance = instance
        self.instance_id: str = instance["instance_id"]

    @property
    def state(self) -> RunState:
        """The final state, such as FAILED or CANCELLED."""
        return cast("RunState", self._instance["state"].removeprefix("INSTANCE_STATE_"))

    @property
    def message(self) -> str:
        """The error of the last attempt."""
        return str(self._instance.get("message", ""))

    def __str__(self) -> str:
        return f"run {self.instance_id} ended {self._instance['state']}: {self.message}"


class DoNotRetry(Exception):
    """Raise it in a runner to end the job as FAILED, without a retry."""


class UnreadablePayload(DoNotRetry):
    """The payload does not fit a typed job, whose function has not begun. The job goes to other workers."""


class UnknownMembers(UnreadablePayload):
    """The function of a typed job would not get these members of its payload. The job waits for another worker."""

    def __init__(self, job_type: str, paths: list[str]) -> None:
        super().__init__(f"the type {job_type} lacks {', '.join(paths)}")
        self.paths = paths


class RetryLater(Exception):
    """Raise it in a runner to use a retry after `seconds`, or by the job's retry policy."""

    def __init__(self, seconds: Duration | None = None, message: str = "asked to run again later") -> None:
        super().__init__(message)
        seconds = None if seconds is None else seconds_of(seconds)
        # The time until a deadline is negative once that has passed.
        if seconds is not None and not seconds <= 366 * 86_400:
            raise ValueError(f"{seconds} seconds are not within 366 days")
        self.delay_ms = 0 if seconds is None else max(1, math.ceil(seconds * 1000))


class Sleep(RetryLater):
    """Raise it in a runner to begin again after `seconds` or at a new signal, without using a retry."""

    def __init__(self, seconds: Duration | None = None, message: str = "asked to sleep") -> None:
        super().__init__(seconds, message)
        self._commit = open_commit.get()()

    def _lost_writes_error(self, may_still_commit: bool = False) -> RuntimeError | None:
        """A sleep uses no retry, so without its writes the run could repeat the same work for ever."""
        if (commit := self._commit) and (commit.is_rolled_back or commit.awaited and not may_still_commit):
            return RuntimeError("the job cannot sleep, because that rolls back its writes; commit or roll back first")
        return None


class Stopped(BaseException):
    """Raised in a runner when the attempt must stop. Like KeyboardInterrupt, it passes `except Exception`."""


class Suspended(BaseException):
    """Raised by the calls of a durable job when its attempt ends, as at a sleep. It passes `except Exception`."""


class StepFailed(DoNotRetry):
    """A durable step has failed for good. `type` and `stack` are the class and the traceback of its last error."""

    def __init__(self, step: str, message: str, code: str = "", type: str = "", stack: str = "") -> None:
        super().__init__(step, message, code, type, stack)
        self.step, self.message, self.code, self.type, self.stack = step, message, code, type, stack

    def __str__(self) -> str:
        return f"step {self.step} failed: {self.message}"


class PartFailed(DoNotRetry):
    """The part of `run_part` has not succeeded. `message` is its error."""

    def __init__(self, part: str, instance_id: str, message: str) -> None:
        super().__init__(part, instance_id, message)
        self.part, self.instance_id, self.message = part, instance_id, message

    def __str__(self) -> str:
        return f"part {self.part} failed: {self.message}"


class SubmitResult(NamedTuple):
    """What has become of one job of `App.submit_many`."""

    instance_id: str
    is_stored: bool
    #: Whether a job that was not confirmed may run anyway.
    may_be_stored: bool
    #: The reason and the message of its refusal, if it got one.
    reason: str
    message: str


class BatchFailed(LtsError):
    """`App.submit_many` has not stored all jobs. `results` has an entry for each job, in their order."""

    def __init__(self, reason: str, message: str, status: int = 0, results: list[SubmitResult] | None = None) -> None:
        super().__init__(reason, message, status)
        self.results = results or []


def ends_polling(error: LtsError) -> bool:
    """Whether a worker or receiver gives up. They wait out an outage, and the upgrade of an older server."""
    return not error.is_transient and error.reason != "OLDER_TRACKER"


def members_of(error: BaseException) -> tuple[BaseException, ...]:
    """Returns the members of an exception group, as a TaskGroup raises it. Other exceptions have none."""
    return error.exceptions if isinstance(error, BaseExceptionGroup) else ()


def deciding_error(error: BaseException) -> BaseException:
    """Returns the exception itself, or the member of a group that chooses the outcome."""
    members = [deciding_error(each) for each in members_of(error)]
    if not members:
        return error
    if all(isinstance(each, RetryLater) for each in members):
        return members[0]
    return next((each for each in members if isinstance(each, DoNotRetry)), error)
