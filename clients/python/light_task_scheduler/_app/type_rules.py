"""The rules and limits of a job type, as its worker declares them."""

from .._jobs import written_job
from .._values import Json

#: The fields that a job gets from its type, with their other names in JSON.
_RULE_FIELDS = (
    "max_retry_times", "retry_policy", "execution_timeout", "on_worker_loss", "max_lost",
    "maxRetryTimes", "retryPolicy", "executionTimeout", "onWorkerLoss", "maxLost",
)  # fmt: skip


def type_limits(max_running: int | None = None, starts_per_second: float | None = None) -> Json:
    """Returns the limits that are given. Raises ValueError for one that the scheduler would refuse."""
    if max_running is not None and not (type(max_running) is int and 1 <= max_running < 2**31):
        raise ValueError(f"max_running is {max_running!r}; give a whole number from 1")
    rate = starts_per_second
    if rate is not None and not (type(rate) in (int, float) and 0.000_001 <= rate <= 1_000_000):
        raise ValueError(f"starts_per_second is {rate!r}; give 0.000001 to 1,000,000")
    limits = {"max_running": max_running, "starts_per_second": rate}
    return {name: value for name, value in limits.items() if value is not None}


def type_rules_of(fields: Json, limits: Json) -> Json:
    """Returns the TypeRules of a type whose jobs have these fields."""
    rules = written_job({name: fields[name] for name in _RULE_FIELDS if fields.get(name) is not None})
    if fields.get("limit_key") or fields.get("limitKey"):
        rules["has_key"] = True
    return {"type": fields["type"], **rules, **({"limits": limits} if limits else {})}


def without_type_retries(fields: Json, own: Json) -> Json:
    """Drops the retries of the type from a job whose `own` fields say at-most-once, and give no retries."""
    retries = ("max_retry_times", "maxRetryTimes")
    is_at_most_once = str(own.get("on_worker_loss", own.get("onWorkerLoss"))).endswith("FAIL")
    return {name: value for name, value in fields.items() if not is_at_most_once or name not in retries or name in own}
