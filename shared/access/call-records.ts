import type { LtsError } from '../errors/lts-error.ts';
import { methodNamed, unreadable } from '../grpc/contract.ts';
import type { IncomingCall } from '../grpc/handlers.ts';
import { auditValue } from './audit-value.ts';
import { isFromGateway, originOf } from './passed-caller.ts';
import { groupIn, isChange, type Message, type Rpc } from './rpc-row.ts';
import { rpcAt } from './rpc-table.ts';
import { withValueHidden } from '../catalog/entries.ts';

const minuteMs = 60_000;
/** Maximum refused changes per caller and minute that get a record each. Further ones are counted. */
export const maxRefusedRecords = 20;
/** Maximum number of counters between two calls of `take`. Beyond this, callers share a counter. */
const maxCounts = 10_000;

/** An audit record, without the fields that a tracker adds. */
export interface CallRecord {
  /** Milliseconds since 1970 UTC. For a count, the start of its minute. */
  at: number;
  /** Name in the token of the caller. Empty if the cluster asks for no tokens. */
  caller: string;
  /** Name in the token of the gateway that passed the call on. Empty if there was none. */
  via: string;
  address: string;
  /** Name of the RPC, such as DeleteSchedule. */
  method: string;
  nodeGroup: string;
  /** The task, instance or node that the call targets. */
  target: string;
  /** A JSON text. Empty if unknown. */
  newValue: string;
  /** Reason of the failure. Empty after success. */
  reason: string;
  message: string;
  /** Number of jobs or calls if the record is a count, otherwise 0. */
  jobs: number;
}

/** The record of a change that has succeeded. Undefined for other calls, and for dry runs. */
export function recordOf(call: IncomingCall, at: number): CallRecord | undefined {
  const rpc = rpcAt(call.getPath());
  if (rpc === undefined || !isChange(rpc)) return undefined;
  const request = messageOf(rpc, call.request);
  if (rpc.dryRun !== undefined && request[rpc.dryRun] === true) return undefined;
  const field = rpc.target?.find((name) => targetText(request[name]) !== '');
  const groupField = typeof rpc.scope === 'string' ? undefined : rpc.scope.group;
  const shown = rpc.scope === 'entry' ? withValueHidden(request) : request;
  const asked = Object.entries(shown).filter(
    ([name]) => ![field, groupField, 'expected_limits', 'expected_roles'].includes(name),
  );
  return {
    ...blankRecord,
    ...originOf(call),
    at,
    method: rpc.method,
    nodeGroup: groupIn(rpc, request),
    target: field === undefined ? '' : targetText(request[field]),
    newValue: auditValue(Object.fromEntries(asked)),
  };
}

/** Returns the record with the outcome of its call. */
export function withOutcome(record: CallRecord, error: LtsError | undefined, at: number): CallRecord {
  return { ...record, at, reason: error?.reason ?? '', message: error?.message ?? '' };
}

/**
 * Counts, by caller and minute, the events that are too frequent for a record each: submitted jobs, guesses of hidden
 * values, and refused calls. Callers without tokens have no names, and are not counted.
 */
export class CallCounts {
  readonly #counts = new Map<string, CallRecord>();
  /** Refused changes that got a record in the current minute, by caller. */
  #recorded = { minute: 0, byCaller: new Map<string, number>() };

  /** Counts a call that is handled. A gateway counts those of its callers itself. */
  recordHandled(call: IncomingCall, request: unknown, now: number): void {
    const rpc = rpcAt(call.getPath());
    if ((rpc?.effect === 'submit' || rpc?.effect === 'probe') && !isFromGateway(call))
      this.#count(call, rpc, now, undefined, rpc.effect === 'submit' ? jobsIn(request) : 1);
  }

  /**
   * Records a call that was refused with NOT_PERMITTED. Returns its record if it was a change, unless its caller has
   * too many.
   *
   * @param jobs number of refused jobs of a batch. Default: all
   */
  recordRefused(call: IncomingCall, error: LtsError, now: number, jobs?: number): CallRecord | undefined {
    const rpc = rpcAt(call.getPath());
    if (rpc === undefined) return undefined;
    const record = isChange(rpc) && this.#mayRecord(originOf(call).caller, now) ? recordOf(call, now) : undefined;
    if (record !== undefined) return withOutcome(record, error, now);
    this.#count(call, rpc, now, error, jobs ?? (rpc.effect === 'submit' ? jobsIn(call.request) : 1));
    return undefined;
  }

  /** Removes and returns the counts of the minutes that are over by `now`. */
  take(now: number): CallRecord[] {
    const over = [...this.#counts].filter(([, { at }]) => at + minuteMs <= now);
    for (const [key] of over) this.#counts.delete(key);
    return over.map(([, count]) => count);
  }

  #mayRecord(caller: string, now: number): boolean {
    const minute = now - (now % minuteMs);
    if (this.#recorded.minute !== minute) this.#recorded = { minute, byCaller: new Map() };
    const { byCaller } = this.#recorded;
    const count = byCaller.get(caller) ?? 0;
    if (count >= maxRefusedRecords || byCaller.size >= maxCounts) return false;
    byCaller.set(caller, count + 1);
    return true;
  }

  #count(call: IncomingCall, rpc: Rpc, now: number, error: LtsError | undefined, amount: number): void {
    const origin = originOf(call);
    if (origin.caller === '') return;
    const at = now - (now % minuteMs);
    const [method, reason] = [rpc.effect === 'submit' ? 'SubmitJobs' : rpc.method, error?.reason ?? ''];
    const keyOf = (caller: string): string => `${at} ${method} ${reason} ${caller}`;
    const hasRoom = this.#counts.size < maxCounts || this.#counts.has(keyOf(origin.caller));
    const caller = hasRoom ? origin.caller : '(others)';
    const count =
      this.#counts.get(keyOf(caller)) ?? withOutcome({ ...blankRecord, ...origin, caller, method }, error, at);
    count.jobs += amount;
    this.#counts.set(keyOf(caller), count);
  }
}

/** A record without content. */
export const blankRecord: CallRecord = {
  at: 0,
  caller: '',
  via: '',
  address: '',
  method: '',
  nodeGroup: '',
  target: '',
  newValue: '',
  reason: '',
  message: '',
  jobs: 0,
};

/** Number of jobs in a request that submits some. */
export function jobsIn(request: unknown): number {
  const { jobs } = (request ?? {}) as { jobs?: unknown };
  return Array.isArray(jobs) ? jobs.length : 1;
}

/** Returns the request as a message. A gateway holds forwarded requests as bytes. */
function messageOf({ name }: Rpc, request: unknown): Message {
  const message: unknown = Buffer.isBuffer(request) ? methodNamed(name).requestDeserialize(request) : request;
  return message === unreadable || message === undefined ? {} : (message as Message);
}

function targetText(value: unknown): string {
  if (!Array.isArray(value)) return typeof value === 'string' ? value : '';
  return value.length === 1 ? String(value[0]) : `${value.length || 'all'} entries`;
}
