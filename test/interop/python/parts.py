"""Parts of a run in Python: adds them, waits for their end and reads their results."""
import asyncio

from lts.v1 import admin_service_pb2 as admin, instance_pb2 as instances, job_pb2 as jobs, job_service_pb2 as service
from lts.v1.admin_service_pb2_grpc import AdminServiceStub
from lts.v1.job_service_pb2_grpc import JobServiceStub

LIVE = [instances.INSTANCE_STATE_WAITING, instances.INSTANCE_STATE_READY, instances.INSTANCE_STATE_EXECUTING, instances.INSTANCE_STATE_CANCELLING]


async def add(channel, task, parts):
    """Adds (name, type, payload) until all are stored. A later attempt of the run adds them again, and finds them."""
    parent = jobs.Parent(instance_id=task.instance_id, fencing_token=task.fencing_token)
    left = [jobs.Job(task_id=name, node_group=task.job.node_group, type=type, payload=payload, parent=parent) for name, type, payload in parts]
    while left:
        answers = (await JobServiceStub(channel).SubmitJobs(service.SubmitJobsRequest(jobs=left))).results
        if any(answer.reason == 'PARENT_OVER' for answer in answers):
            raise RuntimeError('this attempt is over')
        left = [job for job, answer in zip(left, answers) if answer.outcome != service.SUBMIT_OUTCOME_ACCEPTED]
        await asyncio.sleep(0.2 if left else 0)


async def results(channel, task):
    """The instances of all parts, after the last one has ended."""
    while await pages(channel, task, LIVE):
        await asyncio.sleep(0.05)
    # A list has only the beginning of a large result.
    get = lambda part: AdminServiceStub(channel).GetInstance(admin.GetInstanceRequest(instance_id=part.instance_id))
    return [(await get(part)).instance if part.truncated else part for part in await pages(channel, task, [])]


async def pages(channel, task, states):
    found, token = [], None
    while token != '':
        page = await AdminServiceStub(channel).ListInstances(
            admin.ListInstancesRequest(parent=task.instance_id, states=states, page_size=1_000, page_token=token or ''))
        found.extend(page.instances)
        token = page.next_page_token
    return found
