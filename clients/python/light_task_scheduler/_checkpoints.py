"""Writes and reads checkpoints. A runner that does not recognize what it has saved repeats its work."""

import json
import warnings
from typing import Any

from ._errors import DoNotRetry


class _UnsavableValue(DoNotRetry, TypeError, ValueError):
    """A retry would repeat the work before the save, and fail in the same way."""


def _saved_key(key: object) -> object:
    return json.dumps(key) if isinstance(key, int) else key


class _NumberedDict(dict[Any, Any]):
    """JSON turns the key 17 into "17". Here both name the same entry."""

    def __contains__(self, key: object) -> bool:
        return super().__contains__(_saved_key(key))

    def __getitem__(self, key: object) -> Any:
        return super().__getitem__(_saved_key(key))

    def __setitem__(self, key: object, value: object) -> None:
        super().__setitem__(_saved_key(key), value)

    def __delitem__(self, key: object) -> None:
        super().__delitem__(_saved_key(key))

    def get(self, key: object, default: Any = None) -> Any:
        return super().get(_saved_key(key), default)

    def setdefault(self, key: object, default: Any = None) -> Any:
        return super().setdefault(_saved_key(key), default)

    def pop(self, key: object, *default: Any) -> Any:
        return super().pop(_saved_key(key), *default)

    def update(self, *entries: Any, **named: Any) -> None:
        super().update({_saved_key(key): value for key, value in dict(*entries, **named).items()})

    def __ior__(self, entries: Any) -> Any:  # type: ignore[misc]
        self.update(entries)
        return self


class _SavedList(list[Any]):
    """JSON turns a tuple into a list. Here both are equal."""

    def __eq__(self, other: object) -> bool:
        return super().__eq__(list(other) if isinstance(other, tuple) else other)

    def __ne__(self, other: object) -> bool:
        return not self == other


def _restored(value: Any) -> Any:
    if isinstance(value, list):
        return _SavedList(map(_restored, value))
    if not isinstance(value, dict):
        return value
    members = {key: _restored(each) for key, each in value.items()}
    return _NumberedDict(members) if any(key.lstrip("-").isdigit() for key in members) else members


def read_checkpoint(text: str) -> Any:
    return _restored(json.loads(text))


def written_checkpoint(value: object) -> str:
    try:
        text = json.dumps(value, allow_nan=False, ensure_ascii=False)
    except (TypeError, ValueError) as error:
        raise _UnsavableValue(f"the checkpoint is no JSON value: {error}") from error
    if read_checkpoint(text) != value:
        warnings.warn("this checkpoint comes back with its keys as texts", stacklevel=4)
    return text
