"""`run_parts` in a durable job. Its wait is a step, so that a retry knows which steps have followed failed parts."""

import json
import time
from collections.abc import Iterable, Mapping
from typing import Any, NoReturn

from .._batches import run_batch
from .._ended_parts import EndedParts, PartResult
from .._errors import DoNotRetry, LtsError
from .._parts import Parts
from .._texts import name_refusal
from .items import final_error_report, result_report
from .journal import MAY_RUN
from .steps import Steps, succeeded


def run_durable_batch(
    steps: Steps, parts: Parts, name: str, given: Iterable[Mapping[str, Any]], max_parallel: int
) -> EndedParts:
    """Each attempt gives the parts again, and reads their results from the JobTracker."""
    step = _step_name(str(name), steps.journal.count_batch(str(name)))
    steps.refuse_on_event_loop(step)
    answer = succeeded(step, steps.begin(step))
    is_new, began_at = answer["state"] == MAY_RUN, time.monotonic()
    with steps.journal.running(step):
        if refusal := name_refusal("the name of a batch", name):
            _fail_step(steps, step, refusal, began_at)
        try:
            ended = _run(steps, parts, name, given, max_parallel)
        except LtsError as invalid:
            if not is_new:
                steps.journal.fail(invalid)
            # A compensation must not overtake the parts before the invalid one.
            _run(steps, parts, name, (), 0)
            _fail_step(steps, step, invalid.message, began_at)
        if is_new:
            _record_wait(steps, step, name, ended, began_at)
    # A replay may have given further parts.
    if ended._failed and not is_new and not json.loads(answer["result"])["failed"]:
        later = f"{step} (later)"
        if succeeded(later, steps.begin(later))["state"] == MAY_RUN:
            _record_wait(steps, later, name, ended, began_at)

    def results(allow_truncated: bool) -> list[PartResult]:
        try:
            return ended._results(allow_truncated)
        except LtsError as error:
            steps.journal.fail(error)

    return EndedParts(ended._failed, results, ended._on_read)


def _record_wait(steps: Steps, step: str, batch: str, ended: EndedParts, began_at: float) -> None:
    unread = {"unread_batch": batch} if steps.journal.failures.is_unread(batch) else {}
    succeeded(step, steps.record(step, {**result_report({"failed": ended._failed}), **unread}, began_at))


def _step_name(batch: str, count: int) -> str:
    # Without quotes, the batch `mails (2)` would pass for the second call of `mails`.
    name = json.dumps(batch, ensure_ascii=False) if '"' in batch or "(" in batch else batch
    return f"runParts #{name}" + (f" ({count})" if count > 1 else "")


def _run(steps: Steps, parts: Parts, name: str, given: Iterable[Mapping[str, Any]], max_parallel: int) -> EndedParts:
    """Raises LtsError for an invalid part. Other refusals halt the attempt, since they are no failure of the parts."""
    try:
        return run_batch(parts, name, given, max_parallel, steps.journal.failures)
    except (LtsError, DoNotRetry) as error:
        if isinstance(error, LtsError) and error.reason == "INVALID_ARGUMENT":
            raise
        steps.journal.fail(error)


def _fail_step(steps: Steps, step: str, message: str, began_at: float) -> NoReturn:
    succeeded(step, steps.record(step, final_error_report(message, "INVALID_ARGUMENT"), began_at))
    steps.journal.refuse(message)
