"""`run_parts`. The JobTracker knows the parts of each batch, so the worker only gives parts, waits and reads."""

import functools
import itertools
import math
import time
from collections.abc import Iterable, Iterator, Mapping, Sized
from typing import Any

from ._ended_parts import EndedParts, Failures, PartResult
from ._errors import DoNotRetry
from ._parts import Parts
from ._texts import name_refusal
from ._values import Json, truncated_kind

_MAX_PARALLEL_PARTS = 1_000


def run_batch(
    parts: Parts, name: str, given: Iterable[Mapping[str, Any]], max_parallel: int, failures: Failures
) -> EndedParts:
    if refusal := name_refusal("the name of a batch", name):
        raise DoNotRetry(refusal)
    if not 0 <= max_parallel <= _MAX_PARALLEL_PARTS:
        raise DoNotRetry(f"max_parallel is {max_parallel}; give 1 to {_MAX_PARALLEL_PARTS}")
    if parts.is_part:
        advice = "make the part with job.part(name, ...), or let it call add_parts, and its run waits"
        raise DoNotRetry(f"a part or shard cannot wait for parts; {advice}")
    window = _PartWindow(parts, name, given, max_parallel)
    while window.has_more():
        parts.add_to_batch(name, window.next_turn(), max_parallel)
    end = _wait_for("ended", parts, name, **({"max_parallel": window.max_parallel} if window.max_parallel else {}))
    parts.require_stored()
    results = functools.partial(_batch_results, parts, name, end["next_page_token"])
    return failures.watch(name, end.get("failed", 0), results)


class _PartWindow:
    """Gives parts in turns, each as large as the room that the JobTracker reports, which counts the stored parts."""

    def __init__(self, parts: Parts, name: str, given: Iterable[Mapping[str, Any]], max_parallel: int) -> None:
        self._parts, self._name, self.max_parallel = parts, name, max_parallel
        self._size = len(given) if isinstance(given, Sized) else 0
        self._rest = iter(given)
        self._ahead: list[Mapping[str, Any]] = []

    def has_more(self) -> bool:
        self._ahead = self._ahead or list(itertools.islice(self._rest, 1))
        return bool(self._ahead)

    def next_turn(self) -> Iterator[Mapping[str, Any]]:
        room = math.inf
        if self.max_parallel:
            request = dict(max_parallel=self.max_parallel, has_more=True, size=self._size)
            room = _wait_for("room", self._parts, self._name, **request)["room"]
        while room > 0 and self.has_more():
            # The proxy of each part in another group polls, so their number always has a limit.
            if not self.max_parallel and self._ahead[0].get("as_job") and self._parts.runs_elsewhere(self._ahead[0]):
                self.max_parallel = _MAX_PARALLEL_PARTS
                return
            room -= 1
            yield self._ahead.pop()


def _wait_for(field: str, parts: Parts, name: str, **request: object) -> Json:
    """Reads the batch without a slot, until the reply has this field."""
    began_at = time.monotonic()
    while not (reply := _read_batch(parts, name, **request)).get(field):
        parts.pause(reply.get("awaited_type"), began_at)
    return reply


def _batch_results(parts: Parts, name: str, token: str, allow_truncated: bool = False) -> list[PartResult]:
    results = []
    while token:
        page = _read_batch(parts, name, page_token=token)
        token = page.get("next_page_token", "")
        for part in page.get("results", []):
            succeeded, text = bool(part.get("succeeded")), part.get("result", "")
            results.append(PartResult(part["name"], part["instance_id"], succeeded, text, bool(part.get("truncated"))))
    return whole_results(results, allow_truncated)


def whole_results(results: list[PartResult], allow_truncated: bool = False) -> list[PartResult]:
    """Refuses a truncated result, since work on a part of a list would succeed."""
    for part in results:
        if part.succeeded and not allow_truncated and truncated_kind(part.result) == "result":
            raise DoNotRetry(f"the result of part {part.name} was truncated; store it elsewhere")
    return results


def _read_batch(parts: Parts, name: str, **fields: object) -> Json:
    return parts.read_batch(dict(batch=name, joined=len(parts.joined.get(name, ())), **fields))
