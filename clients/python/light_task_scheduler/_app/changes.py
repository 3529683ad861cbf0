"""Compares a value with what its reader gets. JSON has no classes, so only the annotations choose them."""

import dataclasses
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from decimal import Decimal
from enum import Enum
from typing import Any

from .._values import encode
from .codec import AnySequence, Form, parse_exactly, read_typed, write_typed
from .models import is_model

_CLASS_ADVICE = "annotate its exact class, and give each class of a union a field with its own Literal"
_VALUE_ADVICE = "its class must read its own JSON unchanged, so let each validator accept its own output"
_JSON_TYPES = (str, int, float, bool, list, dict, type(None))


class ChangedValue(TypeError):
    """A value would arrive as another."""


def require_unchanged(sent: Any, read: Any, path: str, *, may_convert: bool = False) -> None:
    """With `may_convert`, a value may become its plain JSON, and plain JSON the annotated type."""
    if change := next(_changes(sent, read, path, may_convert), ""):
        raise ChangedValue(change)


def result_json(result: object, hint: Any, path: str, form: Form) -> bytes:
    """Raises ChangedValue if its reader would get another result. For one that does not fit, that reader raises."""
    text = encode(write_typed(result, path, "plain" if hint is Any else form))
    if hint is not Any:
        try:
            read = read_typed(hint, parse_exactly(text), path)
        except Exception:
            return text
        require_unchanged(result, read, path, may_convert=True)
    return text


def _changes(sent: Any, read: Any, path: str, may_convert: bool) -> Iterator[str]:
    """Describes each member that has another class or value after it was written and read."""
    kind = type(sent)
    members: list[tuple[Any, Any, str]] = []
    if hasattr(kind, "get_secret_value") and read not in (sent, sent.get_secret_value()):
        yield f"the secret {path} would arrive as asterisks; let its reader look it up"
    elif not _is_same_class(sent, read):
        if not (may_convert and (kind in _JSON_TYPES or type(read) in _JSON_TYPES)):
            yield f"{path} would arrive as {type(read).__name__}, not as {kind.__name__}; {_CLASS_ADVICE}"
    elif is_model(kind) or dataclasses.is_dataclass(kind):
        names = [*kind.model_fields, "model_extra"] if is_model(kind) else kind.__dataclass_fields__
        members = [(getattr(sent, name, None), getattr(read, name, None), f"{path}.{name}") for name in names]
    elif isinstance(sent, Mapping):
        # A TypedDict orders its members, and leaves out those that it lacks.
        equal_keys = {key: key for key in sent}
        keys = [(equal_keys[key], key) for key in read] if read.keys() <= sent.keys() else list(zip(sent, read))
        members = [(*pair, f"a key of {path}") for pair in keys]
        members += [(sent[sent_key], read[read_key], f"{path}[]") for sent_key, read_key in keys]
    elif isinstance(sent, Sequence) and isinstance(read, (list, tuple)) and len(sent) == len(read):
        members = [(*pair, f"{path}[]") for pair in zip(sent, read)]
    elif isinstance(sent, (set, frozenset)) and sent == read:
        equal_members = {each: each for each in read}
        members = [(each, equal_members[each], f"{path}[]") for each in sent]
    # In the hour that a change of clocks repeats, a time equals none with a fixed offset.
    elif (sent == read) is False and not (isinstance(sent, datetime) and sent.isoformat() == read.isoformat()):
        yield f"{path} would arrive with another value; {_VALUE_ADVICE}"
    for member in members:
        yield from _changes(*member, may_convert)


def _is_same_class(sent: Any, read: Any) -> bool:
    """Accepts a whole number as a float or Decimal, and subclasses without fields of their own, such as Counter."""
    kind, read_kind = _without_parameters(type(sent)), _without_parameters(type(read))
    if kind is read_kind or kind is int and read_kind in (float, Decimal):
        return True
    if isinstance(sent, Enum) or is_model(kind) or dataclasses.is_dataclass(kind):
        return False
    return isinstance(sent, {AnySequence: Sequence, dict: Mapping}.get(read_kind, read_kind))


def _without_parameters(kind: Any) -> Any:
    """Pydantic makes a class for each use of a generic model."""
    return getattr(kind, "__pydantic_generic_metadata__", {}).get("origin") or kind
