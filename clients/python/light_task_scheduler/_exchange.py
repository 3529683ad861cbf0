"""Calls ExchangeTasks, or on servers before 0.23.0 the three calls that it combines."""

import os
import socket
import threading
import time

from ._client import Client
from ._errors import LtsError
from ._jobs import new_id
from ._older_servers import without_newer_fields
from ._values import Json

VERSION = "0.26.0"
# Time after which an older server is asked again, since it may have been updated.
_FALLBACK_SECONDS = 30.0
#: Longest time for which a goodbye may delay the stop.
GOODBYE_TIMEOUT = 1.0


class Exchange:
    def __init__(self, client: Client, node: Json) -> None:
        self._client, self._node = client, node
        self._origin = {"host": socket.gethostname()[:128], "pid": os.getpid(), "version": VERSION}
        self._origin["process_id"] = new_id()
        self._fallback_until = 0.0

    def call(self, request: Json, timeout: float) -> Json:
        """Makes one try. The reply has an answer for each item."""
        if time.monotonic() >= self._fallback_until:
            try:
                return self._combined(request, timeout)
            except LtsError as error:
                if error.reason not in ("UNSUPPORTED", "OLDER_TRACKER"):
                    raise
                self._fallback_until = time.monotonic() + _FALLBACK_SECONDS
        for kind, method in (("ends", "EndTask"), ("extends", "ExtendTask")):
            if kind in request:
                return {kind: self._each(method, request[kind], timeout)}
        return self._post("TakeTasks", without_newer_fields(request["poll"]), timeout)

    def leave_group(self, is_gone: bool) -> Json:
        return self._post("LeaveGroup", {"process_id": self._origin["process_id"], "gone": is_gone}, GOODBYE_TIMEOUT)

    def _combined(self, request: Json, timeout: float) -> Json:
        if poll := request.get("poll"):
            abilities = {"tags": [*poll["tags"], "lts.can:period"], "kept_endings": True}
            request = {**request, "poll": {**poll, **self._origin, **abilities}}
        try:
            reply = self._post("ExchangeTasks", request, timeout)
        except LtsError as error:
            if error.reason != "INVALID_ARGUMENT":
                raise
            reply = self._for_older_server(request, timeout, error)
        if any(len(reply.get(kind, ())) != len(request.get(kind, ())) for kind in ("ends", "extends")):
            raise LtsError("BAD_REPLY", "the reply does not answer each item")
        return reply

    def _for_older_server(self, request: Json, timeout: float, refusal: LtsError) -> Json:
        """Repeats a call without the field of 0.25.0, and then without those of 0.24.0."""
        if "journal_chunks" in request.get("poll", ()):
            request = {**request, "poll": without_newer_fields(request["poll"])}
            try:
                return self._post("ExchangeTasks", request, timeout)
            except LtsError as error:
                if error.reason != "INVALID_ARGUMENT":
                    raise
                refusal = error
        ends = [without_newer_fields(end) for end in request.get("ends", ())]
        if ends == request.get("ends", []):
            raise refusal
        return self._post("ExchangeTasks", {**request, "ends": ends}, timeout)

    def _each(self, method: str, items: list[Json], timeout: float) -> list[Json]:
        answers: list[Json] = [{"error": {"reason": "UNREACHABLE", "retryable": True}}] * len(items)

        def send(index: int) -> None:
            item = {key: value for key, value in without_newer_fields(items[index]).items() if key != "waiting"}
            try:
                answers[index] = self._post(method, item, timeout)
            except LtsError as error:
                is_final = error.reason in ("INVALID_ARGUMENT", "ATTEMPT_FOREIGN", "INSTANCE_NOT_FOUND")
                answers[index] = {"error": dict(reason=error.reason, message=error.message, retryable=not is_final)}

        threads = [threading.Thread(target=send, args=(index,), daemon=True) for index in range(len(items))]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        return answers

    def _post(self, method: str, request: Json, timeout: float) -> Json:
        return self._client.call(f"TaskService/{method}", {**self._node, **request}, retry_for=0, timeout=timeout)
