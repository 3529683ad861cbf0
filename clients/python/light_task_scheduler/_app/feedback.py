"""Receives results from the feedback queue. The JSON API has no streams, so it lists them, which reserves none."""

from __future__ import annotations

import asyncio
import signal
import threading
import time
from collections.abc import Iterator
from typing import Callable

from .._awaiting import resolve
from .._client import Client
from .._errors import LtsError
from .._link import Link
from .._logs import logger
from .._signals import on_signals
from .._values import Json

# The tracker shortens the messages of a larger page.
_RESULTS_PER_PAGE = 30
_LIST_PAUSE = 0.5
_MAX_HANDLER_PAUSE = 300.0


class Receiver:
    def __init__(
        self,
        client: Client,
        group: str,
        handler: Callable[[Json], object],
        stop: threading.Event,
        loop: asyncio.AbstractEventLoop | None,
    ) -> None:
        if not group:
            raise ValueError("name the group whose results you receive")
        self._client, self._group, self._handler, self._stop, self._loop = client, group, handler, stop, loop
        # The pause and the next try of each result whose handler has failed.
        self._failed: dict[str, tuple[float, float]] = {}

    def run(self) -> None:
        with on_signals(self._stop.set, signal.SIGTERM, signal.SIGINT):
            while not self._stop.is_set():
                if not sum(map(self._handle, self._waiting())):
                    # Event.wait holds a lock that the signal handler needs.
                    time.sleep(_LIST_PAUSE)

    def _waiting(self) -> Iterator[Json]:
        request: Json = {"page_size": _RESULTS_PER_PAGE, "page_token": ""}
        while request["page_token"] is not None and not self._stop.is_set():
            page = self._call("AdminService/ListFeedback", request)
            yield from (each["result"] for each in page.get("entries", ()) if not each.get("dead"))
            request["page_token"] = page.get("next_page_token")

    def _handle(self, result: Json) -> bool:
        name = result["feedback_id"]
        pause, next_try = self._failed.get(name, (1.0, 0.0))
        if self._stop.is_set() or time.monotonic() < next_try:
            return False
        try:
            resolve(self._handler({"message": "", **result}), Link(self._loop))
        except Exception:
            logger.exception("the handler has failed for the result of run %s; next try in %g s", name, pause)
            self._failed[name] = min(2 * pause, _MAX_HANDLER_PAUSE), time.monotonic() + pause
            return False
        self._failed.pop(name, None)
        self._call("FeedbackService/AckFeedback", {"feedback_id": name})
        return True

    def _call(self, method: str, request: Json) -> Json:
        """Waits out an outage. Returns an empty reply at a stop, and for a run that is gone."""
        while True:
            try:
                return self._client.call(method, {"submit_node_group": self._group, **request}, retry_for=10)
            except LtsError as error:
                if self._stop.is_set() or error.reason.endswith("NOT_FOUND"):
                    return {}
                if not error.is_transient:
                    logger.error("the receiver of group %s has ended: %s", self._group, error)
                    raise
                logger.warning("a call has failed and will be repeated: %s", error)
