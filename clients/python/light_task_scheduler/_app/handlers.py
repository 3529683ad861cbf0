"""The handlers of a typed job, which run after it has failed for good or was cancelled."""

import json
from collections.abc import Callable
from datetime import datetime
from typing import Any, Literal, NoReturn, TypeForm, overload

from .._errors import DoNotRetry
from .._values import Json
from .signature import JobSignature, parameter_names
from .status import time_in

lazy from .._durable.stored import read_step
lazy from .._task import Task


class EndedRun:
    """The run that a handler cleans up after."""

    def __init__(self, facts: Json) -> None:
        self.instance_id: str = facts["instance_id"]
        self.task_id: str = facts["task_id"]
        self.state: Literal["FAILED", "LOST", "CANCELLED", "REPLACED"] = facts["state"]
        #: The number of its last attempt.
        self.attempt: int = facts["attempt"]
        #: The error of that attempt, or why it was cancelled.
        self.message: str = facts["message"]
        self.scheduled_time: datetime | None = time_in(facts, "scheduled_time")
        self._results: dict[str, str] = facts.get("steps", {})
        #: The names of its durable steps that had succeeded.
        self.steps: tuple[str, ...] = (*self._results, *facts.get("omitted_steps", ()))

    @overload
    def result[Result](self, step: str, returns: TypeForm[Result]) -> Result | None:
        ...

    @overload
    def result(self, step: str) -> Any:
        ...

    def result(self, step: str, returns: Any = Any) -> Any:
        """Returns the result of a step as the type `returns`, or None unless the step had succeeded.

        Raises DoNotRetry for one of the largest results, if all together have more than about 1 MiB.
        """
        def refuse(kind: str) -> NoReturn:
            raise DoNotRetry(f"step {step} has returned a {kind}, which cannot be stored")

        if step in self._results:
            return read_step(self._results[step], returns, refuse)
        if step in self.steps:
            raise DoNotRetry(f"the result of step {step} is too large for a handler")
        return None


def ended_run_of(task: Task) -> EndedRun:
    if "lts.failure" not in task.inputs:
        raise DoNotRetry("the job has no input lts.failure; only a failure or a cancel starts it")
    return EndedRun(json.loads(task.inputs["lts.failure"]))


def wanted_arguments(handler: Callable[..., object], job: JobSignature, job_type: str) -> list[str]:
    """Returns the arguments of the job that a handler takes after the ended run. Raises TypeError for any other."""
    names = parameter_names(handler)
    if not names or names[0] in job.names:
        raise TypeError(f"a handler of {job_type} takes the EndedRun first, under a name that the job does not use")
    if unknown := [name for name in names[1:] if name not in job.names]:
        raise TypeError(f"the job {job_type} has no argument {unknown[0]} for its handler")
    return names[1:]
