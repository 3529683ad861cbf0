"""Keeps the parts that a runner had added after a wait out of that wait, when a later attempt replays it."""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any, Callable

from ._checkpoint_writer import CheckpointWriter
from ._errors import DoNotRetry
from ._own_results import OwnResults, PartFacts, part_facts
from ._values import Json

_ALL_PARTS_WARNING = (
    "the runner may be resuming an earlier attempt, so the results also include the parts "
    "that the earlier attempt added after this wait; "
    "select them by name"
)
_PASSED_PHASE_WARNING = (
    "a wait has left out the parts that an earlier attempt added next, and the runner has not added them again; "
    "that is correct if the runner adds only unfinished work, "
    "but if it has skipped a wait, it has missed the results of those parts"
)
_OUTGROWN_WARNING = (
    "part {} gives its phase more parts than the previous phase has; "
    "unless the runner selects results by name, it may repeat the work of an earlier attempt"
)
_UNCONFIRMED_ERROR = (
    "the runner may have skipped a wait: it has used results that lack the parts which an earlier attempt added next, "
    "and has not added those again; check what it did after the wait, make it add all its parts, "
    "and retry with --only-failed --force"
)
_OWN_RESULTS_ERROR = (
    "part {} is new, and may be built from the results of parts of its own type that an earlier attempt added; "
    "select results by name; if the runner already does, make it skip the parts that it has added before"
)


@dataclass
class _NextPhase:
    """The parts that an earlier attempt added right after the last wait, which has left them out."""

    wait_number: int
    #: Types of all parts that were left out.
    types: set[str]
    is_used: bool = False


