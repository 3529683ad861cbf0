"""A namespace is a prefix of groups, which only clients and workers know."""

import re
from typing import Any

from ._errors import LtsError
from ._values import Json

_GROUP_FIELD = re.compile(r"(node_g|[nN]odeG)roups?$")
_FIELDS_WITH_GROUPS = ("", "job", "jobs", "workflow", "steps", "failure_handlers")


def check_namespace(namespace: str) -> str:
    if namespace and not re.fullmatch(r"[A-Za-z0-9][A-Za-z0-9._-]{0,31}", namespace):
        raise ValueError(f"namespace {namespace!r} is not 1 to 32 of A-Z a-z 0-9 . _ -, with a letter or digit first")
    return namespace


def in_namespace(namespace: str, value: Any, field: str = "") -> Any:
    """Returns a request with the full names of its groups, also in steps at any depth."""
    if not namespace:
        return value
    if isinstance(value, (list, tuple)):
        return [in_namespace(namespace, each, field) for each in value]
    if isinstance(value, dict) and field in _FIELDS_WITH_GROUPS:
        return {name: in_namespace(namespace, each, name) for name, each in value.items()}
    if value and isinstance(value, str) and _GROUP_FIELD.search(field) and not value.startswith(f"{namespace}:"):
        return f"{namespace}:{value}"
    return value


def require_own_run(namespace: str, instance: Json) -> None:
    """Hides a run of another namespace that was named by its id."""
    if namespace and not instance["job"]["node_group"].startswith(f"{namespace}:"):
        raise LtsError("INSTANCE_NOT_FOUND", f"run {instance['instance_id']} is not in the namespace {namespace}", 404)
