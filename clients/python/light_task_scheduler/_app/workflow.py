"""Workflows whose steps are typed jobs."""

import copy
import json
import warnings
from collections.abc import Sequence
from datetime import timedelta
from typing import TYPE_CHECKING, Literal, Unpack, overload

from .._jobs import is_schedule
from .._values import Json
from .new_job import NewJob
from .options import JobOptions, fields_of, without_db
from .run import ResultReader, Run, stored_run
from .signature import JobSignature, UntypedResult

if TYPE_CHECKING:
    from .app import App


class Step:
    """A step that `Job.step` has made, or a wait. Each method returns a changed copy."""

    def __init__(self, job: Json, signature: JobSignature | None) -> None:
        self._fields: Json = {"name": job.get("type"), "job": job, "after": []}
        # A wait has none.
        self._signature = signature

    @staticmethod
    def pause(name: str, duration: str | timedelta) -> Step:
        """Waits for a time. Like the other waits, it holds no worker."""
        return _wait(name, duration)

    @staticmethod
    def signal(name: str, *, timeout: str | timedelta | None = None, succeed_on_timeout: bool = False) -> Step:
        """Waits for `Run.signal` with this name, whose value is its result. By default it fails at the timeout."""
        return _wait(name, timeout, signal=name, succeed_on_timeout=succeed_on_timeout)

    @staticmethod
    def approval(
        name: str, text: str = "", *, timeout: str | timedelta | None = None, succeed_on_timeout: bool = False
    ) -> Step:
        """Succeeds at `Run.approve`, and fails at `Run.reject`. `text` is the question for the person who decides."""
        return _wait(name, timeout, approval=True, text=text, succeed_on_timeout=succeed_on_timeout)

    @property
    def name(self) -> str:
        """The key of its result in the `inputs` of later steps. By default it is the type of the job."""
        return str(self._fields["name"])

    def named(self, name: str) -> Step:
        return self._with(name=name)

    def after(self, *steps: Step, when: Literal["SUCCESS", "FAILURE", "ALWAYS"] | None = None) -> Step:
        """Starts when all these steps have succeeded, or have ended as `when` says."""
        changed = self
        for step in steps:
            changed = changed._with_edge(step, when=f"EDGE_WHEN_{when}" if when else None)
        return changed

    def only_if(
        self,
        step: Step,
        path: str = "",
        *,
        equals: str | float | bool | None = None,
        above: float | None = None,
        below: float | None = None,
    ) -> Step:
        """Starts after that step if its result, or the value at `path` in it, meets the condition. Else it is skipped.

        Several conditions must all hold.
        """
        text = equals if equals is None or isinstance(equals, str) else json.dumps(equals)
        bounds = {"equals": text, "above": above, "below": below}
        condition = {name: value for name, value in bounds.items() if value is not None}
        if not condition:
            raise TypeError("only_if needs equals, above or below")
        earlier = self._edge_to(step).get("conditions", ())
        return self._with_edge(step, conditions=[*earlier, {"path": path, **condition}])

    @overload
    def undoes(self, step: Step, /, *further: Step) -> Step:
        ...

    @overload
    def undoes(self, anything: bool, /) -> Step:
        ...

    def undoes(self, first: Step | bool, /, *further: Step) -> Step:
        """Names the steps whose work this one takes back, as a refund does. False says that a handler undoes nothing.

        Once it has run, the workflow fails, and a retry that would keep that work needs `force`.
        """
        if isinstance(first, bool):
            return self._with(undoes=first, undone_steps=[])
        return self._with(undoes=True, undone_steps=[_name_of(step) for step in (first, *further)])

    def input(self, step: Step) -> Step:
        """Starts after that step, with its result as the argument."""
        return self._with_argument_from(step)._with(input=step.name)

    def for_each(self, step: Step, *, path: str = "", max_parallel: int = 0) -> Step:
        """Runs once for each item of the list that the step returns, or that its result has at `path`."""
        items = {"step": _name_of(step), "path": path, "max_parallel": max_parallel}
        return self._with_argument_from(step)._with(for_each=items)

    def optional(self) -> Step:
        """A failure of this step does not fail the workflow."""
        return self._with(optional=True)

    def on_any_failure(self) -> Step:
        """Runs only if the workflow fails, after all other steps."""
        return self._with(on_any_failure=True)

    def _has_argument(self) -> bool:
        return "payload" in self._fields["job"] or "input" in self._fields or "for_each" in self._fields

    def _with_argument_from(self, step: Step) -> Step:
        if self._has_argument():
            raise TypeError(f"step {self.name} has its arguments already; use either step(...), input or for_each")
        if name := self._signature and self._signature.only_optional_parameter:
            advice = "remove its default, unless that value is an object with a member of this name"
            warnings.warn(f"step {self.name} gets no item or result as its parameter {name}; {advice}", stacklevel=3)
        return self if self._edge_to(step) else self.after(step)

    def _edge_to(self, step: Step) -> Json:
        return next((edge for edge in self._fields["after"] if edge["step"] == _name_of(step)), {})

    def _with_edge(self, step: Step, **members: object) -> Step:
        """Adds or changes the dependency on a step. None removes a member."""
        edge = {"step": _name_of(step), **self._edge_to(step), **members}
        others = [each for each in self._fields["after"] if each["step"] != step.name]
        return self._with(after=[*others, {name: value for name, value in edge.items() if value is not None}])

    def _with(self, **fields: object) -> Step:
        step = copy.copy(self)
        step._fields = {**self._fields, **fields}
        return step


