"""Saves the checkpoint of one attempt, with the replay mark behind it."""

import threading

from ._client import Client
from ._errors import LtsError
from ._http import CALL_TIMEOUT
from ._link import Link
from ._older_servers import without_newer_fields
from ._values import Json

# The Node.js library writes the same, and trackers read it.
_REPLAY_MARK = "\nlts.replay "


class CheckpointWriter:
    """Each call has the newest value and mark, and a higher number than all before it."""

    def __init__(self, client: Client, link: Link, group: str, task: Json) -> None:
        self._client, self._link = client, link
        self._attempt = dict(node_group=group, instance_id=task["instance_id"], fencing_token=task["fencing_token"])
        text, _, phase = task.get("run_state", {}).get("checkpoint", "").partition(_REPLAY_MARK)
        #: The runner's value as JSON. Empty means none.
        self.text: str = text
        #: Wait number of the parts that confirm a replay, or 0 for no mark.
        self.phase = self._stored_phase = int(phase or 0)
        self._lock = threading.Lock()
        self._sequence = 0

    def mark_replay(self, phase: int) -> None:
        if not phase == self.phase == self._stored_phase:
            self.phase = phase
            self.store()
            self._stored_phase = phase

    def store(self) -> None:
        with self._lock:
            self._sequence += 1
            value = f"{self.text}{_REPLAY_MARK}{self.phase}" if self.phase else self.text
            request = {**self._attempt, "sequence": self._sequence, "value": value}
        if self._link.last_part:
            request["last_part"] = self._link.last_part
        # An outage must not fail an attempt that still has its lease.
        while True:
            try:
                self._client.call("JobService/SaveCheckpoint", request, retry_for=CALL_TIMEOUT)
                return
            except LtsError as error:
                if error.reason == "INVALID_ARGUMENT" and "last_part" in request:
                    request = without_newer_fields(request)
                    continue
                if not error.is_transient or error.status == 413 or self._link.emit is None:
                    raise
            self._link.sleep(0.1)
