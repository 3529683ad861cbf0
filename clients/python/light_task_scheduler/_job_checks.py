"""The scheduler's rules for names, sizes and durations, for jobs that it sees only after their transaction."""

import re
from collections.abc import Callable
from typing import Any

from ._durations import seconds_of
from ._errors import LtsError
from ._texts import broken_name_refusal, name_refusal
from ._values import Json

_MAX_PAYLOAD_BYTES = 1024 * 1024
_MAX_DURATION_SECONDS = 366 * 86_400


def _matching(pattern: str) -> Callable[[Any], bool]:
    return lambda value: isinstance(value, str) and re.fullmatch(pattern, value) is not None


def _is_task_id(value: Any) -> bool:
    return not name_refusal("task_id", value) and value == value.strip().strip("\ufeff")


def _is_short_text(value: Any) -> bool:
    """The scheduler counts the units of UTF-16."""
    return isinstance(value, str) and "\0" not in value and len(value.encode("utf-16-le", "surrogatepass")) <= 256


def _is_request_id(value: Any) -> bool:
    return isinstance(value, str) and len(value.encode()) <= 256


def _is_retry_count(value: Any) -> bool:
    return str(value).isdecimal() and int(value) <= 1_000


def _is_duration(value: Any) -> bool:
    """Accepts milliseconds, and texts such as "90s" or "1m30s"."""
    text = f"{value}ms" if str(value).isdecimal() else str(value)
    try:
        return sum(seconds_of(term) for term in re.split(r"(?<=[a-z])(?=\d)", text)) <= _MAX_DURATION_SECONDS
    except ValueError:
        return False


_GROUP_RULE = (_matching(r"[A-Za-z0-9._:-]{1,64}"), "1 to 64 of the characters A-Z a-z 0-9 . _ : -")
_DURATION_RULE = (_is_duration, 'a timedelta or a text such as "30s", of 0 to 366 days')
_UUID_V7 = r"[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}"
#: For each field, the test of its value and the advice.
_FIELD_RULES: dict[str, tuple[Callable[[Any], bool], str]] = {
    "node_group": _GROUP_RULE,
    "submit_node_group": _GROUP_RULE,
    "instance_id": (_matching(_UUID_V7), "a UUIDv7 in lower case. For any other text there is request_id"),
    "task_id": (_is_task_id, "1 to 1,000 bytes without control characters, and without white space at the ends"),
    "type": (_is_short_text, "a text of at most 128 characters without NUL"),
    "limit_key": (_matching(r"[^\0]{1,128}"), "a text of 1 to 128 characters without NUL"),
    "request_id": (_is_request_id, "a text of at most 256 bytes of UTF-8"),
    "max_retry_times": (_is_retry_count, "a whole number from 0 to 1000"),
    "execution_timeout": _DURATION_RULE,
    "delay": _DURATION_RULE,
    "retry_policy.delay": _DURATION_RULE,
}


def check_job(job: Json) -> None:
    """Raises INVALID_ARGUMENT for a written job that breaks one of these rules. The relay checks all others."""
    if refusal := broken_name_refusal(job) or _job_refusal(job):
        raise LtsError("INVALID_ARGUMENT", refusal, 400)


def _job_refusal(job: Json) -> str:
    values = {**job, "retry_policy.delay": (job.get("retry_policy") or {}).get("delay")}
    for field, (is_valid, advice) in _FIELD_RULES.items():
        value = values.get(field)
        is_given = value not in (None, "") or field == "node_group"
        if is_given and not is_valid(value):
            return f"{field} is {value!r:.100}; give {advice}"
    if job.get("delay") and job.get("trigger_time"):
        return "the job has a delay and a start time; give only one"
    payload_bytes = len((job.get("payload") or "").rstrip("=")) * 3 // 4
    if payload_bytes > _MAX_PAYLOAD_BYTES:
        advice = "store the data elsewhere and submit its URL or id"
        return f"payload is {payload_bytes} bytes long; at most 1 MiB; {advice}"
    return ""
