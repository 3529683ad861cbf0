"""Recognizes a runner that makes a part of each result, although the results include the parts that it has made so."""

from __future__ import annotations

from typing import NamedTuple


class StoredPart(NamedTuple):
    name: str
    type: str
    wait_number: int
    is_own: bool


def is_derived_twice(stored: dict[str, StoredPart], name: str, part_type: str) -> bool:
    """Whether a new part is named like `charge-charge-a`, where `charge-a` has its type and `a` another."""
    lengths = range((len(name) + 1) // 2)
    prefixes = [name[:length] for length in lengths if name.startswith(name[:length] * 2)]
    suffixes = [""] + [name[-length:] for length in lengths if length and name.endswith(name[-length:] * 2)]
    for prefix in prefixes:
        for suffix in suffixes:
            once, source = (stored.get(name.removeprefix(prefix * n).removesuffix(suffix * n)) for n in (1, 2))
            # Counters repeat digits by themselves.
            if once and source and once.type == part_type != source.type and not (prefix + suffix).isdigit():
                return True
    return False


def surplus_in(stored: dict[str, StoredPart], names: list[str]) -> str | None:
    """Returns a new name of a list that had one part for each first result, and now has one for each stored part."""
    if len(names) != len(stored):
        return None
    first = sum(part.wait_number == 1 for part in stored.values())
    repeated = sum(name in stored and stored[name].wait_number > 1 for name in names)
    return next((name for name in names if name not in stored), None) if 1 < first == repeated else None
