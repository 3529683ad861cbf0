"""Servers before 0.24.0 know no causes of ends, those before 0.25.0 no durable jobs, and all refuse unknown fields."""

from ._values import Json

#: Start of the message in which an interrupted attempt keeps its result. The Node.js library writes the same.
KEPT_PREFIX = "the worker stopped during the wait for the parts; the runner had returned "


def has_kept_outcome(attempt: Json) -> bool:
    if cause := attempt.get("end_cause"):
        return bool(cause == "END_CAUSE_OUTCOME_KEPT")
    return bool(attempt.get("message", "").startswith(KEPT_PREFIX))


def without_newer_fields(request: Json) -> Json:
    """Returns an end, a poll or a save as those servers accept it."""
    return {key: value for key, value in request.items() if key not in ("end_cause", "last_part", "journal_chunks")}
