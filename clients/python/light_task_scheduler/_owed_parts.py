"""The failed parts of earlier runs that a retry has not added again. The Node.js library has the same rules."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Callable

from ._errors import DoNotRetry
from ._values import Json

FAILED_STATES = ["INSTANCE_STATE_FAILED", "INSTANCE_STATE_LOST", "INSTANCE_STATE_CANCELLED"]
_MAX_EARLIER_RUNS = 100
# Each costs a read.
_MAX_OWED_PARTS = 1_000


def read_owed_parts(repeats: str, find: Callable[[str], Json], parts: Callable[..., Iterator[Json]]) -> dict[str, Json]:
    """Returns the last run of each failed part, by name. `find` returns an empty dict for a deleted run."""
    runs: list[str] = []
    while repeats and len(runs) < _MAX_EARLIER_RUNS and (run := find(repeats)):
        runs.insert(0, repeats)
        repeats = run["job"].get("repeats", "")
    failed: dict[str, Json] = {}
    for run_id in runs:
        failed = not_among(failed, parts(parent=run_id, page_size=1_000))
        for part in parts(parent=run_id, states=FAILED_STATES, page_size=1_000):
            if len(failed) == _MAX_OWED_PARTS:
                break
            failed[part["job"]["task_id"]] = part
    owed = {}
    for name, listed in failed.items():
        part = find(listed["instance_id"])
        while part.get("retried_as"):
            part = find(part["retried_as"])
        if part and part["state"] != "INSTANCE_STATE_SUCCEEDED":
            owed[name] = {"id": part["instance_id"], "is_half_done": bool(part.get("run_state", {}).get("checkpoint"))}
    return owed


def not_among(owed: dict[str, Json], parts: Iterable[Json]) -> dict[str, Json]:
    """Leaves out those whose place a later part has taken. If their names are positions, any of them may have."""
    names = {part["job"]["task_id"] for part in parts} if owed else set()
    return {name: part for name, part in owed.items() if name not in names and not (name.isdigit() and "1" in names)}


def check_owed_parts(owed: dict[str, Json], log: Callable[[str, str], None]) -> None:
    """Raises for the parts that have saved work. To leave out the others may be meant, so they are only logged."""
    half_done, others = (
        ", ".join(f"{name} ({part['id']})" for name, part in owed.items() if part["is_half_done"] == wanted)
        for wanted in (True, False)
    )
    if others:
        log(f"the runner has not added these failed parts again: {others}", "WARN")
    if half_done:
        advice = 'finish each with "lts job retry ID --only-failed", then retry this run'
        raise DoNotRetry(f"the runner has left out half-done parts; {advice}: {half_done}")
