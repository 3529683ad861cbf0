"""Writes the reports of RecordSteps, and reads its answers."""

import math
import re
import traceback
from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from typing import Any, NamedTuple, TypedDict

from .._app.codec import read_typed
from .._app.options import fields_of
from .._durations import Duration, seconds_of
from .._errors import DoNotRetry, RetryLater, Sleep, deciding_error
from .._jobs import milliseconds_at
from .._values import MAX_RESULT_BYTES, Json, UnfinishedWork, encode, sendable

lazy from .stored import unstorable_json, write_step

#: The code of a step whose declared result cannot be stored.
UNSTORABLE_CODE = "RESULT_UNSTORABLE"
# The JobTracker keeps less of each text.
_MAX_ERROR_LENGTH = 2_000
# The JobTracker refuses times around 1970, which it takes for seconds. A time before this year is simply over.
_FIRST_SENT_YEAR = 2_000


class StepOptions(TypedDict, total=False):
    """The options of a durable step. They mean the same as those of a job."""

    retries: int
    retry_delay: str | timedelta
    backoff: bool
    max_retry_delay: str | timedelta
    jitter: float
    #: Only `astep` can have a timeout, because a plain function cannot be cancelled.
    timeout: str | timedelta
    #: The step takes back earlier work, as a refund does. Once it has run, code that goes on without it fails the run.
    undoes: bool


class Received(NamedTuple):
    """The signal or message that has ended a wait. A signal has no `message_id`."""

    name: str
    value: str
    message_id: str


class StepPolicy(NamedTuple):
    #: The fields of StepFailure that decide about the next try.
    retry_fields: Json
    #: In seconds. None means no limit.
    timeout: float | None
    undoes: bool


def policy_of(options: Mapping[str, Any]) -> StepPolicy:
    """Raises TypeError or ValueError for a wrong option."""
    for name in options:
        if name not in StepOptions.__annotations__:
            raise TypeError(f"{name} is no option of a step; use one of {', '.join(StepOptions.__annotations__)}")
    undoes = options.get("undoes", False)
    if not isinstance(undoes, bool):
        raise TypeError(f"undoes is {undoes!r}; give True or False")
    fields = fields_of({name: value for name, value in options.items() if name != "undoes"})
    timeout = seconds_of(fields.pop("execution_timeout", 0))
    retry_policy = fields.get("retry_policy", {})
    for name in retry_policy.keys() & {"delay", "max_delay"}:
        retry_policy[name] = _milliseconds(retry_policy[name])
    return StepPolicy(fields, timeout or None, undoes)


def result_report(value: object, returns: Any = Any) -> Json:
    try:
        text = b"" if value is None else write_step(value, returns)
    except Exception as error:
        if returns is not Any or isinstance(error, UnfinishedWork):
            message = sendable(f"the step has run, but its result cannot be stored: {error}"[:_MAX_ERROR_LENGTH])
            code = "" if returns is Any else UNSTORABLE_CODE
            failure = {"message": message, "code": code, "type": type(error).__name__}
            return {"error": {"error": failure, "has_run": True}}
        text = encode(unstorable_json(value))
    return {"result": {"oversized_bytes": len(text)} if len(text) > MAX_RESULT_BYTES else {"json": text.decode()}}


def has_run(report: Json) -> bool:
    """Whether a report says that the work of its step is done."""
    return "result" in report or "has_run" in report.get("error", ())


def final_error_report(message: str, code: str) -> Json:
    return {"error": {"error": {"message": sendable(message[:_MAX_ERROR_LENGTH]), "code": code}, "outcome": "FAILED"}}


def error_report(raised: BaseException, policy: StepPolicy) -> Json:
    error = deciding_error(raised)
    if isinstance(error, Sleep):
        error = error._lost_writes_error() or error
    code = getattr(error, "code", None)
    stack = "".join(traceback.format_exception(type(raised), raised, raised.__traceback__))
    texts = {
        "message": _message_of(error)[:_MAX_ERROR_LENGTH],
        "code": str(code)[:_MAX_ERROR_LENGTH] if isinstance(code, (str, int)) else "",
        "type": type(error).__name__,
        # The end of a traceback has the place of the error.
        "stack": stack[-_MAX_ERROR_LENGTH:],
    }
    failure: Json = {"error": {name: sendable(text) for name, text in texts.items()}, **policy.retry_fields}
    if isinstance(error, DoNotRetry):
        failure["outcome"] = "FAILED"
    elif isinstance(error, RetryLater):
        failure.update(outcome="SLEEPS" if isinstance(error, Sleep) else "LATER", delay=error.delay_ms)
    return {"error": failure}


def wait_report(kind: str, names: str | Sequence[str], until: Duration | datetime | None) -> Json:
    """`kind` is signals or messages. Raises ValueError or TypeError for a time that cannot be read."""
    wait: Json = {kind: [names] if isinstance(names, str) else list(names)}
    if isinstance(until, str):
        until = _time_or_seconds(until)
    if isinstance(until, datetime):
        is_sent = until.year >= _FIRST_SENT_YEAR
        wait.update({"until": milliseconds_at(until, "the time")} if is_sent else {"duration": 0})
    elif until is not None or not wait[kind]:
        wait["duration"] = max(_milliseconds(until), 0)
    return {"wait": wait}


def received_of(answer: Json) -> Received | None:
    got = answer.get("received")
    return Received(got["name"], got.get("value", ""), got.get("message_id", "")) if got else None


def _time_or_seconds(text: str) -> datetime | float:
    try:
        if not re.match(r"\d{4}-", text):
            return -seconds_of(text[1:]) if text.startswith("-") else seconds_of(text)
        time: datetime = read_typed(datetime, text, "the time")
        if time.utcoffset() is not None:
            return time
    except (TypeError, ValueError):
        pass
    raise ValueError(f'{text!r:.80} is no duration such as "30s", and no time in ISO 8601 with a zone')


def _message_of(error: BaseException) -> str:
    try:
        return str(error) or type(error).__name__
    except Exception:
        return type(error).__name__


def _milliseconds(duration: Any) -> int:
    seconds = seconds_of(duration)
    if not isinstance(seconds, (int, float)) or not abs(seconds) < 2**53 / 1000:
        raise ValueError(f'{duration!r} is no duration; give a timedelta or a text such as "30s"')
    return math.ceil(round(seconds * 1000, 3))
