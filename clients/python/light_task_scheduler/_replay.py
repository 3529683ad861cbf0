"""Keeps the parts that a runner had added after a wait out of that wait, when a later attempt replays it."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Callable, NamedTuple

from ._errors import DoNotRetry
from ._values import Json

_UNCERTAIN_WARNING = (
    "the runner has not added its earlier parts again, so the results also have those that it added after its wait; "
    "select them by name"
)
_UNCONFIRMED_WARNING = (
    "the results of a wait lacked the parts that an earlier attempt added after it, and the runner has not added "
    "those again; check that it has not skipped a wait"
)
_SKIPPED_WAIT_ERROR = (
    "the runner may have skipped a wait, and has used results that lack the parts which came after it; "
    "check its last work, and let it add and wait as in its first attempt"
)


class _StoredPart(NamedTuple):
    name: str
    type: str
    wait_number: int
    is_own: bool


@dataclass
class _NextPhase:
    """The first parts that a wait has left out. A replay adds them next."""

    wait_number: int
    names: set[str]
    types: set[str]
    has_read: bool = False
    has_called_add: bool = False


class ReplayedWaits:
    """A runner is replaying if it has added all earlier parts again. Any other may expect all parts at each wait.

    Even a replaying one may have skipped a wait, which shows in what it does with the results.
    """

    def __init__(
        self, list_parts: Callable[[], Iterable[Json]], warn: Callable[[str], None], has_checkpoint: bool
    ) -> None:
        self._list_parts, self._warn, self._has_checkpoint = list_parts, warn, has_checkpoint
        self._added: set[str] = set()
        self._stored: list[_StoredPart] | None = None
        self._next: _NextPhase | None = None
        self._is_uncertain = False
        # Stays set, because the runner may catch the error.
        self._is_refused = False

    def later_than(self, wait_number: int) -> set[str]:
        """Returns the names of the parts that a wait must not report. Call it when all parts have ended."""
        if self._next and wait_number >= self._next.wait_number:
            self._pass_phase()
        self._require_accepted()
        if self._stored is None:
            self._stored = [_stored_part(part["job"]) for part in self._list_parts()]
        own = [part for part in self._stored if part.is_own and part.wait_number]
        last = max([wait_number, *(part.wait_number for part in own if part.name in self._added)])
        earlier = {part.name for part in own if part.wait_number <= last}
        is_replay = bool(earlier) and earlier <= self._added
        candidates = [part for part in self._stored if part.wait_number > last]
        self._is_uncertain |= bool(earlier and candidates) and not is_replay
        later = candidates if is_replay else []
        if later:
            self._next = self._next or _first_phase_of(later)
        else:
            # No further wait can leave any out.
            self._stored = []
        return {part.name for part in later}

    def on_read(self) -> None:
        if self._next:
            self._next.has_read = True
        if self._is_uncertain:
            self._is_uncertain = False
            self._warn(_UNCERTAIN_WARNING)

    def on_add(self) -> None:
        if self._next:
            self._next.has_called_add = True

    def check_part(self, job: Json) -> None:
        """Raises if the part belongs to a later phase than the next one, and may be built from too few results."""
        if self._next and job["task_id"] in self._next.names:
            self._next = None
        elif self._next and self._next.has_read:
            self._end_phase(_type_of(job) in self._next.types)
        self._require_accepted()
        self._added.add(job["task_id"])

    def check_return(self, is_success: bool) -> None:
        """Raises if the outcome of a runner that has returned must not count."""
        if is_success and self._next and not self._next.has_called_add:
            self._end_phase(False)
        else:
            self._pass_phase()
        self._require_accepted()

    def _pass_phase(self) -> None:
        # A checkpoint would make a replay skip the call, so an empty one comes from too few results. Without a
        # checkpoint, it is the usual way to add only the open work.
        self._end_phase(not (self._next and self._next.has_called_add and self._has_checkpoint))

    def _end_phase(self, may_be_replay: bool) -> None:
        phase, self._next = self._next, None
        if not phase or not phase.has_read:
            return
        if may_be_replay:
            self._warn(_UNCONFIRMED_WARNING)
        else:
            self._is_refused = True

    def _require_accepted(self) -> None:
        if self._is_refused:
            raise DoNotRetry(_SKIPPED_WAIT_ERROR)


def _type_of(job: Json) -> str:
    return str(job.get("type") or "default")


def _stored_part(job: Json) -> _StoredPart:
    parent = job["parent"]
    return _StoredPart(job["task_id"], _type_of(job), parent.get("wait_number", 0), not parent.get("added_by"))


def _first_phase_of(later: list[_StoredPart]) -> _NextPhase:
    number = min(part.wait_number for part in later)
    parts = [part for part in later if part.wait_number == number]
    return _NextPhase(number, {part.name for part in parts}, {part.type for part in parts})
