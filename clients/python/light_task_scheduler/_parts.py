"""The parts that one attempt adds and waits for."""

import itertools
import json
import time
from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from ._client import Client, is_refused, may_repeat
from ._ended_parts import Failures
from ._errors import DoNotRetry, LtsError, Stopped
from ._http import CALL_TIMEOUT, retry_pause
from ._jobs import batches, written_job
from ._link import Link, interruption
from ._namespace import in_namespace
from ._played import now_ms
from ._texts import name_refusal
from ._tracing import TRACE_FIELDS
from ._values import Json, encode

_LIVE_STATES = ["WAITING", "READY", "EXECUTING", "CANCELLING"]
_FAILED_STATES = ["FAILED", "LOST", "CANCELLED"]
# Other jobs of the group wait for the commit of a batch.
_MAX_BATCH_PARTS = 125
_PARTS_LOST = "the store has lost its parts"
_BATCH_PREFIX = "batch:"
_OUTCOME_PREFIX = "ATTEMPT_OUTCOME_"
# Start of the message in which an interrupted attempt keeps its result. The Node.js library writes the same.
_KEPT_PREFIX = "the worker stopped during the wait for the parts; the runner had returned "


class Parts:
    """A part has a name within its run, so a later attempt that adds it again finds the first one."""

    def __init__(self, client: Client, link: Link, task: Json) -> None:
        self._client, self._link, self._task, self._job = client, link, task, task["job"]
        self.is_part = "parent" in self._job and not self._job["parent"].get("step")
        self._signals = len(task.get("run_state", {}).get("signals", {}))
        self._must_wait = bool(task.get("has_parts") or task.get("kept_ending"))
        # Failed parts that the runner had handled, according to a kept end.
        self._seen_failures = 0
        #: The failures of the batches. A durable job has its own in its journal.
        self.failures = Failures()
        #: For each batch, the ids of the given parts that `add` had stored.
        self.joined: dict[str, set[str]] = {}

    def add(self, parts: Iterable[Mapping[str, Any]]) -> int:
        count = 0
        for batch in batches(map(self._job_of, parts), _MAX_BATCH_PARTS):
            self._must_wait = True
            self._send(batch)
            count += len(batch)
        return count

    def add_to_batch(self, name: str, parts: Iterable[Mapping[str, Any]], max_parallel: int) -> None:
        joined = self.joined.setdefault(name, set())
        for jobs in batches((self._job_of(part, name, max_parallel) for part in parts), _MAX_BATCH_PARTS):
            self._send(jobs, joined)

    def pause(self, awaited_type: str | None, began_at: float) -> None:
        """Frees the slot, and sleeps until the next poll of a wait."""
        self._link.send("waiting", awaited_type or "default")
        self._link.sleep(min(max(0.1, (time.monotonic() - began_at) / 10), 2.0))

    def read_batch(self, request: Json) -> Json:
        attempt = {key: self._task[key] for key in ("instance_id", "fencing_token")}
        reply = self._call("JobService/ReadBatch", {**request, **attempt, "node_group": self._job["node_group"]})
        if reply.get("refusal"):
            self._link.end_cause = reply["end_cause"]
            raise DoNotRetry(reply["refusal"])
        return reply

    def _is_in_batch(self, part: Json) -> bool:
        origin: str = part["job"].get("parent", {}).get("origin", "")
        return origin.startswith(_BATCH_PREFIX) or any(part["instance_id"] in ids for ids in self.joined.values())

    def _wait(self) -> int:
        """Waits for all parts of the run, and returns the number of those outside of batches that have failed."""
        began_at = time.monotonic()
        while live := next(self._list(states=_LIVE_STATES, page_size=1), None):
            self.pause(live["job"].get("type"), began_at)
        listed = self._list(states=_FAILED_STATES, page_size=1_000)
        # Only the runner decides what a failure in a batch means.
        failed = sum(not self._is_in_batch(part) for part in listed)
        self.require_stored()
        # A cancel ends the parts before the worker learns of it.
        if failed and self._get(self._task["instance_id"])["instance"]["state"] == "INSTANCE_STATE_CANCELLING":
            self._link.ask_to_stop("CANCELLED")
            self._link.sleep(0)
        return failed

    def wait_for_earlier(self) -> None:
        """Waits for the parts of earlier attempts before a durable job sleeps. The next attempt replays that sleep."""
        if self._must_wait and not self.is_part:
            self._wait()

    def finish(self, ending: Json) -> Json:
        """Returns the end of a runner that has returned or sleeps, after the parts that it has not waited for."""
        seen = self._seen_failures
        # This also fails a run that sleeps, because its next attempt may skip the batch.
        if unread := self.failures.error():
            ending = {"outcome": "FAILED", "message": unread}
        try:
            unseen = self._wait() - seen if self._must_wait and not self.is_part else 0
        except Stopped:
            end = interruption(self._link.stop_reason)
            if end["outcome"] == "INTERRUPTED" and self._link.stop_reason != _PARTS_LOST:
                outcome, delay = _OUTCOME_PREFIX + ending["outcome"], ending.get("delay", 0)
                retry_at = delay and now_ms() + delay
                kept = dict(outcome=outcome, retryAt=retry_at, signals=self._signals, failures=seen)
                end["message"] = f"{_KEPT_PREFIX}{encode(kept).decode()}\n{ending['message']}"
                end["end_cause"] = "END_CAUSE_OUTCOME_KEPT"
            return end
        if unseen > 0:
            raise DoNotRetry(f"{unseen} {'part' if unseen == 1 else 'parts'} did not succeed")
        if unread:
            raise DoNotRetry(unread)
        return ending

    def kept_ending(self) -> Json | None:
        """Returns the end that `finish` has kept in an earlier attempt, or None if the runner must be called."""
        # An at-most-once run gets the message with its task, so that no failed read can lead to a second call.
        if kept := self._task.get("kept_ending"):
            return self._resume_ending(kept)
        for attempt in reversed(self._earlier_attempts() if self._must_wait else []):
            if attempt.get("outcome") not in ("ATTEMPT_OUTCOME_INTERRUPTED", "ATTEMPT_OUTCOME_LOST"):
                break
            if attempt.get("end_cause") == "END_CAUSE_OUTCOME_KEPT":
                return self._resume_ending(attempt["message"])
        return None

    def _resume_ending(self, message: str) -> Json:
        line, _, result = message.removeprefix(_KEPT_PREFIX).partition("\n")
        kept = json.loads(line)
        self._seen_failures = kept["failures"]
        ending = {"outcome": kept["outcome"].removeprefix(_OUTCOME_PREFIX), "message": result}
        # The tracker ends a sleep only for signals that come after the start of its attempt.
        if ending["outcome"] == "SLEEPS" and self._signals > kept["signals"]:
            ending["delay"] = 1
        elif kept["retryAt"]:
            ending["delay"] = max(1, kept["retryAt"] - now_ms())
        return ending

    def _earlier_attempts(self) -> list[Json]:
        reply = self._call("AdminService/ListAttempts", {"instance_id": self._task["instance_id"]})
        return [each for each in reply.get("attempts", []) if each["attempt"] < self._task["attempt"]]

    def _job_of(self, part: Mapping[str, Any], batch: str = "", max_parallel: int = 0) -> Json:
        job = written_job(part)
        if job.get("name") in (None, ""):
            raise DoNotRetry("a part has no name; give each one that is unique in its run and the same in each attempt")
        is_job = job.pop("as_job", False)
        if is_job and not batch:
            raise DoNotRetry(f"part {job['name']} is a job of its own, which add_parts cannot add; use run_parts")
        for field in ("task_id", "delay") if is_job else ("task_id", "node_group", "limit_key", "delay"):
            if field in job:
                raise DoNotRetry(f"part {job['name']} has a {field}, which parts cannot have")
        if is_job:
            job = self._stored_job_part(job)
        job.update({key: self._job[key] for key in ("node_group", *TRACE_FIELDS) if key in self._job})
        job["parent"] = {key: self._task[key] for key in ("instance_id", "fencing_token")}
        job["parent"]["wait_number"] = 1
        if is_job:
            job["parent"]["step"] = True
        job["task_id"] = str(job.pop("name"))
        if refusal := name_refusal("the name of a part", job["task_id"]):
            raise LtsError("INVALID_ARGUMENT", refusal)
        if batch:
            job["parent"]["origin"] = _BATCH_PREFIX + batch
        if max_parallel:
            job["parent"]["max_parallel"] = max_parallel
        return job

    def runs_elsewhere(self, part: Mapping[str, Any]) -> bool:
        """Whether a part is a job of another group than its run."""
        group = in_namespace(self._client._namespace, part.get("node_group"), "node_group")
        return bool(group) and group != self._job["node_group"]

    def _stored_job_part(self, job: Json) -> Json:
        """In its run, a workflow with one step stands for a part of another group."""
        if not self.runs_elsewhere(job):
            return job
        name = job.pop("name")
        return {"name": name, "type": "lts.workflow", "workflow": {"steps": [{"name": "lts.part", "job": job}]}}

    def _send(self, jobs: list[Json], joined: set[str] | None = None) -> None:
        for failures in itertools.count():
            results = self._call("JobService/SubmitJobs", {"jobs": jobs, "no_fail_store": True})["results"]
            self.require_stored()
            for job, result in zip(jobs, results):
                if not is_refused(result):
                    self._link.last_part = result["instance_id"]
                    if joined is not None and result["outcome"] == "SUBMIT_OUTCOME_DUPLICATE_IGNORED":
                        joined.add(result["instance_id"])
                    if result["outcome"] == "SUBMIT_OUTCOME_ACCEPTED" and result.get("message"):
                        self._link.log(result["message"], "WARN")
                elif result.get("reason") == "INSTANCE_ID_CONFLICT":
                    raise LtsError(result["reason"], f"part {job['task_id']} was added before with other content")
                elif not may_repeat(result):
                    self._link.end_cause = result.get("end_cause", "END_CAUSE_UNSPECIFIED")
                    raise LtsError(result["reason"], f"part {job['task_id']} was refused: {result.get('message')}")
            jobs = [job for job, result in zip(jobs, results) if is_refused(result)]
            if not jobs:
                return
            self._link.sleep(retry_pause(failures))

    def require_stored(self) -> None:
        """Interrupts the attempt if a restored store has lost its parts, which would pass for ended ones."""
        try:
            if self._link.last_part:
                self._get(self._link.last_part)
        except LtsError as error:
            if error.reason != "INSTANCE_NOT_FOUND":
                raise
            self._link.ask_to_stop(_PARTS_LOST)
            self._link.sleep(0)

    def _get(self, instance_id: str) -> Json:
        request = dict(instance_id=instance_id, node_group=self._job["node_group"], without_payload=True)
        return self._call("AdminService/GetInstance", request)

    def _list(self, **request: object) -> Iterator[Json]:
        request.update(node_group=self._job["node_group"], parent=self._task["instance_id"])
        while True:
            page = self._call("AdminService/ListInstances", request)
            yield from page.get("instances", [])
            if not page.get("next_page_token"):
                return
            request["page_token"] = page["next_page_token"]

    def _call(self, method: str, request: Json) -> Json:
        """Repeats a call for as long as the attempt may run."""
        failures = 0
        while True:
            self._link.sleep(failures and retry_pause(failures))
            try:
                return self._client.call(method, request, retry_for=0, timeout=CALL_TIMEOUT)
            except LtsError as error:
                if not error.is_transient or error.status == 413:
                    raise
            failures += 1
