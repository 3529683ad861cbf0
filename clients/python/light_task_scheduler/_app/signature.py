"""Maps the arguments of a function to a payload, and its return value to a result."""

from __future__ import annotations

import contextlib
import inspect
import types
import typing
import warnings
from functools import cached_property
from typing import Any, Callable

from .._values import Json, encode
from .codec import changed_models, parse_exactly, read_typed, write_typed


class JobSignature:
    """The payload is a JSON object with a member for each argument. Unknown members are ignored."""

    def __init__(self, function: Callable[..., object]) -> None:
        self._signature = inspect.signature(function)
        self._globals = getattr(inspect.unwrap(function), "__globals__", {})
        for each in self._signature.parameters.values():
            if each.kind not in (each.POSITIONAL_OR_KEYWORD, each.KEYWORD_ONLY):
                raise TypeError(f"the parameter {each} of a job cannot be passed by its name")

    def write_arguments(self, args: tuple[object, ...], kwargs: Json) -> bytes:
        """Returns the payload, once it has been read as the worker will read it."""
        given = self._signature.bind(*args, **kwargs).arguments
        payload = encode({name: write_typed(value, name) for name, value in given.items()})
        read = self.read_arguments(payload)
        if b'"**********"' in payload:
            warnings.warn("a secret of Pydantic reaches the job as asterisks; let the job look it up", stacklevel=4)
        elif change := next((each for name in given for each in changed_models(given[name], read[name], name)), ""):
            warnings.warn(f"the job gets {change}, because its model reads its own JSON differently", stacklevel=4)
        return payload

    def read_arguments(self, payload: bytes) -> Json:
        given = read_typed(dict, parse_exactly(payload or b"{}"), "the payload") if self._hints else {}
        arguments = {name: read_typed(hint, given[name], name) for name, hint in self._hints.items() if name in given}
        self._signature.bind(**arguments)
        return arguments

    def write_result(self, result: object) -> object:
        """Returns JSON, or the text of a function with `-> str`. The worker handles values without a JSON form."""
        if result is not None and self._result_hint is not str:
            with contextlib.suppress(Exception):
                return encode(write_typed(result, "result")).decode()
        return result

    def read_result(self, text: str) -> Any:
        hint = self._result_hint
        return text if hint is str else read_typed(hint, parse_exactly(text or "null"), "result")

    # Annotations are resolved at their first use, because they may name classes that are defined later.
    @cached_property
    def _hints(self) -> Json:
        hints: Json = {}
        for name, each in self._signature.parameters.items():
            hint = self._resolved(each.annotation)
            hints[name] = typing.Optional[hint] if each.default is None else hint
        return hints

    @cached_property
    def _result_hint(self) -> Any:
        try:
            return self._resolved(self._signature.return_annotation)
        except Exception:
            # A type that is imported only for type checkers must not fail finished work.
            return Any

    def _resolved(self, annotation: object) -> Any:
        if annotation is inspect.Signature.empty:
            return Any
        holder: Any = types.SimpleNamespace(__annotations__={"hint": annotation})
        return typing.get_type_hints(holder, self._globals, include_extras=True)["hint"]
