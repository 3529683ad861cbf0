"""The models of Pydantic, which the library does not import."""

import dataclasses
import typing
from collections import deque
from collections.abc import Iterable, Iterator, Mapping
from typing import Any


def is_model(kind: Any) -> bool:
    return isinstance(kind, type) and hasattr(kind, "model_fields")


def model_hints(kind: Any) -> dict[str, Any]:
    """Returns the type of each member that a model reads, by its name in JSON."""
    config, hints = kind.model_config, {}
    for name, field in kind.model_fields.items():
        alias = field.validation_alias
        if alias is None or config.get("populate_by_name") or config.get("validate_by_name"):
            hints[name] = field.annotation
        for choice in getattr(alias, "choices", [alias] if alias else []):
            first, *rest = getattr(choice, "path", [choice])
            hints[first] = Any if rest else field.annotation
    return hints


def unset_fields(value: Any, with_defaults: bool) -> dict[Any, Any]:
    """Returns the `exclude` of `model_dump` for the unset fields that are None, or else that have their default."""
    kind, excluded = type(value), {}
    if getattr(kind, "__pydantic_root_model__", False):
        return unset_fields(value.root, with_defaults)
    if is_model(kind):
        for name, member in _members_of(value):
            field = kind.model_fields[name]
            if name not in value.model_fields_set and (_is_default(field, member) if with_defaults else member is None):
                excluded[name] = True
    inner = ((name, unset_fields(member, with_defaults)) for name, member in _members_of(value))
    return {name: fields for name, fields in inner if fields} | excluded


def models_in(value: Any, path: str = "") -> Iterator[tuple[str, Any]]:
    """Yields each model in a value, with its path."""
    if is_model(type(value)):
        yield path, value
    for name, member in _members_of(value):
        yield from models_in(member, f"{path}.{name}")


def _members_of(value: Any) -> Iterable[tuple[Any, Any]]:
    kind = type(value)
    if is_model(kind):
        return [(name, getattr(value, name, None)) for name in kind.model_fields]
    if dataclasses.is_dataclass(kind):
        return [(field.name, getattr(value, field.name, None)) for field in dataclasses.fields(kind)]
    if isinstance(value, (list, tuple, deque)):
        return enumerate(value)
    return value.items() if isinstance(value, Mapping) else ()


def _is_default(field: Any, value: Any) -> bool:
    """A generated default must be the same in each attempt, and a lone Literal chooses the class of a union."""
    if typing.get_origin(field.annotation) is typing.Literal and len(typing.get_args(field.annotation)) == 1:
        return False
    if field.default_factory is None:
        return (value == field.default) is True
    if field.default_factory is not type(value):
        return False
    if is_model(type(value)):
        return all(unset_fields(value, True).get(name) is True for name in type(value).model_fields)
    return isinstance(value, (list, tuple, set, frozenset, deque, Mapping)) and not value
