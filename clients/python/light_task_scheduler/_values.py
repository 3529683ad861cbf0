"""Converts Python values to JSON, and refuses those that would lose their content."""

import asyncio
import dataclasses
import io
import json
import math
import re
import uuid
from collections import deque
from collections.abc import AsyncIterator, Callable, Coroutine, Iterator, Mapping, Set, ValuesView
from concurrent.futures import Future
from datetime import date, time as time_of_day, timedelta
from decimal import Decimal
from enum import Enum
from fractions import Fraction
from ipaddress import IPv4Address, IPv6Address
from pathlib import PurePath
from typing import Any

from ._texts import mended

Json = dict[str, Any]
#: Of a job, and of a durable step.
MAX_RESULT_BYTES = 1024 * 1024
_CUT_MARK = re.compile(r"(\((error )?of (?:\d+ bytes|unknown size)\))?… \[truncated]\Z")

# Types whose str() is their whole value.
_TEXT_TYPES = (date, time_of_day, timedelta, uuid.UUID, Decimal, Fraction, PurePath, IPv4Address, IPv6Address)
# Above the tracker's limit, so that it marks a text as cut.
_MAX_TEXT_BYTES = 70_000
_COMPACT = json.JSONEncoder(ensure_ascii=False, allow_nan=False, separators=(",", ":"))


class UnfinishedWork(TypeError):
    """A value, such as a coroutine or a generator, stands for code that has not run."""


def encode(value: object) -> bytes:
    """Returns compact JSON. A lone surrogate becomes its JSON escape."""
    return _COMPACT.encode(value).encode(errors="backslashreplace")


def sendable(text: str) -> str:
    """Returns valid Unicode that fits into a call."""
    return mended(text[:_MAX_TEXT_BYTES]).encode()[:_MAX_TEXT_BYTES].decode(errors="ignore")


def plain(value: Any, path: str) -> Any:
    """Returns a value with only the types of JSON. Raises TypeError or ValueError with the path of the member."""
    return convert(value, path, plain, plain_key)


def convert(value: Any, path: str, member: Callable[[Any, str], Any], name: Callable[[Any, str], str]) -> Any:
    """Converts one level of a value. `member` converts what it contains, and `name` its keys."""
    if isinstance(value, Enum):
        return member(value.value, path)
    if isinstance(value, float) and not math.isfinite(value):
        raise ValueError(f"{path} is {value}, which JSON does not have")
    if value is None or isinstance(value, (str, int, float)):
        return value
    if isinstance(value, _TEXT_TYPES):
        return str(value)
    if isinstance(value, Mapping):
        members = {name(key, path): member(each, f"{path}[{key!r}]") for key, each in value.items()}
        if len(members) < len(value):
            raise ValueError(f"{path} has two keys that are the same in JSON")
        return members
    if isinstance(value, (list, tuple, Set, ValuesView, deque, range)):
        return [member(each, f"{path}[{index}]") for index, each in enumerate(value)]
    return member(_unwrap(value, path), path)


def plain_key(key: object, path: str) -> str:
    name = plain(key, f"a key of {path}")
    if isinstance(name, (list, dict)):
        raise TypeError(f"{path} has the key {key!r}, which is no text, number or date")
    return name if isinstance(name, str) else json.dumps(name)


def _is_unfinished(value: object) -> bool:
    if isinstance(value, (Future, asyncio.Future)):
        return not value.done() or value.cancelled() or value.exception() is not None
    # Files, HTTP responses and database cursors iterate over the output of work that is done.
    if isinstance(value, io.IOBase) or hasattr(type(value), "fetchall"):
        return False
    # Other awaitables may be finished values, such as the models of an async ORM.
    return isinstance(value, (Coroutine, Iterator, AsyncIterator))


def _unwrap(value: Any, path: str) -> object:
    kind = type(value).__name__
    if _is_unfinished(value):
        raise UnfinishedWork(f"{path} is of type {kind}, whose code has not run to its end")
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


def truncated_kind(text: str) -> str:
    """Returns "result" or "error" for an input that the scheduler has truncated, and otherwise ""."""
    mark = _CUT_MARK.search(text[-64:])
    # A short text without a size in its mark was shortened by its author.
    if not mark or (not mark[1] and len(text.encode()) < 64 * 1024 - 3):
        return ""
    return "error" if mark[2] else "result"
