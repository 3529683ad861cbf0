"""The log lines of one attempt that the server has not taken yet."""

from collections import Counter, deque

from ._values import Json, encode

# Room for the oldest and for the newest lines. A line takes 1 for each KiB that it begins.
_OLDEST_ROOM = 10_000
_NEWEST_ROOM = 20_000
# Maximum warnings, and errors, that stay of one gap.
_MAX_SPARED = 1_000


def _size_of(line: Json) -> int:
    return len(line["text"]) // 1024 + 1


class LogBacklog:
    """If too many lines wait, a gap opens between the oldest and the newest. Only the oldest are sent."""

    def __init__(self) -> None:
        self._oldest: list[Json] = []
        self._newest: deque[Json] = deque()
        self._oldest_size = self._newest_size = 0
        #: The warnings and errors of the gap, and their numbers by level.
        self._spared: list[Json] = []
        self._spared_counts: Counter[str] = Counter()
        self._dropped = 0

    def __len__(self) -> int:
        return len(self._oldest) + len(self._spared) + len(self._newest)

    def add(self, line: Json) -> None:
        if not self._newest and self._oldest_size < _OLDEST_ROOM:
            self._oldest.append(line)
            self._oldest_size += _size_of(line)
            return
        self._newest.append(line)
        self._newest_size += _size_of(line)
        while self._newest_size > _NEWEST_ROOM:
            self._widen_gap()

    def first(self, max_bytes: int) -> list[Json]:
        """Returns the oldest lines that fit into one report, and at least one if there is any."""
        lines = self._oldest[:1_000]
        for count, line in enumerate(lines):
            max_bytes -= len(encode(line))
            if max_bytes < 0:
                return lines[:count or 1]
        return lines

    def remove_first(self, count: int) -> None:
        self._oldest_size -= sum(map(_size_of, self._oldest[:count]))
        del self._oldest[:count]
        if not self._oldest:
            self._close_gap()

    def _widen_gap(self) -> None:
        line = self._newest.popleft()
        self._newest_size -= _size_of(line)
        level = line["level"]
        if level in ("LOG_LEVEL_WARN", "LOG_LEVEL_ERROR") and self._spared_counts[level] < _MAX_SPARED:
            self._spared_counts[level] += 1
            self._spared.append(line)
        else:
            self._dropped += 1

    def _close_gap(self) -> None:
        if self._dropped:
            text = f"{self._dropped} lines were dropped: they came faster than the worker could send them"
            mark = {"at": self._newest[0]["at"], "level": "LOG_LEVEL_WARN", "text": text, "truncated": True}
            self._spared.append(mark)
        self._oldest = [*self._spared, *self._newest]
        self._oldest_size = sum(map(_size_of, self._oldest))
        self._spared.clear()
        self._spared_counts.clear()
        self._newest.clear()
        self._newest_size = self._dropped = 0
