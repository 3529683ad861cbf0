"""One attempt, as the worker's runners see it."""

import base64
import json
import math
import threading
import time
from collections.abc import Iterable, Iterator, Mapping
from datetime import datetime, timezone
from functools import partial
from typing import Any

from ._app.codec import write_typed
from ._awaiting import is_on_event_loop
from ._batches import run_batch
from ._checkpoint_writer import CheckpointWriter
from ._checkpoints import read_checkpoint, written_checkpoint
from ._client import Client
from ._data_range import Period, Shard
from ._durable.items import StepOptions
from ._durable.journal import Journal
from ._durable.steps import Steps
from ._durations import Duration, seconds_of
from ._ended_parts import EndedParts
from ._errors import DoNotRetry
from ._feed_writer import FeedWriter
from ._link import Link
from ._parts import Parts
from ._step_try import current_try
from ._transactions import Transactions
from ._values import Json, encode, sendable, truncated_kind


def _utc(milliseconds: int | str) -> datetime:
    return datetime.fromtimestamp(int(milliseconds) / 1000, timezone.utc)


class _Inputs(dict[str, str]):
    """Refuses to look up a truncated result, since work on a part of a list would succeed."""

    def __getitem__(self, step: str) -> str:
        text = super().__getitem__(step)
        if truncated_kind(text) == "result":
            raise DoNotRetry(f"the result of step {step} was truncated; store large data elsewhere")
        return text

    def __iter__(self) -> Iterator[str]:
        # Unless this is overridden, dict(), copy() and ** skip __getitem__.
        return super().__iter__()

    def pop(self, step: str, *default: Any) -> Any:
        self.get(step)
        return super().pop(step, *default)

    def popitem(self) -> tuple[str, str]:
        self.get(next(reversed(self), ""))
        return super().popitem()

    def setdefault(self, step: str, default: Any = None) -> Any:
        return self[step] if step in self else super().setdefault(step, default)

    def get(self, step: str, default: Any = None) -> Any:
        return self[step] if step in self else default

    def values(self) -> Any:
        return {step: self[step] for step in self}.values()

    def items(self) -> Any:
        return {step: self[step] for step in self}.items()


