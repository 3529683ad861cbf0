"""The share of the data that a run is for."""

from datetime import datetime
from typing import NamedTuple


class Period(NamedTuple):
    """The data period of a run, without `until` itself. `date` is its first day in the zone of the schedule."""

    start: datetime
    until: datetime
    date: str


class Shard(NamedTuple):
    """One shard of a job. A job without shards is number 0 of 1."""

    number: int
    total: int
    parameter: str

    # The names of the contract. As methods of the tuple, they would silently equal no number.
    @property
    def index(self) -> int:  # type: ignore[override]
        return self.number

    @property
    def count(self) -> int:  # type: ignore[override]
        return self.total
