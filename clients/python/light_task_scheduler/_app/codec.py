"""Writes typed values as JSON, and reads them by their annotations. Pydantic takes all other types."""

import contextlib
import dataclasses
import importlib
import json
import re
import sys
import typing
import uuid
from collections.abc import Mapping, Sequence
from datetime import date, datetime, time as time_of_day, timedelta
from decimal import Decimal
from enum import Enum
from pathlib import PurePath
from typing import Any

from .._values import UnfinishedWork, convert, plain_key

_ISO_DURATION = re.compile(r"(-?)P(?=.)(?:(\d+)D)?(?:T(?:(-?\d+)H)?(?:(-?\d+)M)?(?:(-?[\d.]+)S)?)?")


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


def write_typed(value: Any, path: str) -> Any:
    """Returns a value with only the types of JSON. Times are ISO 8601, and decimals are texts."""
    if isinstance(value, (date, time_of_day)):
        return value.isoformat().replace("+00:00", "Z")
    if isinstance(value, timedelta):
        return f"{'-' * (value.days < 0)}PT{abs(value).total_seconds():f}".rstrip("0").rstrip(".") + "S"
    if hasattr(type(value), "model_dump"):
        options = dict(mode="json", by_alias=True, round_trip=True)
        value = _without_unset_nulls(value.model_dump(**options), value.model_dump(**options, exclude_unset=True))
    try:
        return convert(value, path, write_typed, lambda key, at: plain_key(write_typed(key, at), at))
    except TypeError as error:
        if isinstance(error, UnfinishedWork) or not hasattr(type(value), "__get_pydantic_core_schema__"):
            raise
        return sys.modules["pydantic"].TypeAdapter(type(value)).dump_python(value, mode="json")


def _without_unset_nulls(whole: Any, given: Any) -> Any:
    """Keeps unset fields of a model unset, for partial updates. Other defaults are written: they may be generated."""
    if isinstance(whole, list) and isinstance(given, list) and len(whole) == len(given):
        return [_without_unset_nulls(*pair) for pair in zip(whole, given)]
    if isinstance(whole, dict) and isinstance(given, dict):
        kept = [key for key in whole if key in given or whole[key] is not None]
        return {key: _without_unset_nulls(whole[key], given.get(key)) for key in kept}
    return whole


def read_typed(hint: Any, value: Any, path: str) -> Any:
    """Returns a JSON value as the annotated type. Raises TypeError with the path of a member that does not fit."""
    kind, args = typing.get_origin(hint) or hint, typing.get_args(hint)
    if kind in (Any, object) or kind is type(value) and not args:
        return value
    if type(kind).__name__ == "TypeAliasType":
        return _read_alias(hint, value, path)
    if hasattr(hint, "__supertype__"):
        return read_typed(hint.__supertype__, value, path)
    if kind is typing.Union:
        return _read_union(args, value, path)
    if value is None and kind in (list, Sequence, dict, Mapping):
        # Go writes an empty slice or map as null.
        return {} if kind in (dict, Mapping) else []
    if kind is typing.Literal:
        for each in args:
            if write_typed(each, path) == value:
                return each
    elif kind in (list, set, frozenset, tuple, Sequence):
        if isinstance(value, list):
            hints = args if kind is tuple and args and args[-1] is not ... else (args or (Any,))[:1] * len(value)
            if len(hints) == len(value):
                items = [read_typed(each, value[index], f"{path}[{index}]") for index, each in enumerate(hints)]
                return items if kind is Sequence else kind(items)
    elif kind in (dict, Mapping):
        if isinstance(value, dict):
            keys, values = args or (Any, Any)
            return {_read_key(keys, key, path): read_typed(values, value[key], f"{path}[{key!r}]") for key in value}
    elif (dataclasses.is_dataclass(kind) or hasattr(kind, "__required_keys__")) and not args:
        if isinstance(value, dict):
            return _read_record(kind, value, path)
    else:
        with contextlib.suppress(ValueError, ArithmeticError):
            return _read_single(hint, value, path)
    raise TypeError(f"{path} is {value!r:.80}, which is no {hint if args else getattr(hint, '__name__', hint)}")


def _read_alias(hint: Any, value: Any, path: str) -> Any:
    """Reads the type behind a `type` statement, which may have parameters."""
    alias = typing.get_origin(hint) or hint
    given = dict(zip(alias.__type_params__, typing.get_args(hint)))
    target = alias.__value__
    if isinstance(target, typing.TypeVar):
        target = given.get(target, Any)
    elif typing.get_origin(target) and (parameters := getattr(target, "__parameters__", ())):
        target = target[tuple(given.get(each, Any) for each in parameters)]
    try:
        return read_typed(target, value, path)
    except TypeError:
        # Pydantic, if it is installed, also converts values such as "7" for an alias of int.
        with contextlib.suppress(Exception):
            return _read_single(hint, value, path)
        raise


def _read_union(hints: tuple[Any, ...], value: Any, path: str) -> Any:
    """Takes the first alternative that loses nothing of the value, or else the first that fits."""
    fitting, errors = [], []
    for hint in sorted(hints, key=lambda each: each is not type(value)):
        try:
            fitting.append(read_typed(hint, value, path))
            if write_typed(fitting[-1], path) == value:
                return fitting[-1]
        except (TypeError, ValueError) as error:
            errors.append(str(error))
    if not fitting:
        raise TypeError("; ".join(errors))
    return fitting[0]


def _read_key(hint: Any, key: str, path: str) -> Any:
    try:
        return read_typed(hint, key, f"a key of {path}")
    except TypeError:
        with contextlib.suppress(ValueError):
            return read_typed(hint, json.loads(key), f"a key of {path}")
        raise


def _read_record(kind: Any, value: dict[str, Any], path: str) -> Any:
    hints = typing.get_type_hints(kind)
    names = [each.name for each in dataclasses.fields(kind) if each.init] if dataclasses.is_dataclass(kind) else hints
    members = {name: read_typed(hints[name], value[name], f"{path}.{name}") for name in names if name in value}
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
