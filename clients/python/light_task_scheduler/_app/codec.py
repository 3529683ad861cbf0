"""Writes typed values as JSON, and reads them by their annotations. Pydantic takes all other types."""

import base64
import contextlib
import dataclasses
import importlib
import json
import re
import sys
import typing
import uuid
from collections import deque
from collections.abc import Iterable, Mapping, MutableMapping, MutableSequence, Sequence, Set
from datetime import date, datetime, time as time_of_day, timedelta
from decimal import Decimal
from enum import Enum
from functools import partial
from pathlib import PurePath
from typing import Any, Literal, NamedTuple

from .._values import Json, UnfinishedWork, convert, plain_key
from .hints import alias_target, extra_items_hint, is_alias, is_record, item_hints, member_hints, with_arguments_of
from .models import is_model, model_hints, unset_fields

#: "plain" is for a reader without annotations. "typed" can also hold any bytes. "given" also leaves unset fields out.
type Form = Literal["plain", "typed", "given"]

_LISTS = (list, set, frozenset, tuple, Sequence)
_MAPS = (dict, frozendict, Mapping)
_ISO_DURATION = re.compile(r"(-?)P(?=.)(?:(\d+)D)?(?:T(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?[\d.]+)S)?)?")


class AnySequence(list[Any]):
    """The list for the annotation Sequence, which promises no class."""


class UnknownMember(NamedTuple):
    """A member of a JSON object that its type does not read. The path has no indexes of lists and no keys of maps."""

    path: str
    owner: Json
    name: str


class _ExactFloat(float):
    """A JSON number that keeps its digits for a Decimal."""

    digits = ""

    def __str__(self) -> str:
        return self.digits


def _parse_float(digits: str) -> float:
    number = _ExactFloat(digits)
    number.digits = digits
    return float(number) if repr(number) == digits else number


def parse_exactly(text: str | bytes) -> Any:
    return json.loads(text, parse_float=_parse_float)


def write_typed(value: Any, path: str, form: Form = "plain") -> Any:
    """Returns a value with only the types of JSON. Times are ISO 8601, and decimals are texts."""
    if isinstance(value, (date, time_of_day)):
        return value.isoformat().replace("+00:00", "Z")
    if isinstance(value, timedelta):
        return f"{'-' * (value.days < 0)}PT{abs(value).total_seconds():f}".rstrip("0").rstrip(".") + "S"
    if isinstance(value, (bytes, bytearray)) and form != "plain":
        try:
            return value.decode()
        except UnicodeDecodeError:
            return {"base64": base64.b64encode(value).decode()}
    if hasattr(type(value), "model_dump"):
        unset = unset_fields(value, with_defaults=form == "given")
        value = value.model_dump(mode="json", by_alias=True, round_trip=True, exclude=unset or None)
    try:
        return convert(value, path, _WRITERS[form], _write_key)
    except TypeError as error:
        if isinstance(error, UnfinishedWork) or not hasattr(type(value), "__get_pydantic_core_schema__"):
            raise
        return sys.modules["pydantic"].TypeAdapter(type(value)).dump_python(value, mode="json")


_WRITERS = {form: partial(write_typed, form=form) for form in typing.get_args(Form.__value__)}


def _write_key(key: object, path: str) -> str:
    return plain_key(write_typed(key, path), path)


def read_typed(hint: Any, value: Any, path: str) -> Any:
    """Returns a JSON value as the annotated type. Raises TypeError with the path of a member that does not fit."""
    kind, args = typing.get_origin(hint) or hint, typing.get_args(hint)
    if kind in (Any, object) or kind is type(value) and not args:
        return value
    if is_alias(kind):
        return _read_alias(hint, value, path)
    if hasattr(hint, "__supertype__"):
        return read_typed(hint.__supertype__, value, path)
    if kind is typing.Union:
        return _read_union(args, value, path)
    if value is None and kind in (list, Sequence, *_MAPS):
        # Go writes an empty slice or map as null.
        value = {} if kind in _MAPS else []
    if kind is typing.Literal:
        for each in args:
            if write_typed(each, path) == value:
                return each
    elif kind in _LISTS:
        if isinstance(value, list):
            hints = item_hints(kind, args, len(value))
            if len(hints) == len(value):
                items = [read_typed(each, value[index], f"{path}[{index}]") for index, each in enumerate(hints)]
                return AnySequence(items) if kind is Sequence else kind(items)
    elif kind in _MAPS:
        if isinstance(value, dict):
            keys, values = args or (Any, Any)
            read = {_read_key(keys, key, path): read_typed(values, value[key], f"{path}[{key!r}]") for key in value}
            return frozendict(read) if kind is frozendict else read
    elif is_record(kind) and not args:
        if isinstance(value, dict):
            return _read_record(kind, value, path)
    else:
        with contextlib.suppress(ValueError, ArithmeticError):
            return _read_single(hint, value, path)
    raise TypeError(f"{path} is {value!r:.80}, which is no {hint if args else getattr(hint, '__name__', hint)}")


def _read_alias(hint: Any, value: Any, path: str) -> Any:
    try:
        return read_typed(alias_target(hint), value, path)
    except TypeError:
        # Pydantic, if it is installed, also converts values such as "7" for an alias of int.
        with contextlib.suppress(Exception):
            return _read_single(hint, value, path)
        raise


def _read_union(hints: tuple[Any, ...], value: Any, path: str) -> Any:
    """Takes the first alternative that loses nothing of the value, or else that with the fewest unknown members."""
    fitting, errors = [], []
    for hint in sorted(hints, key=lambda each: each is not type(value)):
        try:
            read = read_typed(hint, value, path)
            fitting.append((hint, read))
            if write_typed(read, path, "given") == value:
                return read
        except (TypeError, ValueError) as error:
            errors.append(str(error))
    if not fitting:
        raise TypeError("; ".join(errors))
    return min(fitting, key=lambda each: len(unknown_members(each[0], value, "") or ()))[1]


