"""The options of typed jobs, and their fields in the contract."""

from collections.abc import Mapping
from datetime import datetime, timedelta
from typing import Any, Literal, TypedDict

from .._values import Json


class JobOptions(TypedDict, total=False):
    """Durations are a timedelta or a text such as "30s". `fields` takes any other field of a job."""

    retries: int
    retry_delay: str | timedelta
    #: Doubles `retry_delay` with each retry, up to `max_retry_delay`.
    backoff: bool
    max_retry_delay: str | timedelta
    #: The share from 0 to 1 by which each retry may come earlier.
    jitter: float
    timeout: str | timedelta
    start_within: str | timedelta
    delay: str | timedelta
    at: datetime
    priority: int
    task_id: str
    replace_on_exist: bool
    ignore_on_exist: bool
    #: Runs the job so long after the last submit with its task_id, but at most `max_debounce` after the first.
    debounce: str | timedelta
    max_debounce: str | timedelta
    request_id: str
    title: str
    limit_key: str
    shards: int
    result_to: str
    cron: str
    time_zone: str
    every: str | timedelta
    #: What a schedule does if its last run has not ended.
    overlap: Literal["DISCARD_LATER", "SERIAL", "COVER_EARLY", "CONCURRENT"]
    fields: Mapping[str, Any]
    #: The transaction to submit in: an alias of Django, or a connection or session. None submits at once.
    db: Any


_FIELD_NAMES = dict(
    retries="max_retry_times", timeout="execution_timeout", at="trigger_time", cron="cron_expression",
    every="repeat_interval",
)  # fmt: skip
_DURATION_OPTIONS = (
    "retry_delay", "max_retry_delay", "timeout", "start_within", "delay", "debounce", "max_debounce", "every",
)  # fmt: skip
#: The fields that only a whole run can have, and no step or part.
_RUN_FIELDS = (
    "task_id", "request_id", "replace_on_exist", "ignore_on_exist", "max_debounce", "delay", "trigger_time",
    "need_feedback", "submit_node_group", "cron_expression", "repeat_interval", "time_zone", "blocking_policy",
    "rely_on_prev_cycle", "db",
)  # fmt: skip


def without_db(fields: Json) -> Json:
    """`fields_of` keeps the option `db`, which is no field of the contract."""
    return {name: value for name, value in fields.items() if name != "db"}


def fields_of(options: Mapping[str, Any], defaults: Mapping[str, Any] | None = None) -> Json:
    fields: Json = dict(defaults or {})
    for name, value in options.items():
        if name not in JobOptions.__annotations__:
            raise TypeError(f"{name} is no option; use fields= or one of {', '.join(JobOptions.__annotations__)}")
        if name in _DURATION_OPTIONS and not isinstance(value, (str, timedelta)):
            raise TypeError(f'{name} is {value!r}; give a timedelta or a text such as "30s"')
        if name == "backoff" and not isinstance(value, bool):
            raise TypeError(f"backoff is {value!r}; give True, and the first delay as retry_delay")
        compound: Json = {
            "backoff": {"retry_policy": {"law": "RETRY_LAW_EXPONENTIAL" if value else "RETRY_LAW_FIXED"}},
            "max_retry_delay": {"retry_policy": {"max_delay": value}},
            "jitter": {"retry_policy": {"jitter": value}},
            "debounce": {"delay": value, "replace_on_exist": True},
            "overlap": {"blocking_policy": {"strategy": value}, "rely_on_prev_cycle": value != "CONCURRENT"},
            "retry_delay": {"retry_policy": {"delay": value}},
            "shards": {"sharding": {"count": value}},
            "result_to": {"need_feedback": True, "submit_node_group": value},
            "fields": value,
        }
        for field, given in compound.get(name, {_FIELD_NAMES.get(name, name): value}).items():
            # Several options each set one member of these fields.
            is_shared = field in ("retry_policy", "sharding") and isinstance(given, Mapping)
            fields[field] = {**(fields.get(field) or {}), **given} if is_shared else given
    return fields


def step_fields(fields: Json, defaults: Json) -> Json:
    """Returns the fields for a step or part. It drops those defaults of its type that only a whole run can have."""
    for name in _RUN_FIELDS:
        if fields.get(name) is not None and fields[name] != defaults.get(name):
            raise TypeError(f"a step or part cannot have {name}; give it to the whole run")
    return {name: value for name, value in fields.items() if name not in _RUN_FIELDS}
