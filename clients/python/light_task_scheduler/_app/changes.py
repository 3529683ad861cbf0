"""Compares a value with what its reader gets. JSON has no classes, so only the annotations choose them."""

import dataclasses
from collections.abc import Iterator
from decimal import Decimal
from typing import Any

_CLASS_ADVICE = "annotate its exact class, and give each class of a union a field with its own Literal"


class LostSecret(str):
    """Describes a secret of Pydantic that was written without its value."""


def changes_between(sent: Any, read: Any, path: str) -> Iterator[str]:
    """Describes each member that has another class or value after it was written and read."""
    kind = type(sent)
    if hasattr(kind, "get_secret_value") and read not in (sent, sent.get_secret_value()):
        yield LostSecret(f"the secret {path} as asterisks")
        return
    # A whole number is a valid float or Decimal.
    is_widened = kind is int and type(read) in (float, Decimal)
    if kind is not type(read) and not is_widened:
        yield f"{path} as {type(read).__name__}, not as {kind.__name__}; {_CLASS_ADVICE}"
    elif hasattr(kind, "model_fields") or dataclasses.is_dataclass(kind):
        for name in getattr(kind, "model_fields", None) or _dataclass_fields(kind):
            yield from changes_between(getattr(sent, name, None), getattr(read, name, None), f"{path}.{name}")
    elif isinstance(sent, dict) and len(sent) == len(read):
        for sent_key, read_key in zip(sent, read):
            yield from changes_between(sent_key, read_key, f"a key of {path}")
            yield from changes_between(sent[sent_key], read[read_key], f"{path}[]")
    elif isinstance(sent, (list, tuple)) and len(sent) == len(read):
        for pair in zip(sent, read):
            yield from changes_between(*pair, f"{path}[]")
    elif isinstance(sent, (set, frozenset)) and sent == read:
        equal_members = {each: each for each in read}
        for each in sent:
            yield from changes_between(each, equal_members[each], f"{path}[]")
    elif (sent == read) is False:
        yield f"{path} with another value, because its class reads its own JSON differently"


def _dataclass_fields(kind: Any) -> list[str]:
    return [each.name for each in dataclasses.fields(kind)] if dataclasses.is_dataclass(kind) else []
