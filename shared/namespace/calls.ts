import type { Message } from '../access/rpc-row.ts';
import { rpcNamed } from '../access/rpc-table.ts';
import { withDefaults } from '../catalog/entries.ts';
import { catalogKinds } from '../catalog/kinds.ts';
import { LtsError } from '../errors/lts-error.ts';
import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../grpc/methods.ts';
import { entryInNamespace, entryNameInNamespace, groupInNamespace, jobInNamespace } from './groups.ts';
import { narrowedAnswer, narrowedList } from './lists.ts';
import { inNamespace, isInNamespace } from './names.ts';

/** The contract names all fields with groups alike, also those that no permission depends on. */
const groupFieldForm = /(?:^|_)node_groups?$/;
/** Fields whose messages name groups themselves. */
const messageFields = new Set(['failure_handlers', 'poll', 'ends', 'extends', 'runs']);

/**
 * Makes a call within a namespace: groups get their prefix, and lists and runs of other namespaces are left out. Rejects
 * with INVALID_ARGUMENT, INSTANCE_NOT_FOUND, and the errors of `send`.
 */
export function callInNamespace<Name extends UnaryName>(
  namespace: string,
  name: Name,
  request: RequestOf<Name>,
  send: (request: RequestOf<Name>) => Promise<ResponseOf<Name>>,
): Promise<ResponseOf<Name>> {
  if (namespace === '') return send(request);
  const rpc = rpcNamed(name);
  const call = async (): Promise<unknown> => {
    const full = (rpc.scope === 'entry' ? entryRequest : groupRequest)(namespace, request as Message);
    if (name.startsWith('ScheduleService/Preview')) Object.assign(full, { namespace });
    const response = (await send(narrowedList(namespace, rpc, full) as RequestOf<Name>)) as object;
    if (name === 'AdminService/GetInstance')
      requireOwnRun(namespace, response as ResponseOf<'AdminService/GetInstance'>);
    return narrowedAnswer(namespace, rpc, full, response as Message);
  };
  return call() as Promise<ResponseOf<Name>>;
}

function groupRequest(namespace: string, request: Message): Message {
  const fullValue = (field: string, value: unknown): unknown => {
    if (Array.isArray(value)) return value.map((each) => fullValue(field, each));
    if (value && (field === 'job' || field === 'jobs')) return jobInNamespace(namespace, value as Job);
    if (value && messageFields.has(field)) return groupRequest(namespace, value as Message);
    return typeof value === 'string' && groupFieldForm.test(field) ? groupInNamespace(namespace, value, field) : value;
  };
  return Object.fromEntries(Object.entries(request).map(([field, value]) => [field, fullValue(field, value)]));
}

function entryRequest(namespace: string, request: Message): Message {
  const { name, prefix, value } = request as { name?: string; prefix?: string; value?: Record<string, Message> };
  const kind = catalogKinds.find((each) => each.name === request['kind'] || value?.[each.name]);
  if (kind?.groupField === undefined) return request;
  if (name === undefined) return { ...request, prefix: inNamespace(namespace, prefix || `${namespace}:`) };
  const given = value?.[kind.name];
  return {
    ...request,
    name: entryNameInNamespace(namespace, kind, name),
    ...(given && { value: { [kind.name]: entryInNamespace(namespace, kind, withDefaults(kind, given)) } }),
  };
}

/** Hides a run that was named by its id alone. Commands that change a run read it first, to learn its group. */
function requireOwnRun(namespace: string, { instance }: ResponseOf<'AdminService/GetInstance'>): void {
  const group = instance?.job?.node_group;
  if (group === undefined || isInNamespace(namespace, group)) return;
  throw new LtsError(
    'INSTANCE_NOT_FOUND',
    `run ${instance?.instance_id} is of group ${group}, which is not in the namespace ${namespace}`,
  );
}
