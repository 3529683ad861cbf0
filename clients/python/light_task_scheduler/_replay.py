"""Keeps the parts that a runner had added after a wait out of that wait, when a later attempt replays it."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Callable, NamedTuple

from ._errors import DoNotRetry
from ._values import Json

_ALL_PARTS_WARNING = (
    "the runner may go on from an earlier attempt, so the results also have the parts that it added after its wait; "
    "select them by name"
)
_UNCONFIRMED_ERROR = (
    "the runner may have skipped a wait: it has used results that lack the parts which an earlier attempt added next, "
    "and has not added those again; check its last work, and retry with --only-failed"
)
_OWN_RESULTS_ERROR = (
    "part {} is new, and may be built from the results of parts of its own type that an earlier attempt added; "
    "after a checkpoint, do not add the parts of earlier waits again, and select results by name"
)


class _StoredPart(NamedTuple):
    name: str
    type: str
    wait_number: int
    is_own: bool


@dataclass
class _NextPhase:
    """The parts that an earlier attempt added right after the last wait."""

    wait_number: int
    names: set[str]
    types: set[str]
    is_hidden: bool
    is_used: bool = False


class ReplayedWaits:
    """A runner seems to replay if it has added all earlier parts again, and cannot resume from a checkpoint.

    That is a guess, so a runner that uses such results must confirm it, by adding one of the next parts again before it
    adds another, saves or ends. Any other runner gets all parts at each wait.
    """

    def __init__(self, list_parts: Callable[[], Iterable[Json]], warn: Callable[[str], None]) -> None:
        #: Whether the runner began with a checkpoint, and has not shown that it starts over by saving it again.
        self.has_old_checkpoint = False
        #: Whether it has read that checkpoint, or had it at a wait.
        self.may_resume = False
        self._list_parts, self._warn = list_parts, warn
        self._added: set[str] = set()
        self._stored: list[_StoredPart] | None = None
        self._next: _NextPhase | None = None
        self._owes_warning = False
        # Stays set, because the runner may catch the error.
        self._refusal = ""

    def later_than(self, wait_number: int) -> set[str]:
        """Returns the names of the parts that a wait must not report. Call it when all parts have ended."""
        if self._next and wait_number >= self._next.wait_number:
            self._leave_phase()
        self._require_accepted()
        if self._stored is None:
            self._stored = [_stored_part(part["job"]) for part in self._list_parts()]
        own = [part for part in self._stored if part.is_own and part.wait_number]
        last = max([wait_number, *(part.wait_number for part in own if part.name in self._added)])
        earlier = {part.name for part in own if part.wait_number <= last}
        later = [part for part in self._stored if part.wait_number > last]
        if not (later and earlier and earlier <= self._added):
            self._owes_warning |= bool(later and earlier)
            # No further wait can leave any out.
            self._stored = []
            return set()
        self.may_resume |= self.has_old_checkpoint
        is_hidden = not self.may_resume
        self._owes_warning |= not is_hidden
        self._next = self._next or _first_phase_of(later, is_hidden)
        return {part.name for part in later} if is_hidden else set()

    def on_used(self) -> None:
        """Notes that the runner reads results, or that a wait has left out a failure."""
        if self._next:
            self._next.is_used = True
        if self._owes_warning:
            self._owes_warning = False
            self._warn(_ALL_PARTS_WARNING)

    def check_part(self, job: Json) -> None:
        """Raises if the part may be built from the wrong results."""
        name, phase = job["task_id"], self._next
        if phase and name in phase.names:
            if phase.is_hidden:
                self._next = None
        elif phase and phase.is_used:
            if phase.is_hidden:
                self._leave_phase()
            elif name not in self._added and _type_of(job) in phase.types:
                self._refusal = self._refusal or _OWN_RESULTS_ERROR.format(name)
        self._require_accepted()
        self._added.add(name)

    def check_save(self) -> None:
        """Raises if a checkpoint may hold too few results. A later attempt would trust it."""
        if self._next and self._next.is_hidden and self._next.is_used:
            self._leave_phase()
        self._require_accepted()

    def check_end(self) -> None:
        """Raises if the runner must not succeed or sleep now."""
        self._leave_phase()
        self._require_accepted()

    def _leave_phase(self) -> None:
        if self._next and self._next.is_hidden and self._next.is_used:
            self._refusal = self._refusal or _UNCONFIRMED_ERROR
        self._next = None

    def _require_accepted(self) -> None:
        if self._refusal:
            raise DoNotRetry(self._refusal)


def _type_of(job: Json) -> str:
    return str(job.get("type") or "default")


def _stored_part(job: Json) -> _StoredPart:
    parent = job["parent"]
    return _StoredPart(job["task_id"], _type_of(job), parent.get("wait_number", 0), not parent.get("added_by"))


def _first_phase_of(later: list[_StoredPart], is_hidden: bool) -> _NextPhase:
    number = min(part.wait_number for part in later)
    parts = [part for part in later if part.wait_number == number]
    return _NextPhase(number, {part.name for part in parts}, {part.type for part in parts}, is_hidden)