class ReplayedWaits:
    """A runner seems to replay if it has added all earlier parts again, and cannot resume from a checkpoint.

    That is a guess, so a runner that uses such results must confirm it before it adds another part, saves or ends: by
    adding one of the next parts again or a new one of their type, or by a further wait. Until then the run has a stored
    mark, so that its next attempt owes the same. Any other runner gets all parts at each wait.

    These rules are frozen, like those of replayed-waits.ts in the Node.js library.
    """

    def __init__(
        self, list_parts: Callable[[], Iterable[Json]], warn: Callable[[str], None], checkpoints: CheckpointWriter
    ) -> None:
        #: Whether the runner began with a checkpoint, and has not shown that it starts over by saving it again.
        self.has_old_checkpoint = False
        #: Whether it has read that checkpoint, or had it at a wait.
        self.may_resume = False
        self._list_parts, self._warn, self._checkpoints = list_parts, warn, checkpoints
        self._added: set[str] = set()
        self._read_parts: dict[str, PartFacts] | None = None
        # Whether no further wait can leave any parts out.
        self._is_over = False
        self._next: _NextPhase | None = None
        # Wait number of the parts that an earlier attempt has left unconfirmed, or 0.
        self._owed_phase = checkpoints.phase
        # Set once a wait has reported parts that may have come after it.
        self._own_results: OwnResults | None = None
        self._has_read_later = False
        self._has_warned_of_size = False
        # Stays set, because the runner may catch the error.
        self._refusal = ""

    def later_than(self, wait_number: int) -> set[str]:
        """Returns the names of the parts that a wait must not report. Call it when all parts have ended."""
        if self._next and wait_number >= self._next.wait_number:
            self._pass_phase(self._next)
            self.store_mark()
        self._require_accepted()
        if self._own_results and self._has_read_later:
            self._own_results.has_waited = True
        if self._is_over:
            return set()
        own = [part for part in self._stored.values() if part.is_own and part.wait_number]
        last = max([wait_number, *(part.wait_number for part in own if part.name in self._added)])
        earlier = {part.name for part in own if part.wait_number <= last}
        later = [part for part in self._stored.values() if part.wait_number > last]
        self._is_over = not (later and earlier and earlier <= self._added)
        self.may_resume |= self.has_old_checkpoint
        if self._is_over or self.may_resume:
            if later and earlier:
                self._own_results = self._own_results or OwnResults(self._stored, later, not self._is_over)
            return set()
        self._next = self._next or _NextPhase(min(part.wait_number for part in later), {part.type for part in later})
        return {part.name for part in later}

    def on_used(self) -> None:
        """Notes that the runner reads results, or that a wait has left out a failure."""
        if self._next:
            self._next.is_used = True
        if self._own_results and not self._has_read_later:
            self._has_read_later = True
            self._warn(_ALL_PARTS_WARNING)
        self.store_mark()

    def store_mark(self) -> None:
        """Stores which confirmation the run owes now. After a refusal the mark stays."""
        if not self._refusal:
            self._checkpoints.mark_replay(max(self._owed_phase, self._unconfirmed_phase))

    def preview_parts(self, parts: Iterable[Mapping[str, Any]]) -> None:
        """Looks at a whole list before its parts are checked, so that their order does not matter."""
        named = [(str(part.get("name")), part.get("type") or "default") for part in parts]
        for name, part_type in named:
            self._note(name, part_type)
        for name, part_type in named:
            self._confirm_by_type(name, part_type)

    def check_part(self, job: Json) -> None:
        """Raises if the part may be built from the wrong results."""
        part = part_facts(job)
        name = part.name
        self._note(name, part.type)
        self._confirm_by_type(name, part.type)
        is_unconfirmed = self._owed_phase or self._unconfirmed_phase
        if (is_unconfirmed or self._has_read_later) and name not in self._stored and name not in self._added:
            if is_unconfirmed:
                self._refusal = self._refusal or _UNCONFIRMED_ERROR
            else:
                self._check_own_results(part)
        self._require_accepted()
        self._added.add(name)

    def check_save(self) -> None:
        """Raises if a checkpoint may hold too few results. A later attempt would trust it."""
        if self._unconfirmed_phase:
            self._leave_phase()
        self._require_accepted()

    def check_end(self) -> None:
        """Raises if the runner must not succeed or sleep now."""
        if self._owed_phase:
            raise DoNotRetry(_UNCONFIRMED_ERROR)
        self._leave_phase()
        self._require_accepted()

    @property
    def _stored(self) -> dict[str, PartFacts]:
        if self._read_parts is None:
            self._read_parts = {part["job"]["task_id"]: part_facts(part["job"]) for part in self._list_parts()}
        return self._read_parts

    @property
    def _unconfirmed_phase(self) -> int:
        """Wait number of the parts that this attempt must add again, or 0."""
        return self._next.wait_number if self._next and self._next.is_used else 0

    def _note(self, name: str, part_type: str) -> None:
        """Notes a part that the runner adds, which may confirm the replay."""
        if self._own_results:
            self._own_results.note(name, part_type)
        part = self._stored.get(name) if self._owed_phase or self._next else None
        if part and part.wait_number == self._owed_phase:
            self._owed_phase = 0
        if part and self._next and part.wait_number == self._next.wait_number:
            self._next = None

    def _confirm_by_type(self, name: str, part_type: str) -> None:
        if self._next and self._next.types == {part_type} and name not in self._stored:
            self._pass_phase(self._next)

    def _check_own_results(self, part: PartFacts) -> None:
        verdict = self._own_results and self._own_results.judge(part)
        if verdict == "refuse":
            self._refusal = self._refusal or _OWN_RESULTS_ERROR.format(part.name)
        elif verdict == "warn" and not self._has_warned_of_size:
            self._has_warned_of_size = True
            self._warn(_OUTGROWN_WARNING.format(part.name))

    def _pass_phase(self, phase: _NextPhase) -> None:
        """Accepts the replay although the runner has added no part of the next phase again."""
        is_owed = self._owed_phase == phase.wait_number
        if is_owed or phase.is_used:
            self._warn(_PASSED_PHASE_WARNING)
        if is_owed:
            self._owed_phase = 0
        self._next = None

    def _leave_phase(self) -> None:
        if self._unconfirmed_phase:
            self._refusal = self._refusal or _UNCONFIRMED_ERROR
        self._next = None

    def _require_accepted(self) -> None:
        if self._refusal:
            raise DoNotRetry(self._refusal)
