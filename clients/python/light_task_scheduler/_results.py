"""Turns the result of a runner into text. The type of an undeclared result never fails work that is done."""

import math
import re
from typing import Any

from ._errors import DoNotRetry
from ._texts import mended
from ._values import MAX_RESULT_BYTES, Json, UnfinishedWork, convert, encode, plain_key, sendable

# The JobTracker cuts a longer `message`.
_MAX_MESSAGE_BYTES = 64 * 1024
# Leaves room for the first line of a kept ending.
_MAX_KEPT_BYTES = MAX_RESULT_BYTES + 512
_SIZE_MARK = re.compile(r"\(of (\d+) bytes\)… \[truncated]\Z")


def sendable_end(end: Json) -> Json:
    """Returns the fields of EndTask. An error is cut, and a result is sent whole, or else only its size."""
    is_success = end["outcome"] == "SUCCESS"
    if not is_success and end.get("end_cause") != "END_CAUSE_OUTCOME_KEPT":
        return {**end, "message": sendable(end["message"])}
    text = mended(end["message"])
    size = len(text.encode())
    if size <= _MAX_MESSAGE_BYTES:
        return {**end, "message": text}
    if is_success and size > MAX_RESULT_BYTES:
        mark = _SIZE_MARK.search(text[-64:])
        return {**end, "message": "", "oversized_bytes": max(size, int(mark[1]) if mark else 0)}
    if size > _MAX_KEPT_BYTES:
        # It stays too large, so the next attempt reports the size in this mark.
        text = f"{text.encode()[:_MAX_KEPT_BYTES].decode(errors='ignore')} (of {size} bytes)… [truncated]"
    return {**end, "message": "", "result": text}


def result_text(result: object) -> str:
    if result is None or isinstance(result, str):
        return result or ""
    try:
        return encode(_ResultConverter().member(result, "result")).decode()
    except UnfinishedWork as error:
        # Other work may be done, so such a result must not cause a retry.
        raise DoNotRetry(f"the runner has returned, but its result cannot be stored: {error}") from error


class _ResultConverter:
    """Converts like `plain`, but replaces each member that it would refuse, unless that is unfinished work."""

    def __init__(self) -> None:
        self._ancestors: set[int] = set()
        # Values that contain themselves, by id. They become null, since such object graphs may hold credentials.
        self._circular: dict[int, object] = {}

    def member(self, value: object, path: str) -> Any:
        if isinstance(value, float) and math.isnan(value):
            return None
        if id(value) in self._ancestors:
            self._circular[id(value)] = value
        if id(value) not in self._circular:
            converted = self._converted(value, path)
            if id(value) not in self._circular:
                return converted
        return None

    def _converted(self, value: object, path: str) -> Any:
        self._ancestors.add(id(value))
        try:
            if isinstance(value, int):
                # Python refuses to print thousands of digits.
                int.__repr__(value)
            return convert(value, path, self.member, self._key)
        except UnfinishedWork:
            raise
        except Exception:
            return None if isinstance(value, float) else _printed(value)
        finally:
            self._ancestors.remove(id(value))

    def _key(self, key: object, path: str) -> str:
        try:
            return plain_key(key, path)
        except UnfinishedWork:
            raise
        except Exception:
            return str(key)


def _printed(value: object) -> str | None:
    try:
        return str(value)
    except Exception:
        return None
