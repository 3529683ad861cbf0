import type { Database, Statement } from 'better-sqlite3';
import { idFromBytes, idToBytes } from '../../../../../shared/ids.ts';
import type {
  IgnoredSubmit,
  AttemptRow,
  IdPage,
  IdRange,
  InstanceFilter,
  InstanceRow,
  KnownState,
  LivePage,
  PartCount,
  PartOutline,
} from '../../status-store.ts';
import { stateCodes, stateOf } from '../../common/codes.ts';
import {
  type AttemptColumns,
  toAttemptRow,
  type InstanceColumns,
  toInstanceRow,
} from '../../common/instance-columns.ts';
import {
  countSearch,
  maxOutlineBytes,
  maxOutlineRows,
  type OutlineColumns,
  outlineSearch,
  toOutline,
} from '../../common/part-outlines.ts';
import { isOpen, page, pageBytes, pageByTask, rowBytes } from '../../page.ts';
import { ChosenGroups } from './chosen-groups.ts';
import { answers } from '../commit/known-ids.ts';
import { isOfTask, maxEntries, RunSearch } from '../search/run-search.ts';

/** Approximate maximum number of instances that one page of a list scans. */
const maxScannedRows = 10_000;
/** Number of rows that one page of all instances scans. Not all rows are instances. */
const scanRows = 5_000;
/** Maximum number of instances that a search requests at once. It requests more and more while few of them match. */
const maxBatchRows = 2_000;

interface InstanceData extends InstanceColumns {
  id: Buffer;
  state: number;
  blocked: number;
}

/** The table that names an instance determines its state. See the first migration. */
const stateColumn = `CASE WHEN e.seq IS NOT NULL THEN e.state WHEN x.seq IS NOT NULL THEN ${stateCodes.EXECUTING} + (x.cancelling = 1)
  WHEN r.seq IS NOT NULL THEN ${stateCodes.READY} ELSE ${stateCodes.WAITING} END`;

const columns = `i.seq, i.id, g.name AS nodeGroup, i.task_id AS taskId, i.type, i.policy, i.priority, i.created_at AS createdAt,
  coalesce(t.due_at, i.due_at) AS dueAt, i.due_at AS scheduledAt, coalesce(e.ended_at, 0) AS endedAt, ${stateColumn} AS state,
  e.seq IS NULL AND t.seq IS NULL AS blocked,
  coalesce(e.attempts, x.attempt, r.attempts, w.attempts, 0) AS attempts,
  coalesce(e.retry_times, x.retry_times, r.retry_times, w.retry_times, 0) AS retryTimes,
  coalesce(e.lost_times, x.lost_times, r.lost_times, w.lost_times, 0) AS lostTimes,
  k.node_id AS worker, coalesce(e.assigned_at, x.assigned_at) AS assignedAt,
  coalesce(k.node_id, (SELECT node_id FROM worker WHERE worker_id = e.worker_id)) AS lastWorker,
  coalesce(e.message, (SELECT a.message FROM attempt a WHERE a.seq = i.seq ORDER BY a.attempt DESC LIMIT 1)) AS message,
  CASE WHEN e.seq IS NULL THEN (SELECT a.end_cause FROM attempt a WHERE a.seq = i.seq ORDER BY a.attempt DESC LIMIT 1) ELSE e.end_cause END AS endCause,
  w.in_backoff AS inBackoff, e.dismissal, i.skips_handlers AS skipsHandlers`;

const joins = `JOIN node_group g ON g.group_id = i.group_id
  LEFT JOIN ended e ON e.seq = i.seq
  LEFT JOIN executing x ON x.seq = i.seq
  LEFT JOIN task t ON e.seq IS NULL AND t.group_id = i.group_id AND t.task_id = i.task_id AND t.seq = i.seq
  LEFT JOIN ready r ON r.group_id = i.group_id AND r.priority = i.priority AND r.due_at = t.due_at AND r.seq = i.seq
  LEFT JOIN waiting w ON w.part = g.part AND w.due_at = t.due_at AND w.seq = i.seq
  LEFT JOIN worker k ON k.worker_id = x.worker_id`;

