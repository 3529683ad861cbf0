"""The summary of a batch. Failed parts that the code never reads fail its run."""

import functools
import threading
from collections.abc import Callable
from typing import NamedTuple


class PartResult(NamedTuple):
    """The end of one part. `result` is its result or its error as text, and `Job.result` reads the typed result."""

    name: str
    instance_id: str
    succeeded: bool
    result: str
    truncated: bool


class EndedParts:
    """A batch whose parts have all ended. Failed ones fail the run, unless its code reads `failed` or `results()`."""

    def __init__(
        self, failed: int, results: Callable[[bool], list[PartResult]], on_read: Callable[[], None] = lambda: None
    ) -> None:
        self._failed, self._results, self._on_read = failed, results, on_read

    @property
    def failed(self) -> int:
        """The number of the parts that did not succeed."""
        self._on_read()
        return self._failed

    def results(self, allow_truncated: bool = False) -> list[PartResult]:
        """Lists all parts in the order in which they were stored."""
        self._on_read()
        return self._results(allow_truncated)

    def __repr__(self) -> str:
        return f"EndedParts(failed={self._failed})"


class Failures:
    """Counts the failed parts that the code has got for each batch, and those that it has read."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._failed: dict[str, int] = {}
        self._read: dict[str, int] = {}
        self._unreported: list[str] = []

    def __bool__(self) -> bool:
        return bool(self._failed)

    def watch(self, batch: str, failed: int, results: Callable[[bool], list[PartResult]]) -> EndedParts:
        with self._lock:
            if failed > self._failed.get(batch, 0):
                self._failed[batch] = failed
        return EndedParts(failed, results, functools.partial(self._note_read, batch, failed))

    def is_unread(self, batch: str) -> bool:
        return self._failed.get(batch, 0) > self._read.get(batch, 0)

    def error(self) -> str:
        """Returns the error of a run with unread failures, or the empty text."""
        with self._lock:
            for batch, failed in self._failed.items():
                if self.is_unread(batch):
                    advice = "to accept that, read the number of failures or the results"
                    return f"{failed} {'part' if failed == 1 else 'parts'} of batch {batch} did not succeed; {advice}"
        return ""

    def take_read(self) -> list[str]:
        """Returns the batches that were read since the last call."""
        with self._lock:
            batches, self._unreported = self._unreported, []
        return batches

    def _note_read(self, batch: str, failed: int) -> None:
        with self._lock:
            if failed > self._read.get(batch, 0):
                self._read[batch] = failed
                if not self.is_unread(batch):
                    self._unreported.append(batch)
