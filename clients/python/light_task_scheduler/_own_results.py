"""Recognizes a runner that makes a part of each result, although the results include the parts that it has made so."""

from collections import Counter, defaultdict
from typing import Literal, NamedTuple

from ._values import Json

_MAX_SAMPLES = 20


class PartFacts(NamedTuple):
    """`content` is a hash. A part without a payload has none, since it takes its work from its name."""

    name: str
    type: str
    content: int | None
    wait_number: int
    is_own: bool


def part_facts(job: Json) -> PartFacts:
    parent, parameters = job["parent"], str(sorted((job.get("ext_params") or {}).items()))
    content = hash((job["payload"], parameters)) if job.get("payload") else None
    part_type = job.get("type") or "default"
    return PartFacts(job["task_id"], part_type, content, parent.get("wait_number", 0), not parent.get("added_by"))


class OwnResults:
    """The signs are those of own-results.ts in the Node.js library."""

    def __init__(self, stored: dict[str, PartFacts], later: list[PartFacts], seems_replay: bool) -> None:
        self._stored, self._later, self._seems_replay = stored, {part.name for part in later}, seems_replay
        self._samples = [name for name in stored if name not in self._later][:_MAX_SAMPLES]
        self._counts = Counter(part.type for part in later)
        self._contents = {(part.type, part.content) for part in later if part.content is not None}
        self._distinct = Counter(part_type for part_type, _ in self._contents)
        self._names: dict[str, set[str]] = defaultdict(set)
        # Types of the later parts that the runner has added again.
        self._repeated: set[str] = set()
        #: Whether the runner has waited again after it read the results.
        self.has_waited = False
        phases: dict[int, set[str]] = defaultdict(set)
        for part in stored.values():
            self._names[part.type].add(part.name)
            phases[part.wait_number].add(part.type)
        ordered = [phases[number] for number in sorted(phases, reverse=True)]
        # Types of the phase before the first part of each type.
        self._sources = {each: before for types, before in zip(ordered, ordered[1:] + [set()]) for each in types}

    def note(self, name: str, part_type: str) -> None:
        """Notes a part that the runner adds. A whole list may be noted before its parts are checked."""
        self._names[part_type].add(name)
        if name in self._later:
            self._repeated.add(part_type)

    def judge(self, part: PartFacts) -> Literal["refuse", "warn", None]:
        """Returns the consequence of the sign that a new part shows, if it shows one."""
        if self._is_derived_twice(part):
            return "refuse"
        count, total = self._counts[part.type], len(self._names[part.type])
        if not count or not (self._seems_replay or part.type in self._repeated):
            return None
        if self._has_shared_prefix(part):
            return "refuse"
        if self._distinct[part.type] == count and (part.type, part.content) in self._contents:
            return "refuse"
        sources = sum(len(self._names[each]) for each in self._sources[part.type])
        if max(2, count) <= sources < total and (self._seems_replay or count == sources or total == 2 * count):
            return "refuse" if part.type in self._repeated and not self.has_waited else "warn"
        return None

    def _has_shared_prefix(self, part: PartFacts) -> bool:
        names = self._names[part.type]
        cuts = ((part.name[:at], part.name[at:]) for at in range(1, len(part.name)))
        prefixes = [prefix for prefix, rest in cuts if rest in self._later and rest in names and not prefix.isdigit()]
        return any(prefix + sample in names for prefix in prefixes for sample in self._samples)

    def _is_derived_twice(self, part: PartFacts) -> bool:
        for prefix, suffix in _doubled_affixes(part.name):
            names = (part.name.removeprefix(prefix * n).removesuffix(suffix * n) for n in (1, 2))
            once, source = map(self._stored.get, names)
            if once and source and once.type == part.type and once.name in self._later:
                if source.type != part.type or source.name not in self._later:
                    return True
        return False


def _doubled_affixes(name: str) -> list[tuple[str, str]]:
    """Returns each prefix and suffix that a name has twice. Counters repeat digits by themselves."""
    lengths = range(1, (len(name) + 1) // 2)
    prefixes = ["", *(name[:length] for length in lengths if name.startswith(name[:length] * 2))]
    suffixes = ["", *(name[-length:] for length in lengths if name.endswith(name[-length:] * 2))]
    return [(prefix, suffix) for prefix in prefixes for suffix in suffixes if not (prefix + suffix + "0").isdigit()]
