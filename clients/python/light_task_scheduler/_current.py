"""The attempt in which the calling code runs."""

from contextvars import ContextVar

lazy from ._task import Task

current_task: ContextVar[Task | None] = ContextVar("current_task", default=None)
