"""Reads the durations that the library's own calls and options take."""

import re
from datetime import timedelta

#: A text such as "30s", a timedelta, or a number of seconds.
Duration = str | timedelta | float
_UNIT_MS = {"ms": 1, "s": 1_000, "m": 60_000, "h": 3_600_000, "d": 86_400_000}


def seconds_of(duration: Duration) -> float:
    if isinstance(duration, timedelta):
        return duration.total_seconds()
    if not isinstance(duration, str):
        return duration
    if found := re.fullmatch(r"(\d+(?:\.\d+)?)(ms|s|m|h|d)", duration.strip()):
        return float(found[1]) * _UNIT_MS[found[2]] / 1000
    raise ValueError(f'{duration!r} is no duration; give a text such as "30s", with the unit ms, s, m, h or d')
