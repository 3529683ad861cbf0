"""Changes single schedules while the application runs."""

import warnings
from datetime import datetime
from typing import TYPE_CHECKING, NamedTuple

from .._errors import LtsError
from .._jobs import is_schedule, written_job
from .._threads import off_loop
from .._values import Json
from .new_job import NewJob
from .run import Run
from .status import time_in

if TYPE_CHECKING:
    from .app import App


class ScheduleStatus(NamedTuple):
    task_id: str
    is_suspended: bool
    next_time: datetime | None
    last_time: datetime | None


class Schedules:
    """The schedules of the app's group, by their task_id. A missing one raises LtsError, except in `get`."""

    def __init__(self, app: App) -> None:
        self._app = app

    def put(self, job: NewJob[object]) -> None:
        """Creates or changes a schedule. It has no owner, so `App.apply` leaves it. A suspended one stays so."""
        if not (isinstance(job, NewJob) and is_schedule(job._fields) and job._fields.get("task_id")):
            raise TypeError('give a job with a task_id and times, as in report.using(task_id="a", every="1h").job(7)')
        request = {"node_group": job._fields["node_group"], "job": written_job(job._fields)}
        for warning in self._app.client.call("ScheduleService/PutSchedule", request).get("warnings", ()):
            warnings.warn(warning, stacklevel=2)

    def get(self, task_id: str) -> ScheduleStatus | None:
        try:
            schedule = self._call("GetSchedule", task_id, live_only=True)["schedule"]
        except LtsError as error:
            if error.status != 404:
                raise
            return None
        times = time_in(schedule, "next_fire_time"), time_in(schedule, "last_fire_time")
        return ScheduleStatus(task_id, schedule["state"] == "SCHEDULE_STATE_SUSPENDED", *times)

    def suspend(self, task_id: str) -> None:
        """Stops it until `resume`, and cancels its waiting runs."""
        self._call("SuspendSchedule", task_id)

    def resume(self, task_id: str) -> None:
        """Lets it fire again. The times in between are skipped."""
        self._call("ResumeSchedule", task_id)

    def trigger(self, task_id: str, *, period: str | None = None) -> Run[object]:
        """Makes one more run now, also of a suspended schedule. `period`, such as "2026-09", chooses its data."""
        time = {} if period is None else {"scheduled_time": self._time_of(task_id, period)}
        return self._app.run(self._call("TriggerSchedule", task_id, **time)["instance_id"])

    def backfill(self, task_id: str, period: str, *, again: bool = False, at_once: int = 1) -> list[Run[object]]:
        """Runs the periods of a range such as "2026-01..2026-03" that have not succeeded, or with `again` all.

        `at_once` of the runs overlap, if the schedule allows that.
        """
        reply = self._call("BackfillSchedule", task_id, period=period, again=again, at_once=at_once)
        for warning in reply.get("warnings", ()):
            warnings.warn(warning, stacklevel=2)
        return [self._app.run(each) for each in reply.get("instance_ids", ())]

    def delete(self, task_id: str) -> None:
        """Ends it, and cancels its waiting runs. Running attempts go on."""
        self._call("DeleteSchedule", task_id)

    async def aput(self, job: NewJob[object]) -> None:
        await off_loop(lambda: self.put(job))

    async def aget(self, task_id: str) -> ScheduleStatus | None:
        return await off_loop(lambda: self.get(task_id))

    async def asuspend(self, task_id: str) -> None:
        await off_loop(lambda: self.suspend(task_id))

    async def aresume(self, task_id: str) -> None:
        await off_loop(lambda: self.resume(task_id))

    async def atrigger(self, task_id: str, *, period: str | None = None) -> Run[object]:
        return await off_loop(lambda: self.trigger(task_id, period=period))

    async def abackfill(self, task_id: str, period: str, *, again: bool = False, at_once: int = 1) -> list[Run[object]]:
        return await off_loop(lambda: self.backfill(task_id, period, again=again, at_once=at_once))

    async def adelete(self, task_id: str) -> None:
        await off_loop(lambda: self.delete(task_id))

    def _time_of(self, task_id: str, period: str) -> int:
        """Returns the scheduled time that stands for one period."""
        periods = self._call("ListPeriods", task_id, period=period).get("periods", []) if period else []
        if len(periods) != 1:
            problem = f"period {period!r} covers {len(periods)} periods of the schedule; give one, or use backfill"
        elif time := int(periods[0].get("scheduled_time", 0)):
            return time
        else:
            problem = f"period {period!r} is not due yet"
        raise LtsError("INVALID_ARGUMENT", problem, 400)

    def _call(self, method: str, task_id: str, **fields: object) -> Json:
        request: Json = {"node_group": self._app.group, "task_id": task_id, **fields}
        return self._app.client.call(f"ScheduleService/{method}", request)
