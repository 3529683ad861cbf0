"""Calls ExchangeTasks for one node."""

import os
import socket

from ._client import Client
from ._errors import LtsError
from ._jobs import new_id
from ._values import Json
from ._version import VERSION

#: Longest time for which a goodbye may delay the stop.
GOODBYE_TIMEOUT = 1.0


class Exchange:
    def __init__(self, client: Client, node: Json) -> None:
        self._client, self._node = client, node
        self._origin = {"host": socket.gethostname()[:128], "pid": os.getpid(), "version": VERSION}
        self._origin["process_id"] = new_id()

    def call(self, request: Json, timeout: float) -> Json:
        """Makes one try. The reply has an answer for each item."""
        if poll := request.get("poll"):
            abilities = {"tags": [*poll["tags"], "lts.can:period"], "kept_endings": True}
            request = {**request, "poll": {**poll, **self._origin, **abilities}}
        reply = self._post("ExchangeTasks", request, timeout)
        if any(len(reply.get(kind, ())) != len(request.get(kind, ())) for kind in ("ends", "extends")):
            raise LtsError("BAD_REPLY", "the reply does not answer each item")
        return reply

    def is_lone_server_down(self, error: Exception) -> bool:
        """Whether the error of a call shows that the only JobTracker is down."""
        return self._client._consoles.is_lone_server_down(error)

    def leave_group(self, is_gone: bool) -> Json:
        return self._post("LeaveGroup", {"process_id": self._origin["process_id"], "gone": is_gone}, GOODBYE_TIMEOUT)

    def _post(self, method: str, request: Json, timeout: float) -> Json:
        return self._client.call(f"TaskService/{method}", {**self._node, **request}, retry_for=0, timeout=timeout)
