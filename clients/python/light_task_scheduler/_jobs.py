"""Writes jobs in the JSON of the contract."""

import base64
import os
import re
import uuid
from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime, timedelta
from typing import Any

from ._errors import LtsError
from ._played import now_ms
from ._texts import TEXT_MAPS, mended
from ._values import Json, encode, plain

# Half of what nginx accepts by default.
MAX_CALL_BYTES = 500_000
_METHODS_WITH_ID = ("TriggerSchedule", "TriggerOnNode", "BackfillSchedule", "UpdateSchedule")
_DURATION_FIELD = re.compile(
    r"((execution|total|connect|response)_?)?timeout|(max_?)?delay|delays|start_?within|repeat_?interval|max_?debounce"
    r"|pause|window",
    re.IGNORECASE,
)


class UnclearTime(ValueError):
    """A duration has no unit, or a time has no zone."""


def new_id() -> str:
    """Returns a UUIDv7 (RFC 9562), as `instance_id` needs it."""
    rest = int.from_bytes(os.urandom(10), "big")
    return str(uuid.UUID(int=now_ms() << 80 | 7 << 76 | rest >> 68 << 64 | 2 << 62 | rest % 2**62))


def with_ids(method: str, request: Json) -> Json:
    """Returns a request that is safe to send twice."""
    name = method.rpartition("/")[2]
    if name == "SubmitJob" and "job" in request:
        return {**request, "job": _with_id(request["job"])}
    if name == "SubmitJobs" and "jobs" in request:
        return {**request, "jobs": [_with_id(job) for job in request["jobs"]]}
    if name == "SendMessage":
        return _with_id(request, "message")
    return _with_id(request) if name in _METHODS_WITH_ID else request


def _with_id(fields: Json, kind: str = "instance") -> Json:
    key = f"{kind}Id" if f"{kind}Id" in fields else f"{kind}_id"
    # A part is identified by its name.
    return fields if fields.get(key) or fields.get("parent") else {**fields, key: new_id()}


def is_schedule(job: Mapping[str, Any]) -> bool:
    return any(job.get(name) for name in ("cron_expression", "repeat_interval", "cronExpression", "repeatInterval"))


def new_job(given: Mapping[str, Any]) -> Json:
    """Returns a job that is safe to send twice, because it has an id."""
    job = written_job(given)
    job["instance_id"] = job.get("instance_id") or new_id()
    if job.get("task_id") is None and "taskId" not in job:
        if is_schedule(job) or job.get("replace_on_exist") or job.get("ignore_on_exist"):
            raise LtsError("INVALID_ARGUMENT", "schedules, replace_on_exist and ignore_on_exist need a task_id")
        job["task_id"] = job["instance_id"]
    return job


def written_job(given: Mapping[str, Any], is_stored: bool = False) -> Json:
    """Returns the JSON of a job, a step or a part.

    With `is_stored`, it reads a bare number as milliseconds and a time without a zone as local, to find a stored job.
    """
    job = dict(given)
    if "payload_json" in job and not job.get("payload"):
        job["payload"] = encode(plain(job.pop("payload_json"), "payload_json"))
        if "contentType" not in job:
            job.setdefault("content_type", "application/json")
    if (payload := job.get("payload")) is not None:
        if not isinstance(payload, (str, bytes, bytearray, memoryview)):
            raise TypeError(f"payload is a {type(payload).__name__}; give text or bytes, or use payload_json")
        job["payload"] = base64.b64encode(mended(payload).encode() if isinstance(payload, str) else payload).decode()
    return {name: _written_field(name, value, is_stored) for name, value in job.items()}


def milliseconds_at(time: datetime, subject: str) -> int:
    if time.utcoffset() is None:
        raise UnclearTime(f"{subject} has no time zone; give tzinfo, as in datetime.now(timezone.utc)")
    return round(time.timestamp() * 1000)


def _written_field(name: str, value: object, is_stored: bool) -> object:
    if isinstance(value, datetime):
        return milliseconds_at(value.astimezone() if is_stored else value, name)
    if isinstance(value, timedelta):
        # Rounds up, because 0 means no limit.
        return -(-value // timedelta(milliseconds=1))
    if isinstance(value, (int, float)) and value > 0 and not is_stored and _DURATION_FIELD.fullmatch(name):
        raise UnclearTime(f'{name} is {value}, which has no unit; give a timedelta, or "{value}s" or "{value}ms"')
    if isinstance(value, Mapping) and name == "job":
        return written_job(value, is_stored)
    if isinstance(value, Mapping) and name not in TEXT_MAPS:
        return {key: _written_field(key, each, is_stored) for key, each in value.items()}
    if isinstance(value, (list, tuple)):
        return [_written_field(name, each, is_stored) for each in value]
    return plain(value, name)


def batches(jobs: Iterable[Json], max_count: int) -> Iterator[list[Json]]:
    """Cuts jobs into the lists of single calls."""
    batch: list[Json] = []
    total = 0
    for job in jobs:
        size = len(encode(job))
        if batch and (len(batch) == max_count or total + size > MAX_CALL_BYTES):
            yield batch
            batch, total = [], 0
        batch.append(job)
        total += size
    if batch:
        yield batch
