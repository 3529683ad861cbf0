"""Sends the values that one attempt emits."""

import threading
from collections import deque
from itertools import islice

from ._client import Client
from ._errors import DoNotRetry, LtsError
from ._http import CALL_TIMEOUT
from ._link import Link
from ._values import Json

_MAX_VALUE_BYTES = 64 * 1024
_MAX_ATTEMPT_BYTES = 16 * 1024 * 1024
_MAX_UNSENT_WEIGHT = 1024 * 1024
# With its escapes, a call stays below the 1 MiB that proxies take by default.
_MAX_CALL_WEIGHT = 256 * 1024
# The weight of a value is its bytes plus this.
_OVERHEAD = 100


class FeedWriter:
    """One call is in flight, on a thread that exists while values are unsent. The next has what came meanwhile."""

    def __init__(self, client: Client, link: Link, group: str, task: Json) -> None:
        self._client, self._link, self._group = client, link, group
        self._attempt = {"instance_id": task["instance_id"], "fencing_token": task["fencing_token"]}
        self._changed = threading.Condition()
        # Values with their weights.
        self._unsent: deque[tuple[Json, int]] = deque()
        self._unsent_weight = self._used_bytes = self._stored_count = 0
        # The steps whose last try in this attempt has emitted.
        self._shown_steps: set[str] = set()
        # The reason why no further value is taken.
        self._error: Exception | None = None

    def add(self, json: bytes, step: str) -> bool:
        """Returns whether so much is unsent that the caller must flush."""
        if len(json) > _MAX_VALUE_BYTES:
            raise DoNotRetry(
                f"cannot emit a value of {len(json):,} bytes: the limit is 64 KiB of JSON; emit it in pieces"
            )
        size = len(json) + len(step.encode())
        with self._changed:
            if self._error:
                raise self._error
            if self._used_bytes + size > _MAX_ATTEMPT_BYTES:
                raise DoNotRetry(
                    "cannot emit more than 16 MiB in one attempt; store large output elsewhere, and emit its address"
                )
            self._queue({"json": json.decode(), "step": step, "begins": step not in self._shown_steps}, size)
            self._shown_steps.add(step)
            self._used_bytes += size
            return self._unsent_weight > _MAX_UNSENT_WEIGHT

    def start_over(self, step: str) -> None:
        """Withdraws the values of an earlier try of a step in this attempt. The JobTracker does so between attempts."""
        with self._changed:
            if step in self._shown_steps and not self._error:
                self._shown_steps.remove(step)
                self._queue({"step": step, "begins": True}, len(step))

    def flush(self) -> None:
        """Waits until all values so far are stored. Raises the error by which some are lost."""
        with self._changed:
            last = self._stored_count + len(self._unsent)
            while self._stored_count < last:
                if self._error:
                    raise self._error
                self._changed.wait()

    def close(self) -> None:
        """Flushes, and refuses further values."""
        try:
            self.flush()
        finally:
            self._fail(LtsError("ATTEMPT_OVER", "cannot emit: the attempt has ended; wait for the work that emits"))

    def _queue(self, value: Json, size: int) -> None:
        if not self._unsent:
            threading.Thread(target=self._send_all, name="lts-feed", daemon=True).start()
        self._unsent.append((value, size + _OVERHEAD))
        self._unsent_weight += size + _OVERHEAD

    def _fail(self, error: Exception) -> None:
        with self._changed:
            self._error = self._error or error
            self._changed.notify_all()

    def _send_all(self) -> None:
        while True:
            with self._changed:
                count = weight = 0
                for _, each in self._unsent:
                    count, weight = count + 1, weight + each
                    if weight >= _MAX_CALL_WEIGHT:
                        break
                values = [value for value, _ in islice(self._unsent, count)]
            try:
                self._send(values)
            except Exception as error:
                return self._fail(error)
            with self._changed:
                for _ in values:
                    self._unsent.popleft()
                self._stored_count += count
                self._unsent_weight -= weight
                self._changed.notify_all()
                if not self._unsent:
                    return

    def _send(self, values: list[Json]) -> None:
        """Waits out an outage for as long as the attempt may run."""
        batch = {**self._attempt, "first_number": self._stored_count + 1, "values": values}
        request = {"node_group": self._group, "batches": [batch]}
        while True:
            try:
                answers = self._client.call("JobService/Emit", request, retry_for=CALL_TIMEOUT).get("answers", [])
                break
            except LtsError as error:
                if not error.is_transient or error.status == 413 or self._link.stop_reason or self._error:
                    raise
        if answers and "reason" in answers[0]:
            raise LtsError(answers[0]["reason"], answers[0].get("message", ""), 400)