/** Rows with a higher answer are ignored duplicates and schedules, not instances. */
const isInstance = `i.answer < ${answers.duplicate}`;

const oneSelect = `SELECT ${columns}, e.result, i.job, s.is_asleep AS isAsleep, coalesce(s.signals, e.signals) AS signals,
  coalesce(s.checkpoint, e.checkpoint) AS checkpoint, coalesce(s.unseen, e.unseen) AS unseen, s.signal_times AS signalTimes
  FROM instance i ${joins} LEFT JOIN run_state s ON s.seq = i.seq`;

const allSelect = `SELECT ${columns}, NULL AS job FROM instance i ${joins} WHERE i.seq >= ? AND i.seq < ? AND ${isInstance} ORDER BY i.seq DESC LIMIT ?`;

const isFitting = `${isInstance} AND (@groups = '' OR i.group_id IN (SELECT value FROM json_each(@groups))) AND (@taskId = '' OR ${isOfTask}) AND (@type = '' OR i.type = @type)
    AND (@states = '[]' OR ${stateColumn} IN (SELECT value FROM json_each(@states)))
    AND (@worker = '' OR @worker = (SELECT node_id FROM worker WHERE worker_id = coalesce(e.worker_id, x.worker_id)))
    AND coalesce(e.ended_at, t.due_at, i.due_at) >= @from AND coalesce(e.ended_at, t.due_at, i.due_at) < @until`;

/** Selects the matching rows among some arrivals, in order. */
const fittingSelect = `SELECT ${columns}, NULL AS job FROM json_each(@seqs) v CROSS JOIN instance i ON i.seq = v.value ${joins}
  WHERE ${isFitting} LIMIT @limit`;

/** Selects the matching rows of a range of ids. */
const byIdsSelect = `SELECT ${columns}, NULL AS job FROM (SELECT seq FROM instance WHERE id >= @first AND id < @last ORDER BY id DESC) v
  CROSS JOIN instance i ON i.seq = v.seq ${joins} WHERE ${isFitting} ORDER BY i.id DESC LIMIT @limit`;

const outlinesSelect = `SELECT i.seq, i.id, i.task_id AS taskId, i.type, i.policy, e.state, e.checkpoint IS NOT NULL AS hadCheckpoint,
    CAST(substr(i.job, nullif(instr(i.job, @addedBy), 0) + 2, 36) AS TEXT) AS addedBy, length(i.job) AS bytes
  FROM instance i LEFT JOIN ended e ON e.seq = i.seq
  WHERE i.id >= unhex(@from, '-') AND i.id < unhex(@before, '-') AND ${isInstance} ORDER BY i.id DESC LIMIT ${maxOutlineRows}`;

const partCountSelect = `SELECT count(*) AS stored, count(e.seq) AS ended,
    count(*) FILTER (WHERE e.state = ${stateCodes.SUCCEEDED}) AS succeeded
  FROM instance i LEFT JOIN ended e ON e.seq = i.seq
  WHERE i.id >= unhex(@from, '-') AND i.id < unhex(@before, '-') AND ${isInstance}
    AND substr(i.task_id, 1, length(@keyStart)) = @keyStart`;

const statesSelect = `SELECT i.id, g.name AS nodeGroup, i.created_at AS createdAt, ${stateColumn} AS state
  FROM json_each(?) v CROSS JOIN instance i ON i.id = unhex(v.value, '-') ${joins} WHERE ${isInstance}`;

const jobsSelect = `SELECT coalesce(i.job, x'') FROM json_each(?) v LEFT JOIN instance i ON i.id = unhex(v.value, '-')`;

/** Selects the current and the blocked instances of each task, in the order of the tasks of a group. */
const liveSelect = `SELECT ${columns}, NULL AS job, v.task_id AS taskKey
  FROM (SELECT group_id, task_id, seq, next_seq FROM task WHERE group_id = (SELECT group_id FROM node_group WHERE name = @nodeGroup) AND task_id > @after
    AND task_id < @before ORDER BY task_id LIMIT @limit) v CROSS JOIN instance i ON i.seq IN (SELECT v.seq UNION ALL SELECT v.next_seq
    UNION ALL SELECT seq FROM task_line WHERE group_id = v.group_id AND task_id = v.task_id) ${joins} ORDER BY v.task_id, i.seq`;

