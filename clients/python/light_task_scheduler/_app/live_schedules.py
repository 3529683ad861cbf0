"""Changes single schedules while the application runs."""

import warnings
from datetime import datetime
from typing import TYPE_CHECKING, Any, NamedTuple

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

    def put(self, job: NewJob[Any]) -> None:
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

    def trigger(self, task_id: str) -> Run[Any]:
        """Makes one more run now, also of a suspended schedule."""
        return self._app.run(self._call("TriggerSchedule", task_id)["instance_id"])

    def delete(self, task_id: str) -> None:
        """Ends it, and cancels its waiting runs. Running attempts go on."""
        self._call("DeleteSchedule", task_id)

    async def aput(self, job: NewJob[Any]) -> None:
        await off_loop(lambda: self.put(job))

    async def aget(self, task_id: str) -> ScheduleStatus | None:
        return await off_loop(lambda: self.get(task_id))

    async def asuspend(self, task_id: str) -> None:
        await off_loop(lambda: self.suspend(task_id))

    async def aresume(self, task_id: str) -> None:
        await off_loop(lambda: self.resume(task_id))

    async def atrigger(self, task_id: str) -> Run[Any]:
        return await off_loop(lambda: self.trigger(task_id))

    async def adelete(self, task_id: str) -> None:
        await off_loop(lambda: self.delete(task_id))

    def _call(self, method: str, task_id: str, **fields: object) -> Json:
        request: Json = {"node_group": self._app.group, "task_id": task_id, **fields}
        return self._app.client.call(f"ScheduleService/{method}", request)
