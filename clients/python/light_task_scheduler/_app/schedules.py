"""Applies the schedules of an owner."""

from collections.abc import Callable
from typing import Literal, NamedTuple

from .._client import Client
from .._errors import LtsError
from .._jobs import UnclearTime, written_job
from .._logs import logger
from .._namespace import in_namespace
from .._values import Json


class AppliedChange(NamedTuple):
    """What `App.apply` has done to one definition of the owner."""

    group: str
    kind: Literal["schedule", "handler"]
    #: The task_id of the schedule, or the type of a failure handler that the owner had applied from a file.
    name: str
    outcome: Literal["CREATED", "CHANGED", "DELETED", "UNCHANGED", "ENDED"]
    changed_fields: list[str]
    #: The fields that an operator has edited, and that stay.
    kept_fields: list[str]
    warnings: list[str]


class Applied(NamedTuple):
    changes: list[AppliedChange]
    #: Whether nothing was changed, because a higher revision had been applied.
    superseded: bool


def apply_schedules(client: Client, owner: str, revision: int, schedules: list[Json], keep_edits: bool) -> Applied:
    if revision < 1:
        raise ValueError("the revision must be at least 1")
    owner = in_namespace(client._namespace, owner, "node_group")
    jobs = [_declared(client, owner, revision, each) for each in schedules]
    request = {"owner": owner, "revision": revision, "jobs": jobs, "keep_edits": keep_edits}
    reply = client.call("ScheduleService/ApplyAll", request)
    applied = Applied([_change_of(each) for each in reply.get("changes", ())], reply.get("superseded", False))
    _log_applied(owner, revision, applied)
    return applied


def _change_of(change: Json) -> AppliedChange:
    return AppliedChange(
        group=change["node_group"],
        kind=change["kind"],
        name=change["name"],
        outcome=change["outcome"].removeprefix("DEFINITION_OUTCOME_"),
        changed_fields=change.get("changed_fields", []),
        kept_fields=change.get("kept_fields", []),
        warnings=change.get("warnings", []),
    )


def _declared(client: Client, owner: str, revision: int, schedule: Json) -> Json:
    """Accepts an unclear time only in a schedule that has been applied with it, and is unchanged."""
    try:
        return written_job(schedule)
    except UnclearTime:
        # A stored schedule may lack whole_payload, which is no change of its declaration.
        for form in (schedule, {**schedule, "whole_payload": False}):
            job = written_job(form, is_stored=True)
            stored = in_namespace(client._namespace, job)
            request = dict(owner=owner, revision=revision, node_group=stored["node_group"], jobs=[stored])
            request.update(dry_run=True, keep_unlisted=True, keep_edits=True)
            reply = client.call("ScheduleService/ApplyDefinitions", request)
            outcomes = {each["outcome"].removeprefix("DEFINITION_OUTCOME_") for each in reply.get("changes", ())}
            if reply.get("superseded") or outcomes & {"UNCHANGED", "ENDED"}:
                return job
        raise


def _log_applied(owner: str, revision: int, applied: Applied) -> None:
    for change in applied.changes:
        logger.info("%s %s of group %s: %s", change.kind, change.name, change.group, change.outcome.lower())
    if applied.superseded:
        logger.warning("the schedules of %s stay as they are, because a revision above %d was applied", owner, revision)
    else:
        logger.info("revision %d of the schedules of %s is applied", revision, owner)


def warn_of_missing_schedules(client: Client, schedules: list[Json], has_applied: Callable[[], bool]) -> None:
    """Asks the server, because another process may have applied them."""
    for job in schedules:
        request = {"node_group": job["node_group"], "task_id": job["task_id"], "live_only": True}
        try:
            client.call("ScheduleService/GetSchedule", request)
        except LtsError as error:
            if error.is_transient or has_applied():
                return
            # The token of a worker may not read schedules.
            state = "but not applied" if error.status == 404 else "and may not be applied"
            advice = "call app.apply(owner, revision), or give the worker command --owner and --revision"
            logger.warning("the schedule %s is declared, %s; %s", job["task_id"], state, advice)
