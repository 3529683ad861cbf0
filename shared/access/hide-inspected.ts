import type protobuf from 'protobufjs';
import type { FailureCause__Output } from '../grpc/generated/lts/v1/FailureCause.ts';
import type { Attempt__Output } from '../grpc/generated/lts/v1/Attempt.ts';
import type { Instance__Output } from '../grpc/generated/lts/v1/Instance.ts';
import type { Job__Output } from '../grpc/generated/lts/v1/Job.ts';
import type { JobResult__Output } from '../grpc/generated/lts/v1/JobResult.ts';
import type { Schedule__Output } from '../grpc/generated/lts/v1/Schedule.ts';
import { withoutOutput } from '../job/failure-output.ts';
import { needsInspect, withoutInspected } from '../job/job-tree.ts';
import type { Message } from './rpc-row.ts';

/** A type of message with values that need the role `inspect`. */
interface Hider<Value> {
  /** The group whose rights apply. Undefined means all groups of the request. */
  group(value: Value): string | undefined;
  /** The fields as callers without the role see them. */
  hidden(value: Value): Partial<Value>;
}

const hider = <Value>(given: Hider<Value>): Hider<Message> => given as unknown as Hider<Message>;

/** Hiders by type name. They apply wherever such a message occurs in a response, so no method can forget them. */
const hiders: Readonly<Record<string, Hider<Message>>> = {
  Job: hider<Job__Output>({ group: (job) => job.node_group, hidden: withoutInspected }),
  Instance: hider<Instance__Output>({
    group: ({ job }) => job?.node_group,
    hidden: ({ message }) => ({ message: withoutOutput(message), job_incomplete: true, run_state: null }),
  }),
  Schedule: hider<Schedule__Output>({
    group: ({ job }) => job?.node_group,
    hidden: ({ job }) => ({ job_incomplete: true, payloads_hidden: needsInspect(job ?? {}) }),
  }),
  Attempt: hider<Attempt__Output>({
    group: () => undefined,
    hidden: ({ message, late_message: late }) => ({
      message: withoutOutput(message),
      late_message: withoutOutput(late),
    }),
  }),
  JobResult: hider<JobResult__Output>({
    group: (result) => result.submit_node_group,
    hidden: ({ message }) => ({ message: withoutOutput(message) }),
  }),
  FailureCause: hider<FailureCause__Output>({
    group: ({ types }) => (types.length === 1 ? types[0]?.node_group : undefined),
    hidden: ({ message }) => ({ message: withoutOutput(message) }),
  }),
};

const messageFields = (type: protobuf.Type): [string, protobuf.Type][] =>
  type.fieldsArray.flatMap(({ name, resolvedType: inner }) => (inner && 'fields' in inner ? [[name, inner]] : []));

const showsInspectedCache = new Map<protobuf.Type, boolean>();

/** Whether messages of a type can have values that need the role `inspect`. */
export function showsInspected(type: protobuf.Type): boolean {
  let shows = showsInspectedCache.get(type);
  if (shows === undefined) {
    showsInspectedCache.set(type, false);
    shows = Object.hasOwn(hiders, type.name) || messageFields(type).some(([, inner]) => showsInspected(inner));
    showsInspectedCache.set(type, shows);
  }
  return shows;
}

/** A response without the values of the groups that its caller may not inspect. */
export function hideInspected(
  type: protobuf.Type,
  message: Message,
  mayInspect: (group: string | undefined) => boolean,
): Message {
  const own = Object.hasOwn(hiders, type.name) ? hiders[type.name] : undefined;
  if (own !== undefined && mayInspect(own.group(message))) return message;
  const shown = { ...message, ...own?.hidden(message) };
  // The hider of a job covers its steps.
  if (type.name === 'Job') return shown;
  for (const [name, inner] of messageFields(type)) {
    const value = shown[name] as Message | Message[] | null | undefined;
    if (!value || !showsInspected(inner)) continue;
    const hide = (each: Message): Message => hideInspected(inner, each, mayInspect);
    shown[name] = Array.isArray(value) ? value.map(hide) : hide(value);
  }
  return shown;
}
