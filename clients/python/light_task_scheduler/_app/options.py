"""The options of typed jobs, and their fields in the contract."""

from collections.abc import Mapping, Sequence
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
    description: str
    #: Texts beside the arguments, for `current_job().params`.
    params: Mapping[str, str]
    limit_key: str
    #: With "FAIL", an attempt whose worker is lost never runs again.
    on_worker_loss: Literal["REQUEUE", "FAIL"]
    #: Number of lost attempts after which the run ends as LOST.
    max_lost: int
    #: Only a worker with all these tags runs the job.
    tags: Sequence[str]
    shards: int
    #: Runs the job once on each worker that takes shards.
    broadcast: bool
    #: The run is for the data of the last whole period before its scheduled time: see `current_job().period`.
    period: Literal["HOUR", "DAY", "WEEK", "MONTH"]
    result_to: str
    cron: str
    time_zone: str
    every: str | timedelta
    #: Measures `every` from the end of a run.
    fixed_delay: bool
    #: The first and the last time at which a schedule may fire.
    start_time: datetime
    end_time: datetime
    #: The calendar whose closed days a schedule leaves out, or from which it moves by `calendar_shift`.
    calendar: str
    calendar_shift: Literal["NEXT", "PREVIOUS", "SKIP"]
    #: Which of the times that were missed in an outage a schedule makes up for.
    misfire: Literal["SKIP", "FIRE_ONCE", "FIRE_ALL"]
    #: What a schedule does if its last run has not ended.
    overlap: Literal["DISCARD_LATER", "SERIAL", "COVER_EARLY", "CONCURRENT"]
    fields: Mapping[str, object]
    #: The transaction to submit in: an alias of Django, or a connection or session. None submits at once.
    db: object


_FIELD_NAMES = dict(
    retries="max_retry_times", timeout="execution_timeout", at="trigger_time", cron="cron_expression",
    every="repeat_interval", params="ext_params",
)  # fmt: skip
_DURATION_OPTIONS = (
    "retry_delay", "max_retry_delay", "timeout", "start_within", "delay", "debounce", "max_debounce", "every",
)  # fmt: skip
#: The fields that only a whole run can have, and no step or part.
_RUN_FIELDS = (
    "task_id", "request_id", "replace_on_exist", "ignore_on_exist", "max_debounce", "delay", "trigger_time",
    "need_feedback", "submit_node_group", "cron_expression", "repeat_interval", "time_zone", "blocking_policy",
    "rely_on_prev_cycle", "repeat_mode", "start_time", "end_time", "calendar", "misfire_policy", "db",
)  # fmt: skip
#: The fields whose members several options set.
_SHARED_FIELDS = ("retry_policy", "sharding", "placement", "calendar", "data_period", "misfire_policy", "workflow")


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
        if name == "tags" and isinstance(value, str):
            raise TypeError(f"tags is {value!r}; give a list")
        if name == "broadcast" and not value:
            if (fields.get("sharding") or {}).get("broadcast"):
                del fields["sharding"]
            continue
        compound: Json = {
            "backoff": {"retry_policy": {"law": "RETRY_LAW_EXPONENTIAL" if value else "RETRY_LAW_FIXED"}},
            "max_retry_delay": {"retry_policy": {"max_delay": value}},
            "jitter": {"retry_policy": {"jitter": value}},
            "debounce": {"delay": value, "replace_on_exist": True},
            "overlap": {"blocking_policy": {"strategy": value}, "rely_on_prev_cycle": value != "CONCURRENT"},
            "retry_delay": {"retry_policy": {"delay": value}},
            "shards": {"sharding": {"count": value}},
            "broadcast": {"sharding": {"broadcast": value}},
            "tags": {"placement": {"tags": value}},
            "period": {"data_period": {"unit": value}},
            "fixed_delay": {"repeat_mode": "FIXED_DELAY" if value else "FIXED_RATE"},
            "calendar": {"calendar": {"name": value}},
            "calendar_shift": {"calendar": {"shift": value}},
            "misfire": {"misfire_policy": {"action": value}},
            "result_to": {"need_feedback": True, "submit_node_group": value},
            "fields": value,
        }
        for field, given in compound.get(name, {_FIELD_NAMES.get(name, name): value}).items():
            is_shared = field in _SHARED_FIELDS and isinstance(given, Mapping)
            fields[field] = {**(fields.get(field) or {}), **given} if is_shared else given
    return fields


def step_fields(fields: Json, defaults: Json) -> Json:
    """Returns the fields for a step or part. It drops those defaults of its type that only a whole run can have."""
    for name in _RUN_FIELDS:
        if fields.get(name) is not None and fields[name] != defaults.get(name):
            raise TypeError(f"a step or part cannot have {name}; give it to the whole run")
    return {name: value for name, value in fields.items() if name not in _RUN_FIELDS}
