"""Applies the schedules of an owner, with one call for each group."""

from __future__ import annotations

from typing import Any

from .._client import Client
from .._jobs import written_job
from .._namespace import in_namespace
from .._values import Json


def apply_schedules(client: Client, owner: str, revision: int, schedules: list[Json]) -> Json:
    if revision < 1:
        raise ValueError("the revision must be at least 1")
    owner = in_namespace(client._namespace, owner, "node_group")
    own: dict[str, list[Json]] = {}
    for job in in_namespace(client._namespace, [written_job(each) for each in schedules]):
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
                request = {"owner": owner, "node_group": group, "jobs": jobs, **fields}
                reply = client.call("ScheduleService/ApplyDefinitions", request)
                result["changes"] += reply.get("changes", ())
                result["superseded"] = bool(fields["revision"] and reply.get("superseded"))

    # New groups are claimed with revision 0 before the second look, so one of two replicas sees the other.
    send(set(own) - list_groups(), revision=0, keep_unlisted=True)
    list_groups()
    send(set(own), revision=revision)
    send(list_groups() - set(own), revision=revision)
    return result
