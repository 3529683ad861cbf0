"""Maps the arguments of a function to a payload, and its return value to a result."""

import annotationlib
import contextlib
import inspect
import types
import typing
import warnings
from collections.abc import Callable
from functools import cached_property
from typing import Any

from .._values import Json, encode, truncated_kind
from .changes import LostSecret, changes_between
from .codec import parse_exactly, read_typed, write_typed

# The content type of an item of for_each that is a string.
_STRING_ITEM = "text/plain; item=string"


def _step_readings(job: Json, payload: bytes) -> list[object]:
    """Returns the values that the payload of a step may mean, the likelier first. Strings come without quotes."""
    text = payload.decode()
    is_string = job.get("content_type") == _STRING_ITEM
    is_input = text in job.get("inputs", {}).values()
    is_step = "root_run" in job or job.get("parent", {}).get("step")
    if truncated_kind(text) == "result" or not (is_step or is_string or is_input):
        return []
    # A step that returns None has the empty result.
    if text == "" and is_input and not is_string:
        return [text, None]
    try:
        value = parse_exactly(text)
    except ValueError:
        return [text] if is_string or is_input else []
    if is_string or is_input:
        return [text, value] if is_string else [value, text]
    # An object that a submitter has written names the arguments, and may be for another version of the function.
    return [] if isinstance(value, dict) and job.get("content_type") == "application/json" else [value]


class UntypedResult:
    """Reads the result of a job whose function is unknown: as JSON, or else as text."""

    def read_result(self, text: str) -> Any:
        try:
            return parse_exactly(text or "null")
        except ValueError:
            return text


def _signature_of(function: Callable[..., object]) -> inspect.Signature:
    """Annotations are evaluated here, and may name classes that do not exist yet."""
    return inspect.signature(function, annotation_format=annotationlib.Format.FORWARDREF)


class JobSignature:
    """The payload is a JSON object with a member for each argument. Unknown members are ignored."""

    def __init__(self, function: Callable[..., object]) -> None:
        self._function = function
        self._signature = _signature_of(function)
        self._globals = getattr(inspect.unwrap(function), "__globals__", {})
        for each in self._signature.parameters.values():
            if each.kind not in (each.POSITIONAL_OR_KEYWORD, each.KEYWORD_ONLY):
                raise TypeError(f"the parameter {each} of a job cannot be passed by its name")

    def write_arguments(self, args: tuple[object, ...], kwargs: Json) -> bytes:
        """Returns the payload, once it has been read as the worker will read it."""
        given = self._signature.bind(*args, **kwargs).arguments
        payload = encode({name: write_typed(value, name) for name, value in given.items()})
        read = self.read_arguments(payload)
        changes = [each for name in given for each in changes_between(given[name], read[name], name)]
        if lost := next((each for each in changes if isinstance(each, LostSecret)), ""):
            raise TypeError(f"the job would get {lost}; let it look the secret up")
        if changes:
            warnings.warn(f"the job gets {changes[0]}", stacklevel=4)
        return payload

    def read_arguments(self, payload: bytes) -> Json:
        given = read_typed(dict, parse_exactly(payload or b"{}"), "the payload") if self._hints else {}
        arguments = {name: read_typed(hint, given[name], name) for name, hint in self._hints.items() if name in given}
        self._signature.bind(**arguments)
        return arguments

    def read_job(self, job: Json, payload: bytes) -> Json:
        """Like `read_arguments`. If that fails for a step, its whole payload is the only required argument."""
        try:
            return self.read_arguments(payload)
        except (TypeError, ValueError) as error:
            required = [name for name, each in self._signature.parameters.items() if each.default is each.empty]
            problems = [str(error)]
            for value in _step_readings(job, payload) if len(required) == 1 else ():
                try:
                    return {required[0]: read_typed(self._hints[required[0]], value, required[0])}
                except (TypeError, ValueError) as further:
                    problems.append(str(further))
            raise TypeError("; ".join(problems[:2])) from error

    @property
    def only_optional_parameter(self) -> str:
        """The name of the function's only parameter if that has a default, and otherwise the empty text."""
        parameters = list(self._signature.parameters.values())
        is_optional = len(parameters) == 1 and parameters[0].default is not inspect.Parameter.empty
        return parameters[0].name if is_optional else ""

    def write_result(self, result: object, warn: Callable[[str], None]) -> object:
        """Returns JSON, or the text of a function with `-> str`. The worker handles values without a JSON form."""
        if result is None or self._result_hint is str:
            return result
        try:
            text = encode(write_typed(result, "result")).decode()
        except Exception:
            return result
        # A result that does not fit its annotation raises in its reader, and must not fail finished work here.
        with contextlib.suppress(Exception):
            if self._result_hint is not Any:
                if change := next(changes_between(result, self.read_result(text), "result"), ""):
                    warn(f"the submitter gets {change}")
        return text

    def read_result(self, text: str) -> Any:
        hint = self._result_hint
        return text if hint is str else read_typed(hint, parse_exactly(text or "null"), "result")

    # Annotations are resolved at their first use, because they may name classes that are defined later.
    @cached_property
    def _hints(self) -> Json:
        hints: Json = {}
        for name, each in _signature_of(self._function).parameters.items():
            hint = self._resolved(each.annotation)
            hints[name] = typing.Optional[hint] if each.default is None else hint
        return hints

    @cached_property
    def _result_hint(self) -> Any:
        try:
            return self._resolved(_signature_of(self._function).return_annotation)
        except Exception:
            # A type that is imported only for type checkers must not fail finished work.
            return Any

    def _resolved(self, annotation: object) -> Any:
        if annotation is inspect.Signature.empty:
            return Any
        holder: Any = types.SimpleNamespace(__annotations__={"hint": annotation})
        return typing.get_type_hints(holder, self._globals, include_extras=True)["hint"]
