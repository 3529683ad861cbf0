"""Turns the result of a runner into text. Its type never fails work that is done."""

import math
from typing import Any

from ._errors import DoNotRetry
from ._link import Link
from ._values import UnfinishedWork, convert, encode, plain_key

_MAX_NAMED_MEMBERS = 5


def result_text(result: object, link: Link) -> str:
    if result is None or isinstance(result, str):
        return result or ""
    converter = _ResultConverter()
    try:
        text = encode(converter.member(result, "result")).decode()
    except UnfinishedWork as error:
        # Other work may be done, so such a result must not cause a retry.
        raise DoNotRetry(f"the runner has returned, but its result cannot be stored: {error}") from error
    if paths := converter.replaced:
        named = ", ".join(paths[:_MAX_NAMED_MEMBERS]) + (", …" if len(paths) > _MAX_NAMED_MEMBERS else "")
        link.log(f"stored as str() or null, for lack of a JSON form: {named}", "WARN")
    return text


class _ResultConverter:
    """Converts like `plain`, but replaces each member that it would refuse, unless that is unfinished work."""

    def __init__(self) -> None:
        #: Paths of the replaced members.
        self.replaced: list[str] = []
        self._ancestors: set[int] = set()
        # Values that contain themselves, by id. They become null, since such object graphs may hold credentials.
        self._circular: dict[int, object] = {}

    def member(self, value: object, path: str) -> Any:
        if isinstance(value, float) and math.isnan(value):
            return None
        if id(value) in self._ancestors:
            self._circular[id(value)] = value
        if id(value) not in self._circular:
            count = len(self.replaced)
            converted = self._converted(value, path)
            if id(value) not in self._circular:
                return converted
            del self.replaced[count:]
        self.replaced.append(path)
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
            self.replaced.append(path)
            return None if isinstance(value, float) else _printed(value)
        finally:
            self._ancestors.remove(id(value))

    def _key(self, key: object, path: str) -> str:
        try:
            return plain_key(key, path)
        except UnfinishedWork:
            raise
        except Exception:
            self.replaced.append(f"a key of {path}")
            return str(key)


def _printed(value: object) -> str | None:
    try:
        return str(value)
    except Exception:
        return None
