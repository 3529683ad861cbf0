"""Saves the checkpoint of one attempt."""

import threading

from ._client import Client
from ._errors import DoNotRetry, LtsError
from ._http import CALL_TIMEOUT
from ._link import Link
from ._values import Json

# A line that wait_for_parts of 0.25.0 has left in a checkpoint, while the results of a wait were in doubt.
_REPLAY_MARK = "\nlts.replay "
_REPLAY_REFUSAL = (
    "the stored state of this run needs wait_for_parts, which is removed; retry this run with --only-failed "
    'on a worker of 0.25.0 with its former code, as "What you must do" of 0.26.0 in the changelog says'
)


class CheckpointWriter:
    """Each call has the newest value, and a higher number than all before it."""

    def __init__(self, client: Client, link: Link, group: str, task: Json) -> None:
        self._client, self._link = client, link
        self._attempt = dict(node_group=group, instance_id=task["instance_id"], fencing_token=task["fencing_token"])
        #: The runner's value as JSON. Empty means none.
        self.text: str = task.get("run_state", {}).get("checkpoint", "")
        self._lock = threading.Lock()
        self._sequence = 0

    def require_readable(self) -> None:
        if _REPLAY_MARK in self.text:
            raise DoNotRetry(_REPLAY_REFUSAL)

    def store(self) -> None:
        with self._lock:
            self._sequence += 1
            request = {**self._attempt, "sequence": self._sequence, "value": self.text}
        if self._link.last_part:
            request["last_part"] = self._link.last_part
        # An outage must not fail an attempt that still has its lease.
        while True:
            try:
                self._client.call("JobService/SaveCheckpoint", request, retry_for=CALL_TIMEOUT)
                return
            except LtsError as error:
                if not error.is_transient or error.status == 413 or self._link.emit is None:
                    raise
            self._link.sleep(0.1)
