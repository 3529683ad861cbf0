import { auditValue, maxAuditValueCharacters } from '../../../../shared/access/audit-value.ts';
import type { SubmittedSchedule } from '../../../../shared/access/schedule-submits.ts';
import {
  blankRecord,
  CallCounts,
  type CallRecord,
  withOutcome,
  recordOf,
} from '../../../../shared/access/call-records.ts';
import { callerOf } from '../../../../shared/access/caller.ts';
import { originOf, requesterOf } from '../../../../shared/access/passed-caller.ts';
import type { Message, Rpc } from '../../../../shared/access/rpc-row.ts';
import { rpcAt } from '../../../../shared/access/rpc-table.ts';
import type { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { CallEnd, IncomingCall } from '../../../../shared/grpc/handlers.ts';
import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { AuditRow, WithAudit } from '../../store/audit-store.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import { toKeyLimits, toLimits } from '../../core/reads/limit-views.ts';
import type { WithStatus } from '../../store/status-store.ts';
import type { UserStore } from '../../store/user-store.ts';
import type { RecordedChange } from '../../features/definitions/applied.ts';
import type { CatalogRequests } from '../../features/definitions/catalog-requests.ts';
import type { NodeDrain } from '../../cluster/node-drain.ts';
import { changedRuns, noRuns } from './changed-runs.ts';
import { unchangedCalls } from './unchanged-calls.ts';

/** The reads that fetch a user's state before a change. */
export type FormerUsers = Pick<UserStore, 'findUser' | 'listSessions'>;

/** RPCs that change a user or end a session. */
const userRpcs: ReadonlySet<string> = new Set(['SetUser', 'DeleteUser', 'EndSession']);

/** Returns the former roles of the user that a request names, or whose session it ends, as JSON. */
async function formerUser(store: FormerUsers, request: Readonly<Record<string, unknown>>): Promise<string> {
  const { session_id: id = '', name = '' } = request;
  if (id !== '') {
    const session = (await store.listSessions()).find((each) => each.id === id);
    return session === undefined ? '' : JSON.stringify({ name: session.name, device: session.device });
  }
  const user = await store.findUser(String(name));
  return user === undefined ? '' : JSON.stringify({ roles: user.roles.split(' ') });
}

export interface AuditDeps {
  store: WithAudit<'appendAudit'> &
    WithStatus<'findSchedule' | 'findKeys' | 'findInstance' | 'findJobs'> & { users: FormerUsers };
  groups: Pick<OwnedGroups, 'groups'>;
  catalogRequests: Pick<CatalogRequests, 'formerValue' | 'auditedGroup'>;
  drain: Pick<NodeDrain, 'groupOf'>;
  clock: Clock;
  log: Logger;
}

type Row = Omit<AuditRow, 'seq'>;

/** Records who changes what. The reply to a change waits for its record. */
export class AuditTrail {
  readonly #deps: AuditDeps;
  readonly #counts = new CallCounts();
  /** Rows for the next batched write. */
  #rows: Row[] = [];
  #writing: Promise<void> | undefined;

  constructor(deps: AuditDeps) {
    this.#deps = deps;
  }

  /** Called before each call is handled. */
  readonly observe = (call: IncomingCall): Promise<CallEnd> | undefined => {
    const { clock, store } = this.#deps;
    const [rpc, record] = [rpcAt(call.getPath()), recordOf(call, clock.now())];
    if (rpc === undefined || record === undefined) return undefined;
    const request = call.request as Message;
    const before = Promise.all([this.#oldValue(record, request), this.#groupOf(rpc, record, request)]);
    return before.then(([oldValue, nodeGroup]) => async (error, reply) => {
      if (error?.reason === 'NOT_PERMITTED') return this.refused(call, error);
      if (error === undefined && (rpc.recordsItself || unchangedCalls.has(call))) return;
      const runs = await changedRuns(store, rpc.name, record, reply).catch(() => noRuns);
      if (runs) await this.append([{ ...withOutcome(record, error, clock.now()), nodeGroup, oldValue, ...runs }]);
    });
  };

  /** Records one change of a call whose row has `recordsItself`. */
  recordChange(call: IncomingCall, { nodeGroup, target, before, after }: RecordedChange): Promise<void> {
    const [at, method] = [this.#deps.clock.now(), rpcAt(call.getPath())?.method ?? ''];
    const [oldValue, newValue] = [auditValue(before), auditValue(after)];
    return this.append([{ ...noRow, ...originOf(call), at, method, nodeGroup, target, oldValue, newValue }]);
  }

  /** Counts the jobs of a call. */
  readonly count = (call: IncomingCall, request: unknown): void =>
    this.#counts.recordHandled(call, request, this.#deps.clock.now());

  /** Records or counts a call that its caller may not make. */
  readonly refused = (call: IncomingCall, error: LtsError, jobs?: number): void => {
    const record = this.#counts.recordRefused(call, error, this.#deps.clock.now(), jobs);
    if (record !== undefined) void this.append([{ ...noRow, ...record }]);
  };

  /** Records a login. Failed attempts go only to the log, since anyone could fill the audit with them. */
  recordLogin(call: IncomingCall, name: string): Promise<void> {
    const { address } = requesterOf(call);
    const via = callerOf(call)?.name ?? '';
    return this.append([{ ...noRow, at: this.#deps.clock.now(), caller: name, via, address, method: 'LogIn' }]);
  }

  /** Stores the counts of all minutes that have ended by `until`. */
  saveCounts(until = this.#deps.clock.now()): Promise<void> {
    return this.append(this.#counts.take(until).map((count) => ({ ...noRow, ...count })));
  }

  /** Records the creators of schedules. */
  readonly recordSchedules = (made: readonly SubmittedSchedule[]): void => {
    const at = this.#deps.clock.now();
    const rows = made.map(({ taskId: target, value: newValue, ...row }) => ({
      ...noRow,
      ...row,
      at,
      target,
      newValue,
      method: 'SubmitJob',
    }));
    void this.append(rows);
  };

  /** Resolves when the records are stored, or when that has failed and the log says so. */
  append(rows: readonly Row[]): Promise<void> {
    if (rows.length === 0) return Promise.resolve();
    this.#rows.push(...rows.map(storable));
    this.#writing ??= Promise.resolve().then(() => this.#write());
    return this.#writing;
  }

  /** Returns the group of the changed object, also if the request does not name it. */
  async #groupOf({ scope }: Rpc, { nodeGroup, target }: CallRecord, request: Message): Promise<string> {
    if (scope === 'entry') return this.#deps.catalogRequests.auditedGroup(request).catch(() => '');
    return scope === 'node' ? this.#deps.drain.groupOf(target) : nodeGroup;
  }

  /** Reads the value that a change replaces. A failed read does not stop the change. */
  async #oldValue({ method, nodeGroup, target: taskId }: CallRecord, request: Message): Promise<string> {
    const { store, groups } = this.#deps;
    if (method === 'SetGroupLimits') return JSON.stringify(toLimits(groups.groups.get(nodeGroup)) ?? {});
    if (method === 'SetKeyLimits') {
      const [row] = await store.status.findKeys(nodeGroup, [taskId], 0).catch(() => []);
      return JSON.stringify(toKeyLimits(row?.ownLimits ?? {}) ?? {});
    }
    if (userRpcs.has(method)) return formerUser(store.users, request).catch(() => '');
    if (method.endsWith('CatalogEntry'))
      return auditValue((await this.#deps.catalogRequests.formerValue(request).catch(() => undefined)) ?? {});
    if (method !== 'UpdateSchedule' && method !== 'DeleteSchedule') return '';
    const found = await store.status.findSchedule(nodeGroup, taskId).catch(() => undefined);
    if (found?.job === undefined) return '';
    const job = Object.entries(readGivenFields(found.job));
    const { job: change, fields = [] } = request as { job?: object | null; fields?: string[] };
    const isChanged = (name: string): boolean =>
      method === 'DeleteSchedule' || fields.includes(name) || auditValue({ [name]: at(change, name) }) !== '';
    return auditValue(Object.fromEntries(job.filter(([name]) => !nameFields.has(name) && isChanged(name))));
  }

  async #write(): Promise<void> {
    const rows = this.#rows;
    this.#rows = [];
    this.#writing = undefined;
    try {
      await this.#deps.store.audit.appendAudit(rows);
    } catch (error) {
      this.#deps.log.error('audit.failed', { lost: rows.length, error });
    }
  }
}

/** Fields of a job that the record has anyway. */
const nameFields = new Set(['task_id', 'node_group', 'instance_id']);

const noRow: Row = { ...blankRecord, ...noRuns, oldValue: '' };

/** Maximum length of a text column. Old and new values have their own limit. */
const maxTextLength = 1_000;

/** Returns the row with its texts truncated, and without characters that a store refuses. */
function storable(row: Row): Row {
  const fit = (name: string, text: string): string => {
    const cut = text.slice(0, name.endsWith('Value') ? maxAuditValueCharacters : maxTextLength);
    // Lone surrogates become U+FFFD in the conversion to bytes.
    return Buffer.from(cut).toString().replaceAll('\0', '\uFFFD');
  };
  const texts = Object.entries(row).map(([name, value]) => [
    name,
    typeof value === 'string' ? fit(name, value) : value,
  ]);
  return Object.fromEntries(texts) as Row;
}

function at(value: object | null | undefined, name: string): unknown {
  return (value as Record<string, unknown> | null | undefined)?.[name];
}
