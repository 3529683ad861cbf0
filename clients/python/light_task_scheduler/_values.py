"""Converts Python values to JSON, and refuses those that would lose their content."""

from __future__ import annotations

import dataclasses
import inspect
import json
import math
import uuid
from collections import deque
from collections.abc import AsyncIterator, Iterator, Mapping, Set, ValuesView
from concurrent.futures import Future
from datetime import date, time as time_of_day, timedelta
from decimal import Decimal
from enum import Enum
from fractions import Fraction
from ipaddress import IPv4Address, IPv6Address
from pathlib import PurePath
from typing import Any, Dict

Json = Dict[str, Any]
CUT_MARK = "… [truncated]"

# Types whose str() is their whole value.
_TEXT_TYPES = (date, time_of_day, timedelta, uuid.UUID, Decimal, Fraction, PurePath, IPv4Address, IPv6Address)
# Above the tracker's limit, so that it marks a text as cut.
_MAX_TEXT_BYTES = 70_000
_COMPACT = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))


def encode(value: object) -> bytes:
    """Returns compact JSON. A lone surrogate becomes its JSON escape."""
    return _COMPACT.encode(value).encode(errors="backslashreplace")


def sendable(text: str) -> str:
    """Returns valid Unicode that fits into a call."""
    return text[:_MAX_TEXT_BYTES].encode(errors="replace")[:_MAX_TEXT_BYTES].decode(errors="ignore")


def plain(value: Any, path: str, nan_is_null: bool = False) -> Any:
    """Returns a value with only the types of JSON. Raises TypeError or ValueError with the path of the member."""
    if isinstance(value, Enum):
        return plain(value.value, path, nan_is_null)
    if isinstance(value, float) and not math.isfinite(value):
        if nan_is_null and math.isnan(value):
            return None
        raise ValueError(f"{path} is {value}, which JSON does not have")
    if value is None or isinstance(value, (str, int, float)):
        return value
    if isinstance(value, _TEXT_TYPES):
        return str(value)
    if isinstance(value, Mapping):
        members = {_key(key, path): plain(each, f"{path}[{key!r}]", nan_is_null) for key, each in value.items()}
        if len(members) < len(value):
            raise ValueError(f"{path} has two keys that are the same in JSON")
        return members
    if isinstance(value, (list, tuple, Set, ValuesView, deque, range)):
        return [plain(each, f"{path}[{index}]", nan_is_null) for index, each in enumerate(value)]
    return plain(_unwrap(value, path), path, nan_is_null)


def _key(key: object, path: str) -> str:
    name = plain(key, f"a key of {path}")
    if isinstance(name, (list, dict)):
        raise TypeError(f"{path} has the key {key!r}, which is no text, number or date")
    return name if isinstance(name, str) else json.dumps(name)


def _unwrap(value: Any, path: str) -> object:
    kind = type(value).__name__
    if inspect.isawaitable(value) or isinstance(value, (Future, Iterator, AsyncIterator)):
        raise TypeError(f"{path} is of type {kind}, whose code has not run to its end")
    if dataclasses.is_dataclass(type(value)):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    if isinstance(value, (bytes, bytearray)):
        try:
            return value.decode()
        except UnicodeDecodeError:
            raise ValueError(f"{path} has bytes that are not UTF-8") from None
    # Arrays and numbers of NumPy, and models of Pydantic.
    for method in ("tolist", "model_dump"):
        if hasattr(type(value), method):
            return getattr(value, method)()
    raise TypeError(f"{path} is of type {kind}, which has no JSON form")
