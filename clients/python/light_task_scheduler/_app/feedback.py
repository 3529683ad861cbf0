"""Receives results from the feedback queue. The JSON API has no streams, so it polls."""

import asyncio
import signal
import threading
import time
from collections.abc import Callable

from .._awaiting import resolve
from .._client import Client
from .._errors import LtsError, ends_polling
from .._link import Link
from .._logs import logger
from .._signals import on_signals
from .._values import Json
from .status import JobResult, job_result

_RESULT_LEASE_MS = 30_000
_RESULT_PAUSE = 0.5


class Receiver:
    def __init__(
        self,
        client: Client,
        group: str,
        handler: Callable[[JobResult], object],
        stop: threading.Event,
        loop: asyncio.AbstractEventLoop | None,
    ) -> None:
        if not group:
            raise ValueError("name the group whose results you receive")
        self._client, self._group, self._handler, self._stop, self._loop = client, group, handler, stop, loop

    def run(self) -> None:
        handled = ""
        with on_signals(self._stop.set, signal.SIGTERM, signal.SIGINT):
            while not self._stop.is_set():
                result = self._poll(handled, _RESULT_LEASE_MS).get("result")
                handled = result["feedback_id"] if result and self._handle(result) else ""
                if not result:
                    # Event.wait holds a lock that the signal handler needs.
                    time.sleep(_RESULT_PAUSE)
            if handled:
                self._poll(handled, 0)

    def _handle(self, result: Json) -> bool:
        try:
            resolve(self._handler(job_result(result)), Link(self._loop))
        except Exception:
            logger.exception("the handler has failed for the result of run %s", result["instance_id"])
            return False
        return True

    def _poll(self, handled: str, lease: int) -> Json:
        """Acknowledges a result and takes the next. Waits out an outage, unless the receiver stops."""
        request = {"submit_node_group": self._group, "feedback_id": handled, "lease": lease}
        while True:
            try:
                return self._client.call("FeedbackService/TakeFeedback", request, retry_for=10)
            except LtsError as error:
                if self._stop.is_set():
                    return {}
                if ends_polling(error):
                    logger.error("the receiver of group %s has ended: %s", self._group, error)
                    raise
                logger.warning("a call has failed and will be repeated: %s", error)