const attemptColumns = `coalesce(k.node_id, '') AS worker, coalesce(k.incarnation, '') AS incarnation, a.fence, a.assigned_at AS assignedAt`;

const attemptSelect = `SELECT a.attempt, ${attemptColumns}, a.started_at AS startedAt, a.ended_at AS endedAt, a.outcome, a.message, a.end_cause AS endCause, a.truncated,
      a.late_outcome AS lateOutcome, coalesce(a.late_message, '') AS lateMessage
    FROM attempt a LEFT JOIN worker k USING (worker_id) WHERE a.seq = @seq
  UNION ALL SELECT a.attempts, ${attemptColumns}, a.started_at, a.ended_at, a.outcome, a.message, a.end_cause, a.truncated, a.late_outcome, coalesce(a.late_message, '')
    FROM ended a LEFT JOIN worker k USING (worker_id) WHERE a.seq = @seq AND a.worker_id IS NOT NULL
  UNION ALL SELECT a.attempt, ${attemptColumns}, 0, 0, NULL, '', NULL, 0, NULL, ''
    FROM executing a LEFT JOIN worker k USING (worker_id) WHERE a.seq = @seq
  ORDER BY 1`;

/** Reads of instances and their attempts. */
export class InstanceReads {
  readonly #byId: Statement<[string], InstanceData>;
  readonly #bySeq: Statement<[number], InstanceData>;
  readonly #liveTask: Statement<[{ nodeGroup: string; taskId: string }], number | null>;
  readonly #all: Statement<[number, number, number], InstanceData>;
  readonly #scanEnd: Statement<[number, number], number>;
  readonly #fitting: Statement<[object], InstanceData>;
  readonly #byIds: Statement<[object], InstanceData>;
  readonly #partCount: Statement<[object], PartCount>;
  readonly #outlines: Statement<[object], OutlineColumns & { id: Buffer; bytes: number }>;
  readonly #states: Statement<[string], Pick<InstanceData, keyof KnownState>>;
  readonly #ignored: Statement<[string], { type: string; related: Buffer }>;
  readonly #jobs: Statement<[string], Buffer>;
  readonly #rangeEnd: Statement<[Buffer, Buffer, number], Buffer>;
  readonly #search: RunSearch;
  readonly #groups: ChosenGroups;
  readonly #atOnce: (read: () => unknown) => unknown;
  readonly #attempts: Statement<[{ seq: number }], AttemptColumns>;
  readonly #seqById: Statement<[string], number>;
  readonly #knownSince: Statement<[], number>;
  readonly #oldest: Statement<[], number>;
  readonly #live: Statement<
    [{ nodeGroup: string; after: string; before: string | Buffer; limit: number }],
    InstanceData & { taskKey: string }
  >;

