"""Takes annotations apart."""

import dataclasses
import functools
import typing
from typing import Any


def is_alias(kind: Any) -> bool:
    return type(kind).__name__ == "TypeAliasType"


def is_record(kind: Any) -> bool:
    """Whether it is a dataclass or a TypedDict."""
    return dataclasses.is_dataclass(kind) or hasattr(kind, "__required_keys__")


def alias_target(hint: Any) -> Any:
    """Returns the type behind a `type` statement, which may have parameters."""
    return with_arguments_of(hint, (typing.get_origin(hint) or hint).__value__)


def with_arguments_of(generic: Any, hint: Any) -> Any:
    """Replaces the type variables in a part of a generic type."""
    given = dict(zip(getattr(typing.get_origin(generic), "__parameters__", ()), typing.get_args(generic)))
    if isinstance(hint, typing.TypeVar):
        return given.get(hint, Any)
    if typing.get_origin(hint) and (parameters := getattr(hint, "__parameters__", ())):
        return hint[tuple(given.get(each, Any) for each in parameters)]
    return hint


def item_hints(kind: Any, args: tuple[Any, ...], count: int) -> tuple[Any, ...]:
    """Returns the type of each item of a collection. A tuple of a fixed length may have another count."""
    return args if kind is tuple and args and args[-1] is not ... else (args or (Any,))[:1] * count


@functools.lru_cache(1_000)
def member_hints(kind: Any) -> dict[str, Any]:
    return typing.get_type_hints(kind)


def extra_items_hint(kind: Any) -> Any:
    """Returns the type of the further items of a TypedDict, or None if it has none."""
    hint: Any = getattr(kind, "__extra_items__", None)
    if hint is None or "NoExtraItems" in repr(hint):
        return next(filter(None, map(extra_items_hint, getattr(kind, "__orig_bases__", ()))), None)
    return typing.get_args(hint)[0] if typing.get_origin(hint) is typing.ReadOnly else hint
