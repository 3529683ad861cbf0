/** Completes the short forms of requests, before the access checks: short jobs, and a run that is named by its id alone. */
import type { Caller } from '../access/caller.ts';
import { requireRunGroup } from '../access/group-guard.ts';
import { type Message, type Rpc, textIn } from '../access/rpc-row.ts';
import { rpcAt } from '../access/rpc-table.ts';
import type { GroupOf } from '../access/submit-guard.ts';
import { LtsError } from '../errors/lts-error.ts';
import { isId } from '../ids.ts';
import { refuse } from '../job/field-checks.ts';
import { expandJob } from '../job/short/expand-job.ts';
import { mapField } from './codecs/job-codec.ts';
import { bytesOfRequest, methodNamed, requireReadable, typesOf } from './contract.ts';

/** A message, or its bytes where a gateway passes it on. */
type Request = Message | Buffer;

export interface ShortRequestDeps {
  groupOf: GroupOf;
  /** Makes a UUIDv7 by the clock of the server. */
  newId: () => string;
}

/** Returns the request in its full form. Rejects with INSTANCE_NOT_FOUND, INVALID_ARGUMENT or NOT_PERMITTED. */
export function expandRequest(
  deps: ShortRequestDeps,
  path: string,
  request: Request,
  caller: Caller | undefined,
): Request | Promise<Request> {
  const rpc = rpcAt(path);
  if (rpc?.scope === 'jobs') return withSubmittedJobs(request as Message, deps.newId);
  if (rpc === undefined) return request;
  const { job, jobs, instance_id: id } = typesOf(rpc.name).request.fields;
  const jobField = job ?? jobs;
  if (jobField !== undefined) return withSchedules(rpc, request, jobField.id, deps.newId);
  if (typeof rpc.scope === 'string') return request;
  // Reads find a run without its group, and the id of a new run names no existing one.
  if (id === undefined || rpc.effect === 'read' || rpc.idField === 'instance_id') return request;
  const message = decoded(rpc, request);
  const isIdAlone = textIn(message, 'instance_id') !== '' && textIn(message, rpc.scope.group) === '';
  return isIdAlone ? withGroup(deps, rpc, request, caller) : request;
}

function decoded({ name }: Rpc, request: Request): Message {
  const message = Buffer.isBuffer(request) ? methodNamed(name).requestDeserialize(request) : request;
  requireReadable(message);
  return message as Message;
}

function withSubmittedJobs(request: Message, newId: () => string): Message {
  const { job, jobs } = request;
  if (Buffer.isBuffer(job)) return { ...request, job: expandJob(job, 'submit', newId) };
  // A larger batch is refused as a whole.
  if (!Array.isArray(jobs) || jobs.length > 1_000) return request;
  return { ...request, jobs: (jobs as Buffer[]).map((each) => expandJob(each, 'submit', newId)) };
}

const fullNames: ReadonlyMap<string, string> = new Map([
  ['payload_text', 'payload'],
  ['delay', 'trigger_time'],
]);

function withSchedules(rpc: Rpc, request: Request, jobField: number, newId: () => string): Request {
  const message = decoded(rpc, request);
  const given = bytesOfRequest(message);
  if (given === undefined) return request;
  const ownId = textIn(message, rpc.idField);
  const use = rpc.name === 'ScheduleService/PutSchedule' ? 'put' : 'jobs' in message ? 'define' : 'update';
  let bytes = mapField(given, [jobField], (job) => expandJob(job, use, isId(ownId) ? () => ownId : newId));
  const { fields } = typesOf(rpc.name).request.fields;
  if (fields !== undefined)
    bytes = mapField(bytes, [fields.id], (name) => {
      const full = fullNames.get(name.toString());
      return full === undefined ? name : Buffer.from(full);
    });
  if (bytes === given) return request;
  return Buffer.isBuffer(request) ? bytes : decoded(rpc, bytes);
}

async function withGroup({ groupOf }: ShortRequestDeps, rpc: Rpc, request: Request, caller?: Caller): Promise<Request> {
  const id = textIn(decoded(rpc, request), 'instance_id');
  if (!isId(id)) refuse('instance_id', id, 'use the UUIDv7 that submit gave');
  const group = await groupOf(id);
  if (group === undefined)
    throw new LtsError(
      'INSTANCE_NOT_FOUND',
      `there is no instance ${id}; check the id. A schedule needs task_id and node_group`,
    );
  if (caller !== undefined) requireRunGroup(caller, rpc, id, group);
  const added = { node_group: group };
  // Appending a field to a message sets it.
  return Buffer.isBuffer(request)
    ? Buffer.concat([request, methodNamed(rpc.name).requestSerialize(added)])
    : { ...request, ...added };
}
