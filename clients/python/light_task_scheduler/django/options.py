"""The options of single tasks. Django's own decorator has no place for them."""

import importlib
from collections.abc import Callable
from typing import Any, Unpack

from .._app.options import JobOptions, fields_of
from .._app.type_rules import type_limits

#: The options that `task` was given, by the import path of the task.
task_options: dict[str, dict[str, Any]] = {}
#: The limits that `task` was given, by the same path.
task_limits: dict[str, dict[str, Any]] = {}
#: The options that apply to the schedule of a task, and not to an enqueue.
SCHEDULE_OPTIONS = (
    "cron", "time_zone", "every", "fixed_delay", "overlap", "misfire", "start_time", "end_time", "calendar",
    "calendar_shift",
)  # fmt: skip


class TaskOptions(JobOptions, total=False):
    """The options of Django's decorator, and the limits of a task, beside those of a job."""

    queue_name: str
    backend: str
    takes_context: bool
    max_running: int
    starts_per_second: float


def task(function: Callable[..., Any] | None = None, **options: Unpack[TaskOptions]) -> Any:
    """Like `django.tasks.task`, and also takes JobOptions such as `retries` and `timeout`.

    They replace those in JOB of the backend. With `cron` or `every`, the task also has a schedule, without arguments.
    `max_running` and `starts_per_second` limit the task in each queue, across all workers.
    """
    if "db" in options:
        raise TypeError("db applies to all tasks of a backend; set it in JOB of the setting TASKS")
    limits = type_limits(options.pop("max_running", None), options.pop("starts_per_second", None))
    own = {name: value for name, value in options.items() if name in JobOptions.__annotations__ and name != "priority"}
    for_django = {name: value for name, value in options.items() if name not in own}
    # Refuses a wrong value at the import, and not at the first enqueue.
    fields_of(own)

    def define(function: Callable[..., Any]) -> Any:
        defined = importlib.import_module("django.tasks").task(function, **for_django)
        task_options[defined.module_path], task_limits[defined.module_path] = own, limits
        return defined

    return define if function is None else define(function)
