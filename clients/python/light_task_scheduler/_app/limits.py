"""The limits of a group, of its job types and of its keys."""

import warnings
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, TypedDict, Unpack

from .._threads import off_loop
from .._values import Json

if TYPE_CHECKING:
    from .app import App


class GroupLimits(TypedDict, total=False):
    """None removes a limit. The limits with `key_` apply to each key of the group."""

    max_running: int | None
    starts_per_second: float | None
    even_starts: bool
    backlog: int | None
    paused: bool
    key_max_running: int | None
    key_starts_per_second: float | None
    key_in_order: bool


class KeyLimits(TypedDict, total=False):
    """None removes a limit, so that the group's limit for each key applies."""

    max_running: int | None
    starts_per_second: float | None
    in_order: bool
    paused: bool


class TypeLimits(TypedDict, total=False):
    """None removes an edit, so that the limit of `App.job` applies."""

    max_running: int | None
    starts_per_second: float | None
    paused: bool


def _written_limits(limits: Mapping[str, Any], known: Mapping[str, Any]) -> Json:
    for name in limits:
        if name not in known:
            raise TypeError(f"{name} is no limit; use one of {', '.join(known)}")
    return {name: -1 if value is None else value for name, value in limits.items()}


class Limits:
    """Limits hold across all workers and restarts. A call keeps the limits that it does not name."""

    def __init__(self, app: App) -> None:
        self._app = app

    def set_group(self, **limits: Unpack[GroupLimits]) -> None:
        request = {"node_group": self._app.group, "limits": _written_limits(limits, GroupLimits.__annotations__)}
        self._app.client.call("AdminService/SetGroupLimits", request)

    async def aset_group(self, **limits: Unpack[GroupLimits]) -> None:
        await off_loop(lambda: self.set_group(**limits))

    def set_type(self, job_type: str, **limits: Unpack[TypeLimits]) -> None:
        """Edits or pauses a job type. The edit goes before the limits in the code, and outlasts deployments."""
        types = {job_type: _written_limits(limits, TypeLimits.__annotations__)}
        request = {"node_group": self._app.group, "limits": {"types": types}}
        if warning := self._app.client.call("AdminService/SetGroupLimits", request).get("warning"):
            warnings.warn(warning, stacklevel=2)

    async def aset_type(self, job_type: str, **limits: Unpack[TypeLimits]) -> None:
        await off_loop(lambda: self.set_type(job_type, **limits))

    def set_key(self, limit_key: str, **limits: Unpack[KeyLimits]) -> None:
        request = {"node_group": self._app.group, "limits": _written_limits(limits, KeyLimits.__annotations__)}
        self._app.client.call("AdminService/SetKeyLimits", {**request, "limit_key": limit_key})

    async def aset_key(self, limit_key: str, **limits: Unpack[KeyLimits]) -> None:
        await off_loop(lambda: self.set_key(limit_key, **limits))
