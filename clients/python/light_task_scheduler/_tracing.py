"""Carries traces and baggage through jobs, and makes the spans of attempts.

It uses OpenTelemetry only if the application has imported it. A fault of its SDK loses a span, never the job.
"""

import contextlib
import sys
from collections.abc import Iterator
from typing import Any

from ._current import current_task
from ._logs import logger
from ._values import Json
from ._version import VERSION

lazy from opentelemetry import context, trace
lazy from opentelemetry.baggage.propagation import W3CBaggagePropagator
lazy from opentelemetry.trace.propagation.tracecontext import TraceContextTextMapPropagator

lazy from ._task import Task

#: The fields of a job that carry its context, with their W3C headers.
TRACE_FIELDS = {"trace_parent": "traceparent", "trace_state": "tracestate", "baggage": "baggage"}
_MAX_STATUS_LENGTH = 200
_FLUSH_TIMEOUT_MS = 5_000


def _has_open_telemetry() -> bool:
    return "opentelemetry.context" in sys.modules


def trace_fields() -> Json:
    """Returns the context for a new job: the active one of OpenTelemetry, or without it that of the current job."""
    if _has_open_telemetry():
        return _fields_of(context.get_current())
    task = current_task.get()
    return {field: task.job[field] for field in TRACE_FIELDS if field in task.job} if task else {}


def _fields_of(source: Any) -> Json:
    headers: Json = {}
    TraceContextTextMapPropagator().inject(headers, source)
    W3CBaggagePropagator().inject(headers, source)
    return {field: headers[header] for field, header in TRACE_FIELDS.items() if header in headers}


@contextlib.contextmanager
def job_scope(task: Task) -> Iterator[None]:
    """Makes an attempt the current one, and its span and baggage the active ones."""
    with contextlib.ExitStack() as opened:
        opened.callback(current_task.reset, current_task.set(task))
        if task._trace_context is not None:
            opened.callback(context.detach, context.attach(task._trace_context))
        yield


def start_span(task: Task) -> None:
    """Starts the span of an attempt, and makes it the parent of the attempt's parts."""
    if not _has_open_telemetry():
        return
    headers = {header: task.job[field] for field, header in TRACE_FIELDS.items() if field in task.job}
    untraced = W3CBaggagePropagator().extract(headers, context.Context())
    submitted = task._trace_context = TraceContextTextMapPropagator().extract(headers, untraced)
    submitter = trace.get_current_span(submitted).get_span_context()
    is_new_trace = "lts=link" in task.job.get("trace_state", "").split(",")
    try:
        span = trace.get_tracer("light-task-scheduler", VERSION).start_span(
            f"process {task.job['node_group']}",
            untraced if is_new_trace else submitted,
            trace.SpanKind.CONSUMER,
            _attributes_of(task),
            [trace.Link(submitter)] if submitter.is_valid else [],
        )
    except Exception:
        logger.exception("the span of run %s could not start", task.instance_id)
        return
    # Without an SDK the span is invalid, and the job's own trace goes on.
    if span.get_span_context().is_valid:
        task._trace_context = trace.set_span_in_context(span, untraced)
        task.job.pop("trace_state", None)
        task.job.update(_fields_of(trace.set_span_in_context(span, context.Context())))


def _attributes_of(task: Task) -> Json:
    return {
        "messaging.system": "lts",
        "messaging.operation.name": "process",
        "messaging.operation.type": "process",
        "messaging.destination.name": task.job["node_group"],
        "messaging.message.id": task.instance_id,
        "lts.task_id": task.task_id,
        "lts.type": task.type,
        "lts.attempt": task.attempt,
    }


def end_span(task: Task, end: Json) -> None:
    """Ends the span of an attempt, with the outcome that the worker reports."""
    if task._trace_context is None:
        return
    span = trace.get_current_span(task._trace_context)
    outcome = "TIMED_OUT" if task._link.stop_reason == "TIMEOUT" else end["outcome"]
    try:
        span.set_attribute("lts.outcome", outcome)
        if outcome in ("FAILED", "EXCEPTION", "TIMED_OUT"):
            span.set_attribute("error.type", outcome)
            span.set_status(trace.StatusCode.ERROR, end["message"][:_MAX_STATUS_LENGTH].partition("\n")[0])
        span.end()
    except Exception:
        logger.exception("the span of run %s could not end", task.instance_id)


def flush_spans() -> None:
    """Exports the buffered spans, since a forked process ends without the exit handler of the SDK."""
    try:
        if _has_open_telemetry() and (flush := getattr(trace.get_tracer_provider(), "force_flush", None)):
            flush(_FLUSH_TIMEOUT_MS)
    except Exception:
        logger.exception("the spans could not be exported")