def _read_key(hint: Any, key: str, path: str) -> Any:
    try:
        return read_typed(hint, key, f"a key of {path}")
    except TypeError:
        with contextlib.suppress(ValueError):
            return read_typed(hint, json.loads(key), f"a key of {path}")
        raise


def _read_record(kind: Any, value: dict[str, Any], path: str) -> Any:
    hints = member_hints(kind)
    names = [each.name for each in dataclasses.fields(kind) if each.init] if dataclasses.is_dataclass(kind) else hints
    members = {name: read_typed(hints[name], value[name], f"{path}.{name}") for name in names if name in value}
    if extra := extra_items_hint(kind):
        members |= {name: read_typed(extra, value[name], f"{path}.{name}") for name in value if name not in hints}
    for name in getattr(kind, "__required_keys__", ()):
        # Python overlooks NotRequired in annotations that are texts.
        if name not in value and "NotRequired" not in str(kind.__annotations__[name]):
            raise TypeError(f"{path}.{name} is missing")
    try:
        return kind(**members)
    except (TypeError, ValueError) as error:
        raise TypeError(f"{path}: {error}") from error


def _read_single(hint: Any, value: Any, path: str) -> Any:
    """Raises ValueError for a value that does not fit a standard type."""
    bases = getattr(hint, "__mro__", ())
    if Enum in bases or hint is float and type(value) in (int, _ExactFloat):
        return hint(value)
    if hint is Decimal:
        return Decimal(str(value))
    if hint in (bytes, bytearray):
        if isinstance(value, dict) and value.keys() == {"base64"}:
            return hint(base64.b64decode(str(value["base64"]), validate=True))
        if isinstance(value, str):
            return hint(value.encode())
        raise ValueError()
    if isinstance(value, str):
        if hint in (datetime, date, time_of_day):
            return hint.fromisoformat(value)
        if hint is timedelta and (found := _ISO_DURATION.fullmatch(value)):
            units = zip(("days", "hours", "minutes", "seconds"), map(float, found.groups("0")[1:]))
            return timedelta(**dict(units)) * (-1 if found[1] else 1)
        if hint is uuid.UUID or PurePath in bases:
            return hint(value)
    if hint in (str, int, float, bool, type(None), datetime, date, time_of_day, timedelta, uuid.UUID):
        raise ValueError()
    try:
        return importlib.import_module("pydantic").TypeAdapter(hint).validate_python(value, strict=False)
    except ImportError:
        raise TypeError(f"{path} has the type {hint}, which needs Pydantic") from None
    except (ValueError, RuntimeError) as error:
        raise TypeError(f"{path}: {error}") from error


def unknown_members(hint: Any, value: Any, path: str) -> list[UnknownMember] | None:
    """Returns the outermost members of a JSON value that a type would drop. None if the value has another shape."""
    kind, args = typing.get_origin(hint) or hint, typing.get_args(hint)
    if kind in (Any, object) or not isinstance(value, (dict, list)):
        return []
    if is_alias(kind):
        return unknown_members(alias_target(hint), value, path)
    if kind is typing.Annotated or hasattr(hint, "__supertype__"):
        return unknown_members(args[0] if args else hint.__supertype__, value, path)
    if kind is typing.Union:
        return _unknown_in_union(args, value, path)
    if getattr(kind, "__pydantic_root_model__", False):
        return unknown_members(kind.model_fields["root"].annotation, value, path)
    if isinstance(value, list):
        if isinstance(kind, type) and hasattr(kind, "_fields"):
            return _unknown_in_items(member_hints(kind).values(), value, path)
        is_list = kind in (*_LISTS, deque, Set, MutableSequence)
        return _unknown_in_items(item_hints(kind, args, len(value)), value, path) if is_list else None
    if is_model(kind):
        return unknown_in_record(model_hints(kind), value, path, kind.model_config.get("extra") == "allow" and Any)
    if is_record(kind):
        hints = {name: with_arguments_of(hint, each) for name, each in member_hints(kind).items()}
        return unknown_in_record(hints, value, path, extra_items_hint(kind))
    is_map = kind in (*_MAPS, MutableMapping) or isinstance(kind, type) and issubclass(kind, dict)
    return _unknown_in_items(args[1:] * len(value), value.values(), path) if is_map else None


def unknown_in_record(hints: Json, value: Json, path: str, extra: Any = None) -> list[UnknownMember]:
    """`extra` is the type of the members without a hint, if the record takes them."""
    unknown = []
    for name, member in value.items():
        inner = f"{path}.{name}" if path else name
        if name in hints:
            unknown += unknown_members(hints[name], member, inner) or []
        elif extra:
            unknown += unknown_members(extra, member, path) or []
        else:
            unknown.append(UnknownMember(inner, value, name))
    return unknown


def _unknown_in_items(hints: Iterable[Any], items: Iterable[Any], path: str) -> list[UnknownMember]:
    return [each for hint, item in zip(hints, items) for each in unknown_members(hint, item, path) or ()]


def _unknown_in_union(hints: tuple[Any, ...], value: Any, path: str) -> list[UnknownMember] | None:
    """Judges by the alternative that `_read_union` takes, or by the nearest if none fits."""
    shaped = [(found, hint) for hint in hints if (found := unknown_members(hint, value, path)) is not None]
    shaped.sort(key=lambda each: len(each[0]))
    if not shaped:
        return None
    for found, hint in shaped if len(shaped) > 1 and shaped[-1][0] else ():
        with contextlib.suppress(TypeError, ValueError):
            read_typed(hint, value, path)
            return found
    return shaped[0][0]
