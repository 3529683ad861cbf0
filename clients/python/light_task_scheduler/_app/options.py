"""The options of typed jobs, and their fields in the contract."""

from __future__ import annotations

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any, TypedDict

from .._values import Json


class JobOptions(TypedDict, total=False):
    """Durations are a timedelta or a text such as "30s". `fields` takes any other field of a job."""

    retries: int
    retry_delay: str | timedelta
    timeout: str | timedelta
    delay: str | timedelta
    at: datetime
    priority: int
    task_id: str
    request_id: str
    limit_key: str
    shards: int
    result_to: str
    cron: str
    time_zone: str
    every: str | timedelta
    fields: Mapping[str, Any]
    #: The transaction to submit in: an alias of Django, or a connection or session. None submits at once.
    db: Any


_FIELD_NAMES = dict(
    retries="max_retry_times", timeout="execution_timeout", at="trigger_time", cron="cron_expression",
    every="repeat_interval",
)  # fmt: skip


def without_db(fields: Json) -> Json:
    """`fields_of` keeps the option `db`, which is no field of the contract."""
    return {name: value for name, value in fields.items() if name != "db"}


def fields_of(options: Mapping[str, Any], defaults: Mapping[str, Any] | None = None) -> Json:
    fields: Json = dict(defaults or {})
    for name, value in options.items():
        if name not in JobOptions.__annotations__:
            raise TypeError(f"{name} is no option; use fields= or one of {', '.join(JobOptions.__annotations__)}")
        if name in ("retry_delay", "timeout", "delay", "every") and not isinstance(value, (str, timedelta)):
            raise TypeError(f'{name} is {value!r}; give a timedelta or a text such as "30s"')
        compound = {
            "retry_delay": {"retry_policy": {"delay": value}},
            "shards": {"sharding": {"count": value}},
            "result_to": {"need_feedback": True, "submit_node_group": value},
            "fields": value,
        }
        for field, given in compound.get(name, {_FIELD_NAMES.get(name, name): value}).items():
            # retry_delay and shards set one member of a field, and `fields` the others.
            is_shared = field in ("retry_policy", "sharding") and isinstance(given, Mapping)
            fields[field] = {**(fields.get(field) or {}), **given} if is_shared else given
    return fields
