"""The client: submits jobs, and makes any other call."""

import itertools
import os
import time
import warnings
from collections import OrderedDict
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import Future
from typing import Any

from ._durations import Duration, seconds_of
from ._errors import BatchFailed, LtsError, SubmitResult
from ._http import CALL_TIMEOUT, Consoles, retry_pause
from ._jobs import batches, is_schedule, new_job, with_ids
from ._namespace import check_namespace, in_namespace, require_own_run
from ._outbox import SubmitRow, ainsert_row, insert_row, new_row
from ._played import Played
from ._texts import broken_name_refusal
from ._threads import off_loop
from ._values import Json, encode
from ._waits import RunWait, Waits

# The longest wait that PollRuns takes.
_MAX_POLL_SECONDS = 10.0


def is_refused(result: Json) -> bool:
    return result["outcome"] in ("SUBMIT_OUTCOME_REJECTED", "SUBMIT_OUTCOME_NOT_OWNER")


def may_repeat(result: Json) -> bool:
    """Whether a job was refused for a temporary reason."""
    return is_refused(result) and bool(result.get("may_repeat"))


def _submit_results(results: list[Json]) -> list[SubmitResult]:
    return [
        SubmitResult(
            instance_id=each.get("existing_instance_id" if _is_duplicate(each) else "instance_id", ""),
            is_stored=not is_refused(each),
            may_be_stored=bool(each.get("may_be_stored")),
            reason=each.get("reason", ""),
            message=each.get("message", ""),
        )
        for each in results
    ]


def _is_duplicate(result: Json) -> bool:
    return bool(result["outcome"] == "SUBMIT_OUTCOME_DUPLICATE_IGNORED")