  constructor(db: Database) {
    this.#byId = db.prepare(`${oneSelect} WHERE i.id = unhex(?, '-') AND ${isInstance}`);
    this.#bySeq = db.prepare(`${oneSelect} WHERE i.seq = ?`);
    const live = (where: string) =>
      `SELECT coalesce(next_seq, seq) AS live FROM node_group JOIN task USING (group_id) WHERE name = @nodeGroup AND ${where}`;
    const runs = (mark: string) =>
      live(`task_id >= '${mark}' || @taskId || '#' AND task_id < '${mark}' || @taskId || '$'`);
    this.#liveTask = db
      .prepare<[{ nodeGroup: string; taskId: string }], number | null>(
        `SELECT max(live) FROM (${live('task_id = @taskId')} UNION ALL ${runs('#')} UNION ALL ${runs('$')})`,
      )
      .pluck();
    this.#all = db.prepare(allSelect);
    this.#scanEnd = db
      .prepare<[number, number], number>('SELECT seq FROM instance WHERE seq < ? ORDER BY seq DESC LIMIT 1 OFFSET ?')
      .pluck();
    this.#fitting = db.prepare(fittingSelect);
    this.#byIds = db.prepare(byIdsSelect);
    this.#outlines = db.prepare(outlinesSelect);
    this.#partCount = db.prepare(partCountSelect);
    this.#states = db.prepare(statesSelect);
    this.#ignored = db.prepare(
      `SELECT type, related_id AS related FROM instance WHERE id = unhex(?, '-') AND answer = ${answers.duplicate}`,
    );
    this.#jobs = db.prepare<[string], Buffer>(jobsSelect).pluck();
    this.#rangeEnd = db
      .prepare<[Buffer, Buffer, number], Buffer>(
        'SELECT id FROM instance WHERE id >= ? AND id < ? ORDER BY id DESC LIMIT 1 OFFSET ?',
      )
      .pluck();
    this.#search = new RunSearch(db);
    this.#groups = new ChosenGroups(db);
    this.#atOnce = db.transaction((read: () => unknown) => read());
    this.#attempts = db.prepare(attemptSelect);
    this.#live = db.prepare(liveSelect);
    this.#knownSince = db.prepare<[], number>('SELECT known_since FROM counter').pluck();
    this.#oldest = db
      .prepare<[], number>(
        'SELECT created_at FROM instance WHERE seq > (SELECT purged_seq FROM counter) ORDER BY seq LIMIT 1',
      )
      .pluck();
    this.#seqById = db.prepare<[string], number>("SELECT seq FROM instance WHERE id = unhex(?, '-')").pluck();
  }

  findById(id: string): InstanceRow | undefined {
    return instanceRow(this.#byId.get(id));
  }

  /** Finds the newest live instance of a task. */
  findLive(nodeGroup: string, taskId: string): InstanceRow | undefined {
    const seq = this.#liveTask.get({ nodeGroup, taskId });
    return seq === undefined || seq === null ? undefined : instanceRow(this.#bySeq.get(seq));
  }

  /** Makes one step of the search for the newest run of a task. `nextBefore` is where the next step continues. */
  searchTask(
    nodeGroup: string,
    taskId: string,
    before: number,
  ): { row: InstanceRow | undefined; nextBefore: number | undefined } {
    const { rows, nextBefore } = this.listInstances({ nodeGroup, taskId, states: [], before, limit: 1 });
    return { row: rows[0] && instanceRow(this.#bySeq.get(rows[0].seq)), nextBefore };
  }

  /** Lists instances in one transaction. Otherwise a run that moves between tables could appear in neither. */
  listInstances(filter: InstanceFilter): { rows: InstanceRow[]; nextBefore: number | undefined } {
    return this.#atOnce(() => this.#list(filter)) as ReturnType<InstanceReads['listInstances']>;
  }

  #list(filter: InstanceFilter): { rows: InstanceRow[]; nextBefore: number | undefined } {
    const { before = Number.MAX_SAFE_INTEGER, limit } = filter;
    const place = { reached: before };
    const found = isOpen(filter) ? this.#allBefore(place, limit) : this.#fittingOf(filter, place);
    const { rows, full } = page(found, limit, ({ message }) => message);
    return {
      rows: rows.map((row) => instanceRow(row)),
      nextBefore: full ? rows.at(-1)?.seq : place.reached || undefined,
    };
  }

  *#allBefore(place: { reached: number }, limit: number): Generator<InstanceData> {
    const before = place.reached;
    place.reached = this.#scanEnd.get(before, scanRows - 1) ?? 0;
    yield* this.#all.iterate(place.reached, before, limit);
  }

  /** Scans a bounded number of rows and returns the matching ones. `place` says how far it got. */
  *#fittingOf(filter: InstanceFilter, place: { reached: number }): Generator<InstanceData> {
    const { nodeGroup, taskId, type = '', worker = '', from = -Infinity, until = Infinity, limit } = filter;
    const groups = this.#groups.ids(nodeGroup);
    const values = { groups, taskId, type, worker, from, until, limit, states: statesOf(filter) };
    const lastMark = this.#search.entriesRead + maxEntries;
    let want = limit;
    for (let scanned = 0; scanned < maxScannedRows && place.reached > 0; scanned += want) {
      const { seqs, reached } = this.#search.next(filter, { before: place.reached, want });
      if (seqs.length > 0) yield* this.#fitting.all({ ...values, seqs: JSON.stringify(seqs) });
      place.reached = reached;
      if (this.#search.entriesRead >= lastMark) return;
      want = Math.min(4 * want, maxBatchRows);
    }
  }

  /** Lists the instances of a range of ids, of which it scans a bounded number. */
  listByIds(filter: Omit<InstanceFilter, 'before'>, range: IdRange): IdPage {
    const { nodeGroup, taskId, type = '', worker = '', from = -Infinity, until = Infinity, limit } = filter;
    const last = idToBytes(range.before);
    // All rows in the range are joined before the page is cut off.
    const scanned = filter.states.length === 0 && worker === '' ? limit : maxScannedRows;
    const end = this.#rangeEnd.get(idToBytes(range.from), last, scanned - 1);
    const groups = this.#groups.ids(nodeGroup);
    const values = { groups, taskId, type, worker, from, until, limit, states: statesOf(filter) };
    const found = this.#byIds.iterate({ ...values, first: end ?? idToBytes(range.from), last });
    const { rows, full } = page(found, limit, ({ message }) => message);
    const next = full ? rows.at(-1)?.id : end;
    return { rows: rows.map((row) => instanceRow(row)), nextBefore: next && idFromBytes(next) };
  }

  countParts(runId: string): PartCount {
    return this.#partCount.get(countSearch(runId)) as PartCount;
  }

  listPartOutlines(runId: string, beforeId?: string): PartOutline[] {
    const parts: PartOutline[] = [];
    let bytes = 0;
    for (const data of this.#outlines.iterate(outlineSearch(runId, beforeId))) {
      parts.push(toOutline(idFromBytes(data.id), data));
      if ((bytes += data.bytes) >= maxOutlineBytes) break;
    }
    return parts;
  }

  findInstances(ids: readonly string[]): (InstanceRow | undefined)[] {
    const rows: (InstanceRow | undefined)[] = [];
    this.#atOnce(() => {
      for (let bytes = 0; rows.length < ids.length && bytes < pageBytes;) {
        const row = this.findById(ids[rows.length] ?? '');
        if (row !== undefined) Object.assign(row, { runState: undefined, job: row.endedAt > 0 ? row.job : undefined });
        bytes += rowBytes + (row?.job?.length ?? 0) + Buffer.byteLength(row?.message ?? '');
        rows.push(row);
      }
    });
    return rows;
  }

  findIgnored(id: string): IgnoredSubmit | undefined {
    const row = this.#ignored.get(id);
    return row && { type: row.type, existingId: idFromBytes(row.related) };
  }

  findStates(ids: readonly string[]): KnownState[] {
    const found = this.#states.all(JSON.stringify(ids));
    return found.map((row) => ({ ...row, id: idFromBytes(row.id), state: stateOf(row.state) }));
  }

  findJobs(ids: readonly string[]): Buffer[] {
    return page(this.#jobs.iterate(JSON.stringify(ids)), ids.length, (job) => job).rows;
  }

  listLive(nodeGroup: string, after: string, limit: number, beforeKey?: string): LivePage {
    // A blob sorts after every text.
    const before = beforeKey ?? Buffer.alloc(1);
    return pageByTask(this.#live.all({ nodeGroup, after, before, limit }), limit, (row) => instanceRow(row));
  }

  /** Ignores long-lived runs that a purge has passed. */
  knownSince(): number {
    return this.#knownSince.get() ?? 0;
  }

  oldestArrival(): number | undefined {
    return this.#oldest.get();
  }

  listAttempts(id: string): AttemptRow[] {
    const seq = this.#seqById.get(id);
    if (seq === undefined) return [];
    return this.#attempts.all({ seq }).map(toAttemptRow);
  }
}

function statesOf({ states }: Pick<InstanceFilter, 'states'>): string {
  return JSON.stringify(states.map((state) => stateCodes[state]));
}

function instanceRow(row: InstanceData): InstanceRow;
function instanceRow(row: InstanceData | undefined): InstanceRow | undefined;
function instanceRow(data: InstanceData | undefined): InstanceRow | undefined {
  return (
    data && toInstanceRow(data, { id: idFromBytes(data.id), state: stateOf(data.state), blocked: data.blocked === 1 })
  );
}
