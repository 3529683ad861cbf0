"""Compares a value with what its reader gets. JSON has no classes, so only the annotations choose them."""

import dataclasses
import math
from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from decimal import Decimal
from enum import Enum
from typing import Any

from .codec import AnySequence, parse_exactly, read_typed
from .models import is_model, model_hints, models_in

_CLASS_ADVICE = "annotate its exact class, and give each class of a union a field with its own Literal"
_VALUE_ADVICE = "its class must read its own JSON unchanged, so let each validator accept its own output"
_JSON_TYPES = (str, int, float, bool, list, dict, type(None))


class ChangedValue(TypeError):
    """A value would arrive as another."""


class Misfit(TypeError):
    """A result cannot be read as its declared type."""


def require_unchanged(sent: Any, read: Any, path: str, *, is_result: bool = False) -> None:
    """A result may become its plain JSON, or the annotated type if it is plain JSON, and may lose excluded fields."""
    if change := next(_changes(sent, read, path, is_result), ""):
        _require_read_aliases(sent)
        raise ChangedValue(change)


def check_result(result: object, text: bytes, hint: Any, path: str) -> Any:
    """Returns what a reader gets from this JSON. Raises ChangedValue if that differs, and Misfit if it gets nothing."""
    try:
        read = read_typed(hint, parse_exactly(text), path)
    except Exception as error:
        _require_read_aliases(result)
        # A model that excludes a required field is meant for other readers.
        if any(field.exclude and field.is_required() for _, _, field in _fields_in(result)):
            return result
        raise Misfit(str(error)) from error
    require_unchanged(result, read, path, is_result=True)
    return read


def _fields_in(value: object) -> Iterator[tuple[Any, str, Any]]:
    for kind in dict.fromkeys(type(model) for _, model in models_in(value)):
        yield from ((kind, name, field) for name, field in kind.model_fields.items())


def _require_read_aliases(value: object) -> None:
    for kind, name, field in _fields_in(value):
        written = field.serialization_alias or name
        if not field.exclude and written not in model_hints(kind):
            advice = f'give it alias="{written}", or add that name to its validation_alias'
            raise ChangedValue(f"{kind.__name__}.{name} is written as {written}, but not read by that name; {advice}")


def _changes(sent: Any, read: Any, path: str, is_result: bool) -> Iterator[str]:
    """Describes each member that has another class or value after it was written and read."""
    kind = type(sent)
    members: list[tuple[Any, Any, str]] = []
    if hasattr(kind, "get_secret_value") and read not in (sent, sent.get_secret_value()):
        yield f"the secret {path} would arrive as asterisks; let its reader look it up"
    elif isinstance(sent, float) and not math.isfinite(sent) and sent != read:
        yield f"{path} is {sent}, which JSON does not have"
    elif not _is_same_class(sent, read):
        if not (is_result and (kind in _JSON_TYPES or type(read) in _JSON_TYPES)):
            yield f"{path} would arrive as {type(read).__name__}, not as {kind.__name__}; {_CLASS_ADVICE}"
    elif is_model(kind) or dataclasses.is_dataclass(kind):
        names = [*kind.model_fields, "model_extra"] if is_model(kind) else kind.__dataclass_fields__
        if is_result and is_model(kind):
            names = [name for name in names if not getattr(kind.model_fields.get(name), "exclude", False)]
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
        yield from _changes(*member, is_result)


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
