"""Keeps the parts that a runner had added after a wait out of that wait, when a later attempt replays it."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Callable

from ._values import Json

UNCERTAIN_WARNING = (
    "the runner has not added its earlier parts again, so the results also have those that it added after its wait; "
    "select them by name"
)
SKIPPED_WAIT_ERROR = (
    "the runner may have skipped a wait, and has returned with results that lack the parts which came after it; "
    "check its last work, and let it wait as often as in its first attempt"
)


class ReplayedWaits:
    """A runner is replaying if it has added all earlier parts again. Any other may expect all parts at each wait."""

    def __init__(self, list_parts: Callable[[], Iterable[Json]]) -> None:
        self.added: set[str] = set()
        self.is_uncertain = False
        # The last wait has left parts out, and the runner has added none since. Then it may be no replay after all.
        self.is_unconfirmed = self.has_read_unconfirmed = False
        self._list_parts = list_parts
        self._stored: list[tuple[str, int, bool]] | None = None

    def later_than(self, wait_number: int) -> set[str]:
        """Returns the names of the parts that a wait must not report. Call it when all parts have ended."""
        if self._stored is None:
            jobs = (part["job"] for part in self._list_parts())
            self._stored = [
                (job["task_id"], job["parent"].get("wait_number", 0), not job["parent"].get("added_by")) for job in jobs
            ]
        own = [(name, number) for name, number, is_own in self._stored if is_own and number]
        last = max([wait_number, *(number for name, number in own if name in self.added)])
        earlier = {name for name, number in own if number <= last}
        is_replay = bool(earlier) and earlier <= self.added
        candidates = {name for name, number, _ in self._stored if number > last}
        self.is_uncertain |= bool(earlier and candidates) and not is_replay
        later = candidates if is_replay else set()
        self.is_unconfirmed, self.has_read_unconfirmed = bool(later), False
        # No further wait can leave any out.
        if not later:
            self._stored = []
        return later
