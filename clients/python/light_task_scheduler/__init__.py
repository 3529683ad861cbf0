"""Client and worker for LTS over gRPC. They speak JSON to a gateway or console, with only the standard library.

    app = App(Client("http://127.0.0.1:7480"), "images")

    @app.job("resize", retries=3)
    def resize(file: str) -> str:
        return f"resized {file}"

    resize.submit("a.png")
    app.worker(threads=4).run()

Every duration can be a text such as "30s", or a timedelta. A number is seconds, but fields of jobs refuse it.
"""

import sys

if sys.version_info < (3, 15):
    raise ImportError(f"light_task_scheduler needs Python 3.15 or newer, but this is Python {sys.version.split()[0]}")

# `lazy import` would be a syntax error for an older Python, and hide the message above.
__lazy_modules__ = [f"{__name__}._worker"]

from ._app.app import App
from ._app.context import JobContext, current_job
from ._app.feed import FeedItem
from ._app.handlers import EndedRun
from ._app.job import Job
from ._app.limits import GroupLimits, KeyLimits, Limits, TypeLimits
from ._app.live_schedules import Schedules, ScheduleStatus
from ._app.new_job import NewJob
from ._app.operations import ListedRun, Retried, RunFilter
from ._app.options import JobOptions
from ._app.run import Run
from ._app.schedules import Applied, AppliedChange
from ._app.status import CancelOutcome, JobResult, LogLine, PartCounts, RunState, RunStatus
from ._app.worker_options import WorkerOptions
from ._app.workflow import Step, Workflow
from ._client import Client
from ._data_range import Period, Shard
from ._durable.items import Received, StepOptions
from ._ended_parts import EndedParts, PartResult
from ._errors import (
    BatchFailed, DoNotRetry, JobFailed, LtsError, PartFailed, RetryLater, Sleep, StepFailed, Stopped, SubmitResult,
    Suspended,
)
from ._logs import TaskLogHandler
from ._one_part import Part
from ._worker import Worker

__all__ = [
    "App", "Applied", "AppliedChange", "BatchFailed", "CancelOutcome", "Client", "DoNotRetry", "EndedParts",
    "EndedRun", "FeedItem", "GroupLimits", "Job", "JobContext", "JobFailed", "JobOptions", "JobResult", "KeyLimits",
    "Limits", "ListedRun", "LogLine", "LtsError", "NewJob", "Part", "PartCounts", "PartFailed", "PartResult", "Period",
    "Received", "Retried", "RetryLater", "Run", "RunFilter", "RunState", "RunStatus", "ScheduleStatus", "Schedules",
    "Shard", "Sleep", "Step", "StepFailed", "StepOptions", "Stopped", "SubmitResult", "Suspended", "TaskLogHandler",
    "TypeLimits", "Worker", "WorkerOptions", "Workflow", "current_job",
]  # fmt: skip
