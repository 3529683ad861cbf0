"""Sends a message to the run of a task, and starts that run if none lives."""

from .._client import Client
from .._errors import LtsError
from .._jobs import new_id
from .._values import Json
from .new_job import NewJob
from .run import Run, as_text, stored_run

# Most runs that one message starts or finds, each of which has ended before the message came.
_MAX_STARTS = 10


def send_or_start[Result](
    client: Client, job: NewJob[Result], name: str, value: object, message_id: str
) -> Run[Result]:
    if not (isinstance(job, NewJob) and job._fields.get("task_id") and job._fields.get("type")):
        raise TypeError('give a durable job with a task_id, as in cart.using(task_id="cart-7").job()')
    if job._db is not None:
        raise TypeError("send_or_start cannot join a transaction; give the job db=None")
    fields = job._fields
    if fields.get("request_id") or fields.get("instance_id"):
        raise TypeError("a request_id or instance_id names one run, but messages may start many; give a message_id")
    passing = NewJob[Result]({**fields, "ignore_on_exist": True, "passes_messages": True}, job._reader)
    message = dict(node_group=fields["node_group"], job_type=fields["type"], name=name, value=as_text(value))
    message["message_id"] = message_id or new_id()
    for _ in range(_MAX_STARTS):
        run_id = _send_if_live(client, {**message, "task_id": fields["task_id"]})
        run_id = run_id or _send_if_live(client, {**message, "instance_id": _start(client, passing)})
        if run_id:
            return stored_run(client, run_id, job._reader)
    cause = f"it is a schedule, or {_MAX_STARTS} runs have ended at once"
    raise LtsError("NOT_CHANGEABLE", f"task {fields['task_id']} has no run that takes the message: {cause}", 400)


def _start(client: Client, job: NewJob[object]) -> str:
    """Returns the id of the new run, or of the live one. In a FailStore, the job would start without its message."""
    return job._run_of(client, client._submit_many([job._for_submit()], no_fail_store=True)[0]).instance_id


def _send_if_live(client: Client, request: Json) -> str:
    """Returns the id of the run that has the message, or the empty text if no live run takes it."""
    try:
        return str(client.call("JobService/SendMessage", request)["instance_id"])
    except LtsError as error:
        if error.reason not in ("INSTANCE_NOT_FOUND", "NOT_CHANGEABLE"):
            raise
        return ""
