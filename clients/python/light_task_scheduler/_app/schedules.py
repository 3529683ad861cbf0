"""Applies the schedules of an owner, with one call for each group."""

from collections.abc import Callable
from typing import Any

from .._client import Client
from .._errors import LtsError
from .._jobs import UnclearTime, written_job
from .._logs import logger
from .._namespace import in_namespace
from .._values import Json


def apply_schedules(client: Client, owner: str, revision: int, schedules: list[Json], keep_edits: bool) -> Json:
    if revision < 1:
        raise ValueError("the revision must be at least 1")
    owner = in_namespace(client._namespace, owner, "node_group")
    own: dict[str, list[Json]] = {}
    for job in in_namespace(client._namespace, [_declared(client, owner, revision, each) for each in schedules]):
        own.setdefault(job["node_group"], []).append(job)
    result: Json = {"changes": [], "superseded": False}

    def list_groups() -> set[str]:
        groups = client.call("ScheduleService/ListAppliedGroups", {"owner": owner}).get("groups", ())
        result["superseded"] |= any(int(each.get("revision", 0)) > revision for each in groups)
        return {each["node_group"] for each in groups}

    def send(groups: set[str], **fields: Any) -> None:
        for group in sorted(groups):
            if not result["superseded"]:
                jobs = own.get(group, []) if fields["revision"] else []
                request: Json = {"owner": owner, "node_group": group, "jobs": jobs, "keep_edits": keep_edits, **fields}
                reply = client.call("ScheduleService/ApplyDefinitions", request)
                result["changes"] += reply.get("changes", ())
                result["superseded"] = bool(fields["revision"] and reply.get("superseded"))

    # New groups are claimed with revision 0 before the second look, so one of two replicas sees the other.
    send(set(own) - list_groups(), revision=0, keep_unlisted=True)
    list_groups()
    send(set(own), revision=revision)
    send(list_groups() - set(own), revision=revision)
    _log_applied(owner, revision, result)
    return result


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


def _log_applied(owner: str, revision: int, result: Json) -> None:
    for change in result["changes"]:
        outcome = change["outcome"].removeprefix("DEFINITION_OUTCOME_").lower()
        logger.info("%s %s of group %s: %s", change["kind"], change["name"], change["node_group"], outcome)
    if result["superseded"]:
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
