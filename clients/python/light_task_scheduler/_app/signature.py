"""Maps the arguments of a function to a payload, and its return value to a result."""

import annotationlib
import inspect
import types
import typing
from collections.abc import Awaitable, Callable, Sequence
from concurrent.futures import Future
from functools import cached_property
from typing import Any, cast

from .._errors import DoNotRetry
from .._values import Json, encode, truncated_kind
from .changes import Misfit, check_result, require_unchanged
from .codec import UnknownMember, parse_exactly, read_typed, unknown_in_record, write_typed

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
    """Reads a job whose function is unknown: its arguments as JSON, and its result as JSON or else as text."""

    def read_result(self, text: str) -> Any:
        try:
            return parse_exactly(text or "null")
        except ValueError:
            return text

    def read_listed(self, job: Json, payload: bytes) -> Json:
        try:
            return cast(Json, read_typed(dict, parse_exactly(payload or b"{}"), "the payload"))
        except ValueError as error:
            raise TypeError(f"the payload is no JSON: {error}") from error


def _signature_of(function: Callable[..., object]) -> inspect.Signature:
    """Annotations are evaluated here, and may name classes that do not exist yet."""
    return inspect.signature(function, annotation_format=annotationlib.Format.FORWARDREF)


def parameter_names(function: Callable[..., object]) -> list[str]:
    return list(_signature_of(function).parameters)


class JobSignature:
    """The payload is a JSON object with a member for each argument."""

    def __init__(self, function: Callable[..., object]) -> None:
        self._function = function
        self._signature = _signature_of(function)
        self.names = list(self._signature.parameters)
        self._globals = getattr(inspect.unwrap(function), "__globals__", {})
        for each in self._signature.parameters.values():
            if each.kind not in (each.POSITIONAL_OR_KEYWORD, each.KEYWORD_ONLY):
                raise TypeError(f"the parameter {each} of a job cannot be passed by its name")

    def write_arguments(self, args: tuple[object, ...], kwargs: Json) -> Json:
        """Returns the fields of a job for the payload, once that has been read as the worker will read it."""
        given = self._signature.bind(*args, **kwargs).arguments
        members = {name: write_typed(value, name, "given") for name, value in given.items()}
        fields = {"payload": self._checked_payload(members, given), "content_type": "application/json"}
        if unknown := self._unknown_in(members):
            for each in unknown:
                del each.owner[each.name]
            try:
                fields["payload"] = self._checked_payload(members, given)
            except (TypeError, ValueError):
                # A validator reads members that the annotations lack, so no worker can tell which it would drop.
                return fields
        return {**fields, "whole_payload": True}

    def unknown_paths(self, payload: bytes, removed: Sequence[str]) -> list[str]:
        """Returns the members that the function would not get, except those in or below `removed`."""
        prefixes = tuple(f"{each}." for each in removed)
        paths = dict.fromkeys(each.path for each in self._unknown_in(parse_exactly(payload or b"{}")))
        return [path for path in paths if not f"{path}.".startswith(prefixes)]

    def _unknown_in(self, members: object) -> list[UnknownMember]:
        return unknown_in_record(self._hints, members, "") if isinstance(members, dict) else []

    def _checked_payload(self, members: Json, given: Json) -> bytes:
        payload = encode(members)
        for name, read in self.read_arguments(payload).items():
            require_unchanged(given[name], read, name)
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

    def read_listed(self, job: Json, payload: bytes) -> Json:
        return self.with_defaults(self.read_job(job, payload))

    def with_defaults(self, arguments: Json) -> Json:
        bound = self._signature.bind(**arguments)
        bound.apply_defaults()
        return bound.arguments

    @property
    def only_optional_parameter(self) -> str:
        """The name of the function's only parameter if that has a default, and otherwise the empty text."""
        parameters = list(self._signature.parameters.values())
        is_optional = len(parameters) == 1 and parameters[0].default is not inspect.Parameter.empty
        return parameters[0].name if is_optional else ""

    def write_result(self, result: object) -> object:
        """Returns JSON, or the text of a function with `-> str`. The worker handles undeclared values without JSON."""
        hint = self._result_hint
        if result is None and hint in (Any, str):
            return None
        try:
            # Conditions of workflows and other languages read a result too, so it has the defaults of its models.
            written = write_typed(result, "result", "plain" if hint in (Any, str) else "typed")
            if hint is str:
                if not isinstance(written, str):
                    raise Misfit(f"result is of type {type(result).__name__}, which is no str")
                return written
            text = encode(written)
            if hint is not Any:
                check_result(result, text, hint, "result")
            return None if result is None else text.decode()
        except Exception as error:
            if hint is Any:
                return result
            problem = "does not fit its type" if isinstance(error, Misfit) else "cannot be stored"
            raise DoNotRetry(f"the job has done its work, but its result {problem}: {error}") from error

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
        """The type of the awaited result, or Any if the function declares none."""
        try:
            hint = self._resolved(_signature_of(self._function).return_annotation)
        except Exception:
            # A type that is imported only for type checkers must not fail finished work.
            return Any
        kind = typing.get_origin(hint) or hint
        if isinstance(kind, type) and issubclass(kind, (Awaitable, Future)):
            hint = (typing.get_args(hint) or (Any,))[-1]
        return Any if hint in (None, type(None), object) else hint

    def _resolved(self, annotation: object) -> Any:
        if annotation is inspect.Signature.empty:
            return Any
        holder: Any = types.SimpleNamespace(__annotations__={"hint": annotation})
        return typing.get_type_hints(holder, self._globals, include_extras=True)["hint"]


class RawSignature(JobSignature):
    """The payload is the function's only argument, byte for byte."""

    def __init__(self, function: Callable[..., object]) -> None:
        super().__init__(function)
        if len(self.names) != 1:
            raise TypeError("a job with raw_payload=True has one parameter, which gets the bytes")

    def write_arguments(self, args: tuple[object, ...], kwargs: Json) -> Json:
        bound = self._signature.bind(*args, **kwargs)
        bound.apply_defaults()
        payload = bound.arguments[self.names[0]]
        if not isinstance(payload, bytes):
            raise TypeError(f"{self.names[0]} is of type {type(payload).__name__}; a raw payload must be bytes")
        return {"payload": payload}

    def unknown_paths(self, payload: bytes, removed: Sequence[str]) -> list[str]:
        return []

    def read_arguments(self, payload: bytes) -> Json:
        return {self.names[0]: payload}

    @property
    def only_optional_parameter(self) -> str:
        return ""
