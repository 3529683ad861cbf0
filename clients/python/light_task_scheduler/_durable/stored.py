"""The JSON of a step's result. An object whose only member begins with "lts." is a tag, for a value that JSON lacks."""

import contextlib
import sys
import uuid
from collections.abc import Callable, Mapping
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, EnumType
from fractions import Fraction
from functools import partial, reduce
from ipaddress import IPv4Address, IPv6Address
from pathlib import Path, PurePath
from typing import Any
from zoneinfo import ZoneInfo

from .._app.changes import Misfit, check_result
from .._app.codec import parse_exactly, read_typed, write_typed
from .._app.models import is_model, models_in, unset_fields
from .._values import UnfinishedWork, convert, encode, plain_key

# A subclass comes before its base.
_SINGLE_TYPES = (
    Decimal, datetime, date, time, timedelta, uuid.UUID, bytes, bytearray, Path, PurePath, Fraction, IPv4Address,
    IPv6Address,
)
_SINGLE_TAGS: dict[str, Any] = {f"lts.{kind.__name__}": kind for kind in _SINGLE_TYPES}


def write_step(value: object, returns: Any) -> bytes:
    """Raises if the value cannot be stored. One that does not fit `returns` is stored, so that new code can read it."""
    if returns is Any:
        return encode(_tagged(value, "the result"))
    written = write_typed(value, "the result", "typed")
    with contextlib.suppress(Misfit):
        read = check_result(value, encode(written), returns, "the result")
        # A dict that is read as a model or dataclass lacks its defaults.
        if not any(models_in(value)):
            if (complete := write_typed(read, "the result", "typed")) != written:
                check_result(read, encode(complete), returns, "the result")
            value, written = read, complete
    unset = {path: names for path, model in models_in(value) if (names := _unset_names(model))}
    return encode({"lts.unset": [written, unset]} if unset else written)


def unstorable_json(value: object) -> dict[str, str]:
    return {"lts.unstorable": type(value).__name__}


def read_step(text: str, returns: Any, unstorable: Callable[[str], object]) -> Any:
    """`unstorable` makes the stand-in for a value of the named type."""
    value, unset = parse_exactly(text or "null"), {}
    match _tag_of(value):
        case "lts.unstorable":
            return _restored(value, unstorable)
        case "lts.unset":
            value, unset = value["lts.unset"]
        case _ if '"lts.' in text:
            value = _restored(value, unstorable)
            # New code may declare the type of a stored result.
            value = value if returns is Any else write_typed(value, "the result", "typed")
    result = read_typed(returns, value, "the result")
    for path, model in models_in(result) if unset else ():
        for name, is_none in unset.get(path, {}).items():
            model.model_fields_set.discard(name)
            if is_none and name in type(model).model_fields:
                vars(model)[name] = None
    return result


def _unset_names(model: Any) -> dict[str, bool]:
    """Says for each unset field whether it is None. The JSON lacks those, because a validator may refuse None."""
    names = (name for name in type(model).model_fields if name not in model.model_fields_set)
    return {name: getattr(model, name, None) is None for name in names}


def _tag_of(value: object) -> str:
    name = next(iter(value)) if isinstance(value, Mapping) and len(value) == 1 else ""
    return name if isinstance(name, str) and name.startswith("lts.") else ""


def _tagged(value: Any, path: str, *, is_key: bool = False) -> Any:
    """`is_key` marks a key or an item of a set, which must come back hashable."""
    kind, key = type(value), partial(_tagged, is_key=True)
    if isinstance(value, Enum):
        # No later attempt can find a class that a function has defined.
        if "<locals>" in kind.__qualname__:
            raise TypeError(f"{path} is of the local class {kind.__name__}")
        return {"lts.enum": [kind.__module__, kind.__qualname__, key(value.value, path)]}
    if isinstance(value, datetime) and isinstance(value.tzinfo, ZoneInfo) and value.tzinfo.key:
        return {"lts.zoned": [value.isoformat(), value.tzinfo.key]}
    if isinstance(value, _SINGLE_TYPES):
        tag = next(tag for tag, each in _SINGLE_TAGS.items() if isinstance(value, each))
        return {tag: write_typed(value, path, "typed")}
    if isinstance(value, (set, frozenset)) or is_key and isinstance(value, tuple):
        base = next(each for each in (set, frozenset, tuple) if isinstance(value, each))
        return {f"lts.{base.__name__}": [key(each, path) for each in value]}
    if is_key and not isinstance(value, (str, int, float, type(None))):
        raise TypeError(f"{path} has a key or an item of type {kind.__name__}")
    if hasattr(kind, "get_secret_value"):
        return unstorable_json(value)
    if isinstance(value, Mapping) and (_tag_of(value) or any(type(each) is not str for each in value)):
        return {"lts.dict": [[key(name, path), _tagged(each, f"{path}[{name!r}]")] for name, each in value.items()]}
    if is_model(kind):
        unset = unset_fields(value, with_defaults=False)
        return _tagged(value.model_dump(by_alias=True, round_trip=True, exclude=unset or None), path)
    try:
        return convert(value, path, _tagged, plain_key)
    except TypeError as error:
        if isinstance(error, UnfinishedWork) or not hasattr(kind, "__get_pydantic_core_schema__"):
            raise
        return write_typed(value, path)


def _restored(value: Any, unstorable: Callable[[str], object]) -> Any:
    inner = partial(_restored, unstorable=unstorable)
    if not isinstance(value, dict):
        return list(map(inner, value)) if isinstance(value, list) else value
    tag = _tag_of(value)
    content: Any = value.get(tag)
    match tag:
        case "lts.unstorable":
            return unstorable(content)
        case "lts.enum":
            module, name, member = content
            kind: Any = reduce(lambda owner, part: getattr(owner, part, None), name.split("."), sys.modules.get(module))
            return kind(inner(member)) if isinstance(kind, EnumType) else unstorable(name)
        case "lts.zoned":
            return datetime.fromisoformat(content[0]).astimezone(ZoneInfo(content[1]))
        case "lts.set" | "lts.frozenset" | "lts.tuple":
            return {"lts.set": set, "lts.frozenset": frozenset, "lts.tuple": tuple}[tag](map(inner, content))
        case "lts.dict":
            return {inner(name): inner(each) for name, each in content}
        case "lts.Fraction" | "lts.IPv4Address" | "lts.IPv6Address":
            return _SINGLE_TAGS[tag](content)
        case _ if tag in _SINGLE_TAGS:
            return read_typed(_SINGLE_TAGS[tag], content, "the result")
    return {name: inner(each) for name, each in value.items()}