class Client:
    """Calls the API through one or several gateways or consoles. Threads and forked processes may share it.

    `access` is a folder with `token` and `ca.crt`, as `lts token create` makes it. `token` and `ca_file` replace them.
    `insecure` lets the token go to another host over `http://`.
    `timeout` limits each call with its repetitions. `namespace` is put before each group, also by workers.
    """

    def __init__(
        self,
        url: str | Sequence[str] = "http://127.0.0.1:7480",
        *,
        access: str | os.PathLike[str] | None = None,
        token: str | None = None,
        ca_file: str | os.PathLike[str] | None = None,
        insecure: bool = False,
        timeout: Duration = CALL_TIMEOUT,
        namespace: str = "",
    ) -> None:
        timeout = seconds_of(timeout)
        if not timeout > 0:
            raise ValueError("timeout must be above 0 seconds")
        self._consoles = Consoles(url, access, token, ca_file, insecure)
        self._timeout, self._namespace = timeout, check_namespace(namespace)
        # Groups and request ids of the latest jobs that went to a FailStore or to lts_submit, by their provisional ids.
        self._stored: OrderedDict[str, Json] = OrderedDict()
        # By process id, because a fork does not copy the thread that serves them.
        self._waits: dict[int, Waits] = {}

    def call(
        self, method: str, request: Json, *, retry_for: Duration | None = None, timeout: Duration | None = None
    ) -> Json:
        """Calls any unary method, and repeats it after transient errors for `retry_for`. `timeout` limits one try."""
        body = encode(in_namespace(self._namespace, with_ids(method, request)))
        retry_for = self._timeout if retry_for is None else seconds_of(retry_for)
        until = time.monotonic() + retry_for
        consoles = Played.consoles or self._consoles
        # A console that hangs must leave time for another.
        longest = min((until - time.monotonic()) / min(consoles.count, 2), CALL_TIMEOUT)
        for failures in itertools.count():
            left = self._timeout if retry_for == 0 else max(min(until - time.monotonic(), longest), 0.05)
            try:
                reply = consoles.post(method, body, left if timeout is None else seconds_of(timeout))
                break
            except LtsError as error:
                pause = retry_pause(failures)
                if not error.is_transient or error.status == 413 or time.monotonic() + pause > until:
                    raise
            time.sleep(pause)
        if method == "AdminService/GetInstance":
            require_own_run(self._namespace, reply["instance"])
        return reply

    async def acall(self, method: str, request: Json, *, retry_for: Duration | None = None) -> Json:
        """Like `call`, without blocking the event loop."""
        return await off_loop(lambda: self.call(method, request, retry_for=retry_for))

    def _submit(self, **job: Any) -> Json:
        """Submits the fields of a job, and returns the SubmitResult of the contract once the job is durable."""
        written = new_job(job)
        try:
            result: Json = self.call("JobService/SubmitJob", {"job": written})["result"]
        except LtsError as error:
            error.instance_id = written["instance_id"]
            raise
        self._note(job, result)
        return result

    def _submit_many(self, jobs: Iterable[Mapping[str, Any]], no_fail_store: bool = False) -> list[Json]:
        """Submits jobs in batches, and returns their results in order. Raises BatchFailed unless all are durable."""
        written = [new_job(job) for job in jobs]
        results = [{"instance_id": job["instance_id"], "outcome": "SUBMIT_OUTCOME_REJECTED"} for job in written]
        # The gateway would refuse all jobs of a call for one such name.
        for job, result in zip(written, results):
            if refusal := broken_name_refusal(job):
                result.update(reason="INVALID_ARGUMENT", message=refusal)
        valid_jobs = [job for job, result in zip(written, results) if "reason" not in result]
        rest = iter([result for result in results if "reason" not in result])
        try:
            for batch in batches(valid_jobs, 1_000):
                self._submit_batch(list(zip(batch, rest)), no_fail_store)
        except LtsError as error:
            raise BatchFailed(error.reason, error.message, error.status, _submit_results(results)) from error
        if refused := [each for each in results if is_refused(each)]:
            message = f"{len(refused)} of {len(results)} jobs were refused; the first: {refused[0].get('message')}"
            status = 503 if all(map(may_repeat, refused)) else 400
            raise BatchFailed(refused[0].get("reason", "NOT_OWNER"), message, status, _submit_results(results))
        return results

    def _wait(self, instance_id: str, timeout: Duration | None) -> Json:
        """Returns a run once it has SUCCEEDED; its `message` is the result. Raises JobFailed, or TimeoutError."""
        future = self._begin_wait(instance_id, timeout)
        try:
            return future.result()
        finally:
            future.cancel()

    def _get(self, instance_id: str, **fields: bool) -> Json:
        instance: Json = self.call("AdminService/GetInstance", {**self._name(instance_id), **fields})["instance"]
        return instance

    def _cancel(self, instance_id: str, skip_handlers: bool) -> Json:
        name = self._name(instance_id)
        group = name.get("node_group") or self._get(instance_id)["job"]["node_group"]
        return self.call("JobService/CancelJob", {**name, "node_group": group, "skip_handlers": skip_handlers})

    def _insert(self, db: object, job: Json) -> Json:
        """Like `_submit`, in the transaction of `db`, and without a call."""
        row = new_row(self._namespace, job)
        insert_row(db, row)
        return self._result_of_row(job, row)

    async def _ainsert(self, db: object, job: Json) -> Json:
        row = new_row(self._namespace, job)
        await ainsert_row(db, row)
        return self._result_of_row(job, row)

    def _result_of_row(self, job: Json, row: SubmitRow) -> Json:
        """A row is on its way to the tracker like a job in a FailStore, and waits treat both alike."""
        result = {"instance_id": row.instance_id, "outcome": "SUBMIT_OUTCOME_STORED_LOCALLY"}
        self._note(job, result)
        return result

    def _name(self, instance_id: str) -> Json:
        stored: Json = self._stored.get(instance_id, {})
        return {"instance_id": instance_id, **stored}

    def _note(self, job: Json, result: Json) -> None:
        if result["outcome"] == "SUBMIT_OUTCOME_STORED_LOCALLY":
            self._stored[result["instance_id"]] = {key: job[key] for key in ("node_group", "request_id") if key in job}
            if len(self._stored) > 100_000:
                self._stored.popitem(last=False)
        elif _is_duplicate(result) and is_schedule(job):
            warnings.warn(f"schedule {job.get('task_id')} exists and stays as it is; replace_on_exist changes it")

    def _submit_batch(self, unsent: list[tuple[Json, Json]], no_fail_store: bool) -> None:
        """Sends each job, and fills in the result beside it."""
        until = time.monotonic() + self._timeout
        for failures in itertools.count():
            doubts = [result.get("may_be_stored") for _, result in unsent]
            for _, result in unsent:
                result["may_be_stored"] = True
            request = {"jobs": [job for job, _ in unsent], "no_fail_store": no_fail_store}
            answers = self.call("JobService/SubmitJobs", request, retry_for=until - time.monotonic())["results"]
            for (job, result), answer, had_doubt in zip(unsent, answers, doubts):
                result.clear()
                result.update({"instance_id": job["instance_id"], **answer})
                self._note(job, result)
                if had_doubt and is_refused(result):
                    result["may_be_stored"] = True
            unsent, pause = [pair for pair in unsent if may_repeat(pair[1])], retry_pause(failures)
            if not unsent or time.monotonic() + pause > until:
                return
            time.sleep(pause)

    def _begin_wait(self, instance_id: str, timeout: Duration | None) -> Future[Json]:
        """Returns the future of `_wait`. Its cancel ends the wait."""
        name = self._name(instance_id)
        # The id shares a call with others, which it must not spoil.
        if not (instance_id.isascii() and len(instance_id) <= 64):
            raise LtsError("INVALID_ARGUMENT", "instance_id is invalid; use the text that submit gave", 400)
        wait = RunWait(name, None if timeout is None else seconds_of(timeout), instance_id in self._stored)
        pid = os.getpid()
        if pid not in self._waits:
            self._waits.setdefault(pid, Waits(min(_MAX_POLL_SECONDS, self._timeout / 2), self._namespace))
        self._waits[pid].add(wait, lambda method, request: self.call(method, request, retry_for=0))
        return wait.future