def _wait(name: str, timeout: str | timedelta | None, **members: object) -> Step:
    limit = {} if timeout is None else {"timeout": timeout}
    return Step({"wait": {**limit, **members}}, None).named(name)


def _name_of(step: Step) -> str:
    if not isinstance(step, Step):
        raise TypeError(f"give a step such as load.step(), not a {type(step).__name__}")
    return step.name


def _check_steps(steps: Sequence[Step]) -> None:
    names = [_name_of(step) for step in steps]
    for step in steps:
        if names.count(step.name) > 1:
            raise ValueError(f'two steps are named {step.name}; give one a name with .named("...")')
        if step._signature and not step._has_argument():
            try:
                step._signature.read_arguments(b"")
            except TypeError as error:
                raise TypeError(f"step {step.name}: {error}; give it to step(), or use input or for_each") from None


class Workflow:
    """The steps that `App.workflow` has joined. It is submitted and scheduled like a job without arguments."""

    def __init__(self, app: App, name: str, steps: Sequence[Step], options: JobOptions) -> None:
        _check_steps(steps)
        workflow = {"steps": [step._fields for step in steps]}
        self._app, self._name = app, name
        self._fields = fields_of(options, {"node_group": app.group, "title": name, "workflow": workflow})
        followed = {edge["step"] for step in steps for edge in step._fields["after"]}
        last = [step for step in steps if step.name not in followed and "on_any_failure" not in step._fields]
        self._reader: ResultReader = UntypedResult()
        if len(last) == 1 and "for_each" not in last[0]._fields:
            self._reader = last[0]._signature or self._reader

    def using(self, **options: Unpack[JobOptions]) -> Workflow:
        """Returns a copy with further options."""
        workflow = copy.copy(self)
        workflow._fields = fields_of(options, self._fields)
        return workflow

    def job(self) -> NewJob[object]:
        return NewJob(self._fields, self._reader)

    def submit(self) -> Run[object]:
        """Returns the run, whose result is that of the last step."""
        return self.job()._submit(self._app.client)

    async def asubmit(self) -> Run[object]:
        return await self.job()._asubmit(self._app.client)

    def schedule(self) -> None:
        """Declares a schedule for `App.apply`, by the option `cron` or `every`. Its task_id defaults to the name."""
        if not is_schedule(self._fields):
            raise TypeError('a schedule needs its times, as in workflow.using(cron="0 3 * * *").schedule()')
        self._app._schedules.append({"task_id": self._name, **without_db(self._fields)})

    def run(self, instance_id: str) -> Run[object]:
        """Returns the run with a stored id."""
        return stored_run(self._app.client, instance_id, self._reader)