class Task:
    """One attempt of a job. The application sees it through JobContext."""

    def __init__(self, client: Client, node: Json, task: Json) -> None:
        #: The job with the fields of the contract. Those with their default value are left out.
        self.job: Json = task["job"]
        self.instance_id: str = task["instance_id"]
        self.task_id: str = self.job.get("task_id", "")
        self.type: str = self.job.get("type") or "default"
        self.attempt: int = task["attempt"]
        #: Grows with every attempt of the same task. Store it with your writes, and refuse smaller ones.
        self.fencing_token = int(task["fencing_token"])
        self.scheduled_time = _utc(task.get("scheduled_time", 0))
        self.payload = base64.b64decode(self.job.get("payload", ""))
        #: Results of the steps before this one, by name. Reading a truncated result raises; `job` has its text.
        self.inputs: dict[str, str] = _Inputs(self.job.get("inputs", {}))
        shard, state = self.job.get("shard", {}), task.get("run_state", {})
        self.shard = Shard(shard.get("index", 0), shard.get("count", 1), shard.get("parameter", ""))
        #: Values of the signals that the run had when this attempt began, by name.
        self.signals: dict[str, str] = state.get("signals", {})
        self._node_id: str = node.get("node_id", "")
        #: Retries that the run has used. Unlike `attempt`, it does not count sleeps, deployments and lost workers.
        self.retries_used: int = task.get("retry_times", 0)
        #: Retries that remain. At 0, an exception of this attempt fails the run.
        self.retries_left: int = max(self.job.get("max_retry_times", 0) - self.retries_used, 0)
        # The checkpoint that was read last, by its JSON.
        self._parsed: dict[str, Any] = {}
        self._lock = threading.Lock()
        self._save_count = 0
        # Number of the newest save that has gone to the writer.
        self._written_save = 0
        self._link = Link()
        self._transactions = Transactions(self._link, self.type)
        if limit := int(self.job.get("execution_timeout", 0)):
            self._link.limit_at = time.monotonic() + limit / 1000
        group = self.job.get("node_group") or node["node_group"]
        self._writer = CheckpointWriter(client, self._link, group, task)
        self._feed = FeedWriter(client, self._link, group, task)
        self._link.flush_feed = self._feed.flush
        self._link.start_feed_over = self._feed.start_over
        self._parts = Parts(client, self._link, task)
        self._client = client
        # Only a durable job has steps.
        self._steps: Steps | None = None
        # The context of OpenTelemetry that has the span of this attempt.
        self._trace_context: Any = None
        self._has_reported_error = False

    def open_steps(self, defaults: StepOptions) -> Journal:
        """Gives the attempt its durable steps, and returns their journal, which the caller opens and closes."""
        attempt = dict(instance_id=self.instance_id, attempt=self.attempt, fencing_token=str(self.fencing_token))
        attempt.update(node_group=self.job["node_group"], node_id=self._node_id)
        journal = Journal(self._client, self._link, attempt)
        self._steps = Steps(journal, self._link, defaults)
        return journal

    @property
    def period(self) -> Period | None:
        """The data period, or None if the job has none."""
        bounds = self.job.get("data_period")
        return Period(_utc(bounds.get("from", 0)), _utc(bounds["until"]), bounds["date"]) if bounds else None

    def json(self) -> Any:
        """Returns the payload as a JSON value, or None if it is empty."""
        return json.loads(self.payload.decode("utf-8-sig") or "null")

    @property
    def checkpoint(self) -> Any:
        """The last value that this attempt or an earlier one has saved, or None."""
        with self._lock:
            text = self._transactions.deferred_text() or self._writer.text or "null"
            if text not in self._parsed:
                self._parsed = {text: read_checkpoint(text)}
            return self._parsed[text]

    def save(self, value: object) -> None:
        """Saves a JSON value of at most 64 KiB for later attempts. Raises ATTEMPT_OVER if another one has the run.

        In a transaction of Django or SQLAlchemy, the value is stored after the commit, and dropped by a rollback.
        """
        number, text = self._begin_save(value)
        if not self._transactions.defer(number, text, partial(self._store, number, text)):
            self._store(number, text)

    def save_now(self, value: object) -> None:
        """Like `save`, but stores at once also inside a transaction. Use it for work that no rollback undoes."""
        self._store(*self._begin_save(value))

    def _begin_save(self, value: object) -> tuple[int, str]:
        """Returns the number of the save, and the value as JSON."""
        if self._steps:
            self._steps.journal.refuse("a durable job cannot save a checkpoint; return the value from a step")
        with self._lock:
            text = written_checkpoint(value)
            self._parsed = {}
            self._save_count += 1
            return self._save_count, text

    def _store(self, number: int, text: str) -> None:
        with self._lock:
            # A deferred save must not replace a later one.
            if number > self._written_save:
                self._written_save = number
                self._writer.text = text
                self._transactions.forget_deferred(number)
        self._writer.store()

    def emit(self, value: object) -> None:
        """Adds a value to the run's feed as JSON. All values are stored before the result of their step or run.

        It waits only while 1 MiB is unsent. Raises DoNotRetry for no JSON, above 64 KiB, or 16 MiB in an attempt.
        A durable job emits only inside steps.
        """
        if self._add_to_feed(value):
            self._feed.flush()

    def _add_to_feed(self, value: object) -> bool:
        """Returns whether the caller must flush."""
        try:
            text = encode(write_typed(value, "the emitted value"))
        except (TypeError, ValueError) as error:
            raise DoNotRetry(f"cannot emit: {error}") from error
        if not self._steps:
            return self._feed.add(text, "")
        name, step = self._steps.journal.enclosing_step, current_try.get()
        if not (name and step):
            self._steps.journal.refuse(
                "a durable job emits only inside a step, because other code runs again after each wait"
            )
        return self._feed.add(text, name)

    def log(self, text: object, level: str = "INFO") -> None:
        """Adds a line to the log of the run. `level` is DEBUG, INFO, WARN or ERROR."""
        if level not in ("DEBUG", "INFO", "WARN", "ERROR"):
            raise ValueError(f"level is {level!r}; use DEBUG, INFO, WARN or ERROR")
        self._link.log(str(text), level)

    def progress(self, fraction: float, text: str = "") -> None:
        """Reports progress from 0 to 1."""
        done = min(float(fraction), 1) if fraction > 0 else 0
        self._link.send("progress", {"progress": done, "text": sendable(text[:1024])})

    def rest_key(self, duration: Duration) -> None:
        attempt = dict(instance_id=self.instance_id, node_group=self.job["node_group"])
        delay = math.ceil(seconds_of(duration) * 1000)
        self._client.call("JobService/RestKey", {**attempt, "fencing_token": str(self.fencing_token), "delay": delay})

    def mark_done(self) -> None:
        """Says that the work is complete: a return is then a success, also after a stop.

        Inside a durable step, it applies only to that step.
        """
        (current_try.get() or self._link).is_marked_done = True

    def sleep(self, seconds: Duration) -> None:
        """Like time.sleep, but raises Stopped as soon as the attempt must stop."""
        self._link.sleep(seconds_of(seconds))

    def run_parts(self, name: str, parts: Iterable[Mapping[str, Any]], *, max_parallel: int = 0) -> EndedParts:
        """Runs parts, each from `Job.part` or with a `name` and the fields of a job, and waits for them without a slot.

        Reports every part that was ever given under this name. Failed ones fail the run, unless the code reads them.
        """
        if is_on_event_loop():
            raise DoNotRetry("the wait would block the event loop; use await current_job().arun_parts(...)")
        return run_batch(self._parts, name, parts, max_parallel, self._parts.failures)

    def add_parts(self, parts: Iterable[Mapping[str, Any]]) -> int:
        """Stores further parts of the run without waiting, as a part or shard must, and returns their number.

        Each has a `name` and the fields of a job. The run ends after them, and fails if one of them does.
        """
        return self._parts.add(parts)
