import type {
  IgnoredSubmit,
  AttemptRow,
  IdPage,
  IdRange,
  InstanceFilter,
  InstanceRow,
  InstanceTarget,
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
import { isOpen, page, pageByTask } from '../../page.ts';
import { codesOf, findRuns } from '../search/find-runs.ts';
import type { RunStatement } from '../connections/ordered-calls.ts';
import { byteLimited } from './page-bytes.ts';
import { sqlCodes } from '../sql-codes.ts';
import { isInBackoff } from '../failures.ts';
import { own } from '../function-sets.ts';

/** Maximum number of instances that one page of a list checks. */
const scanRows = 5_000;
/** Least and greatest number of instances that a search reads at once. The number grows while few of them match. */
const [minBatchRows, maxBatchRows] = [100, 2_000];
/** Maximum number of steps without a match before the caller has to continue the search. */
const maxSteps = 8;

interface InstanceData extends InstanceColumns {
  id: string;
  state: number;
}

interface InstancePage {
  rows: InstanceRow[];
  nextBefore: number | undefined;
}

const columns = `i.seq, i.id, g.name AS "nodeGroup", i.task_id AS "taskId", i.type, i.policy, i.priority, i.created_at AS "createdAt",
  coalesce(l.due_at, i.due_at) AS "dueAt", i.due_at AS "scheduledAt", coalesce(e.ended_at, 0) AS "endedAt", coalesce(e.state, l.state, 0) AS state,
  coalesce(e.attempts, l.attempts, 0) AS attempts, coalesce(e.retry_times, l.retry_times, 0) AS "retryTimes",
  coalesce(e.lost_times, l.lost_times, 0) AS "lostTimes", k.node_id AS worker, coalesce(e.assigned_at, l.assigned_at) AS "assignedAt",
  coalesce(k.node_id, (SELECT node_id FROM lts.worker WHERE worker_id = e.worker_id AND e.outcome IS NOT NULL)) AS "lastWorker",
  coalesce(e.message, (SELECT a.message FROM lts.attempt a WHERE a.id = i.id ORDER BY a.attempt DESC LIMIT 1)) AS message,
  CASE WHEN l.attempts > 0 THEN (SELECT a.end_cause FROM lts.attempt a WHERE a.id = i.id ORDER BY a.attempt DESC LIMIT 1) ELSE e.end_cause END AS "endCause",
  ${isInBackoff} AS "inBackoff", e.dismissal, i.skips_handlers AS "skipsHandlers"`;

/** OFFSET 0 forces the planner to fetch rows by key, whatever the statistics say. */
const joins = `JOIN lts.node_group g USING (group_id)
  LEFT JOIN LATERAL (SELECT * FROM lts.ended WHERE id = i.id OFFSET 0) e ON true
  LEFT JOIN LATERAL (SELECT * FROM lts.live WHERE seq = i.seq OFFSET 0) l ON true
  LEFT JOIN lts.worker k ON k.worker_id = l.worker_id AND l.state >= ${stateCodes.EXECUTING}`;

/** Rows with a higher answer are not instances, but ids of ignored duplicates and of ended schedules. */
const isInstance = `i.answer < ${sqlCodes.ANSWER_DUPLICATE}`;

const oneSelect = `SELECT * FROM ${own}instance_rows(ARRAY[$1::uuid], true) WHERE id IS NOT NULL`;

/** Whether an instance belongs to a task: by the name of the task, or as a run of its schedule. */
const ofTask = (key: string, task: string): string =>
  `(${key} = ${task} OR (${key} >= '#' || ${task} || '#' AND ${key} < '#' || ${task} || '$') OR (${key} >= '$' || ${task} || '#' AND ${key} < '$' || ${task} || '$'))`;

const groupOf = '(SELECT group_id FROM lts.node_group WHERE name = $1)';

/** The newest live instance of a task. */
const liveSelect = `SELECT l.id FROM (
    SELECT id, seq FROM lts.live WHERE group_id = ${groupOf} AND task_id = $2 AND state = ${sqlCodes.BLOCKED}
    UNION ALL SELECT id, seq FROM lts.live WHERE group_id = ${groupOf} AND task_id = $2 AND state > ${sqlCodes.BLOCKED}
    UNION ALL SELECT id, seq FROM ${own}runs_of(${groupOf}, $2)) l ORDER BY l.seq DESC LIMIT 1`;

const pageSelect = (where: string, limit: string, order: 'seq' | 'id' = 'seq'): string =>
  byteLimited(
    `SELECT ${columns}, NULL::bytea AS job FROM lts.instance i ${joins} WHERE ${isInstance} AND ${where} ORDER BY i.${order} DESC LIMIT ${limit}`,
    'message',
    `${order} DESC`,
  );

const attemptColumns = `coalesce(k.node_id, '') AS worker, coalesce(k.incarnation, '') AS incarnation, a.fence, a.assigned_at AS "assignedAt"`;
const late = `a.late_outcome AS "lateOutcome", coalesce(a.late_message, '') AS "lateMessage"`;

const attemptSelect = `SELECT a.attempt, ${attemptColumns}, a.started_at AS "startedAt", a.ended_at AS "endedAt", a.outcome, a.message, a.end_cause AS "endCause", a.truncated, ${late}
    FROM lts.attempt a LEFT JOIN lts.worker k USING (worker_id) WHERE a.id = $1
  UNION ALL SELECT a.attempts, ${attemptColumns}, a.started_at, a.ended_at, a.outcome, a.message, a.end_cause, a.truncated, ${late}
    FROM lts.ended a LEFT JOIN lts.worker k USING (worker_id) WHERE a.id = $1 AND a.outcome IS NOT NULL
  UNION ALL SELECT a.attempts, ${attemptColumns}, 0, 0, NULL, '', NULL, false, NULL, ''
    FROM lts.live a LEFT JOIN lts.worker k USING (worker_id)
    WHERE a.seq = (SELECT seq FROM lts.instance WHERE id = $1) AND a.state >= ${stateCodes.EXECUTING}
  ORDER BY 1`;

const pageOfAll = pageSelect('i.seq >= $1 AND i.seq < $2', '$3');

const whenSql = 'coalesce(e.ended_at, l.due_at, i.due_at)';
/** Whether an instance matches a filter. A blocked one is stored as 0 and shown as waiting. */
const isFitting = `($2 = '' OR i.group_id = ANY ((SELECT ${own}chosen_groups($2))::int[])) AND ($3 = '' OR ${ofTask('i.task_id', '$3::text')}) AND ($4 = '' OR i.type = $4)
     AND ($5 = '' OR $5 = (SELECT node_id FROM lts.worker WHERE worker_id = CASE WHEN e.id IS NOT NULL THEN e.worker_id WHEN l.state >= ${stateCodes.EXECUTING} THEN l.worker_id END))
     AND coalesce(e.state, nullif(l.state, 0), ${stateCodes.WAITING}) = ANY ($6::int[]) AND ${whenSql} >= $7 AND ${whenSql} < $8`;
const pageOfFitting = pageSelect(`i.seq = ANY ($1::bigint[]) AND ${isFitting}`, '$9');
const pageByIds = pageSelect(`i.id >= $1 AND i.id < $10 AND ${isFitting}`, '$9', 'id');
const pageOfIds = pageSelect(`i.id = ANY ($1::uuid[]) AND ${isFitting}`, '$9', 'id');

const outlinesSelect = `SELECT i.seq, i.id, i.task_id AS "taskId", i.type, i.policy, e.state, e.checkpoint IS NOT NULL AS "hadCheckpoint",
    encode(substr(i.job, nullif(position($3::bytea IN i.job), 0) + 2, 36), 'escape') AS "addedBy"
  FROM (SELECT *, sum(octet_length(job)) OVER (ORDER BY id DESC) - octet_length(job) AS bytes FROM (
    SELECT seq, id, task_id, type, policy, job FROM lts.instance i WHERE id >= $1 AND id < $2 AND ${isInstance} ORDER BY id DESC LIMIT ${maxOutlineRows}) q) i
  LEFT JOIN LATERAL (SELECT state, checkpoint FROM lts.ended WHERE id = i.id AND id >= $1 AND id < $2 OFFSET 0) e ON true
  WHERE i.bytes < ${maxOutlineBytes} ORDER BY i.id DESC`;

const partCountSelect = `SELECT count(*)::int AS stored, count(e.state)::int AS ended,
    (count(*) FILTER (WHERE e.state = ${stateCodes.SUCCEEDED}))::int AS succeeded
  FROM lts.instance i
  LEFT JOIN LATERAL (SELECT state FROM lts.ended WHERE id = i.id AND id >= $1 AND id < $2 OFFSET 0) e ON true
  WHERE i.id >= $1 AND i.id < $2 AND ${isInstance} AND starts_with(i.task_id, $3)`;

const statesSelect = `SELECT i.id, g.name AS "nodeGroup", i.created_at AS "createdAt",
    coalesce(e.state, nullif(l.state, 0), ${stateCodes.WAITING}) AS state
  FROM lts.instance i ${joins} WHERE ${isInstance} AND i.id = ANY ($1::uuid[])`;

const jobsSelect = byteLimited(
  `SELECT v.place, coalesce(i.job, '') AS job FROM unnest($1::uuid[]) WITH ORDINALITY v (id, place)
    LEFT JOIN LATERAL (SELECT job FROM lts.instance WHERE id = v.id OFFSET 0) i ON true`,
  'job',
  'place',
);

const instancesSelect = byteLimited(`SELECT * FROM ${own}instance_rows($1, false)`, ['job', 'message'], 'place');

/** The current instance of each task of a group, and the one that is blocked behind it. */
const liveOfGroup = `WITH now AS MATERIALIZED (
    SELECT id, seq, task_id FROM lts.live WHERE group_id = ${groupOf} AND state > ${sqlCodes.BLOCKED} AND task_id > $2
      AND ($4::text IS NULL OR task_id < $4) ORDER BY task_id LIMIT $3)
  SELECT ${columns}, NULL::bytea AS job, v.task_id AS "taskKey"
  FROM (SELECT id, task_id FROM now UNION ALL
      SELECT b.id, b.task_id FROM now JOIN lts.live b ON b.group_id = ${groupOf} AND b.task_id = now.task_id AND b.state = ${sqlCodes.BLOCKED}) v
    CROSS JOIN LATERAL (SELECT * FROM lts.instance WHERE id = v.id OFFSET 0) i ${joins} ORDER BY v.task_id, i.seq`;

/** Reads of instances and their attempts. Each is one statement, so its rows are from one moment. */
export class InstanceReads {
  readonly #read: RunStatement;

  constructor(read: RunStatement) {
    this.#read = read;
  }

  async findInstance(target: InstanceTarget): Promise<InstanceRow | undefined> {
    if ('id' in target) return this.#one(target.id);
    const { nodeGroup, taskId } = target;
    const { rows } = await this.#read<{ id: string }>(liveSelect, [nodeGroup, taskId]);
    if (rows[0] !== undefined) return this.#one(rows[0].id);
    let before: number | undefined = Number.MAX_SAFE_INTEGER;
    while (before !== undefined) {
      const page: InstancePage = await this.listInstances({ nodeGroup, taskId, states: [], before, limit: 1 });
      if (page.rows[0] !== undefined) return this.#one(page.rows[0].id);
      before = page.nextBefore;
    }
    return undefined;
  }

  async listInstances(filter: InstanceFilter): Promise<InstancePage> {
    const { before = Number.MAX_SAFE_INTEGER, limit } = filter;
    if (!isOpen(filter)) return this.#search(filter, before);
    const from = await this.#scanEnd(before);
    const { rows: found } = await this.#read<InstanceData>(pageOfAll, [from ?? 0, before, limit]);
    return pageOf(found, limit, from);
  }

  /** Checks a limited number of instances. */
  async #search(filter: InstanceFilter, before: number): Promise<InstancePage> {
    const { nodeGroup, taskId, type = '', worker = '', from = 0, until = Number.MAX_SAFE_INTEGER, limit } = filter;
    const states = codesOf(filter);
    let want = Math.max(limit, minBatchRows);
    let reached = before;
    for (let step = 0; step < maxSteps && reached > 0; step++) {
      const found = await findRuns(this.#read, filter, reached, want);
      reached = found.reached;
      if (found.seqs.length === 0) continue;
      const values = [found.seqs, nodeGroup, taskId, type, worker, states, from, until, limit];
      const fitting = await this.#read<InstanceData>(pageOfFitting, values);
      if (fitting.rows.length > 0) return pageOf(fitting.rows, limit, reached || undefined);
      want = Math.min(4 * want, maxBatchRows);
    }
    return { rows: [], nextBefore: reached || undefined };
  }

  /** Lists the instances of a range of ids, of which it scans a bounded number. */
  async listByIds(filter: Omit<InstanceFilter, 'before'>, range: IdRange): Promise<IdPage> {
    const { nodeGroup, taskId, type = '', worker = '', from = 0, until = Number.MAX_SAFE_INTEGER, limit } = filter;
    const states = codesOf(filter);
    if (states.every((state) => state > stateCodes.CANCELLING)) return this.#endedByIds(filter, range);
    // All rows in the range are joined before the page is cut off.
    const scanned = filter.states.length === 0 && worker === '' ? limit : scanRows;
    const { rows: ends } = await this.#read<{ id: string }>(
      'SELECT id FROM lts.instance WHERE id >= $1 AND id < $2 ORDER BY id DESC OFFSET $3 LIMIT 1',
      [range.from, range.before, scanned - 1],
    );
    const end = ends[0]?.id;
    const values = [end ?? range.from, nodeGroup, taskId, type, worker, states, from, until, limit, range.before];
    const { rows: found } = await this.#read<InstanceData>(pageByIds, values);
    const { rows, full } = page(found, limit, ({ message }) => message);
    return { rows: rows.map(instanceRow), nextBefore: full ? rows.at(-1)?.id : end };
  }

  /** The same for states of ended ones, which few may have: their table is narrow. */
  async #endedByIds(filter: Omit<InstanceFilter, 'before'>, range: IdRange): Promise<IdPage> {
    const { nodeGroup, taskId, type = '', worker = '', from = 0, until = Number.MAX_SAFE_INTEGER, limit } = filter;
    const states = codesOf(filter);
    const { rows: ended } = await this.#read<{ id: string }>(
      'SELECT id FROM lts.ended WHERE id >= $1 AND id < $2 AND state = ANY ($3) ORDER BY id DESC LIMIT $4',
      [range.from, range.before, states, limit],
    );
    if (ended.length === 0) return { rows: [], nextBefore: undefined };
    const ids = ended.map(({ id }) => id);
    const values = [ids, nodeGroup, taskId, type, worker, states, from, until, limit];
    const { rows: found } = await this.#read<InstanceData>(pageOfIds, values);
    const { rows, full } = page(found, limit, ({ message }) => message);
    return { rows: rows.map(instanceRow), nextBefore: full ? rows.at(-1)?.id : ids[limit - 1] };
  }

  async #scanEnd(before: number): Promise<number | undefined> {
    const { rows } = await this.#read<{ seq: number }>(
      `SELECT seq FROM lts.instance WHERE seq < $1 ORDER BY seq DESC OFFSET ${scanRows - 1} LIMIT 1`,
      [before],
    );
    return rows[0]?.seq;
  }

  async countParts(runId: string): Promise<PartCount> {
    const { from, before, keyStart } = countSearch(runId);
    const { rows } = await this.#read<PartCount>(partCountSelect, [from, before, keyStart]);
    return rows[0] as PartCount;
  }

  async listPartOutlines(runId: string, beforeId?: string): Promise<PartOutline[]> {
    const { from, before, addedBy } = outlineSearch(runId, beforeId);
    const { rows } = await this.#read<OutlineColumns & { id: string }>(outlinesSelect, [from, before, addedBy]);
    return rows.map((row) => toOutline(row.id, row));
  }

  async findInstances(ids: readonly string[]): Promise<(InstanceRow | undefined)[]> {
    const { rows } = await this.#read<InstanceData | { id: null }>(instancesSelect, [ids]);
    return rows.map((row) => (row.id === null ? undefined : instanceRow(row)));
  }

  async findIgnored(id: string): Promise<IgnoredSubmit | undefined> {
    const select = `SELECT type, related_id AS "existingId" FROM lts.instance WHERE id = $1 AND answer = ${sqlCodes.ANSWER_DUPLICATE}`;
    return (await this.#read<IgnoredSubmit>(select, [id])).rows[0];
  }

  async findStates(ids: readonly string[]): Promise<KnownState[]> {
    const { rows } = await this.#read<Pick<InstanceData, keyof KnownState>>(statesSelect, [ids]);
    return rows.map((row) => ({ ...row, state: stateOf(row.state) }));
  }

  async findJobs(ids: readonly string[]): Promise<Buffer[]> {
    return (await this.#read<{ job: Buffer }>(jobsSelect, [ids])).rows.map(({ job }) => job);
  }

  async listLive(nodeGroup: string, after: string, limit: number, before?: string): Promise<LivePage> {
    const { rows } = await this.#read<InstanceData & { taskKey: string }>(liveOfGroup, [
      nodeGroup,
      after,
      limit,
      before ?? null,
    ]);
    return pageByTask(rows, limit, instanceRow);
  }

  async oldestArrival(): Promise<number | undefined> {
    const { rows } = await this.#read<{ at: number }>('SELECT created_at AS at FROM lts.instance ORDER BY id LIMIT 1');
    return rows[0]?.at;
  }

  async knownSince(): Promise<number> {
    return (await this.#read<{ at: number }>('SELECT known_since AS at FROM lts.meta')).rows[0]?.at ?? 0;
  }

  async listAttempts(id: string): Promise<AttemptRow[]> {
    const { rows } = await this.#read<AttemptColumns>(attemptSelect, [id]);
    return rows.map(toAttemptRow);
  }

  async #one(id: string): Promise<InstanceRow | undefined> {
    const { rows } = await this.#read<InstanceData>(oneSelect, [id]);
    return rows[0] === undefined ? undefined : instanceRow(rows[0]);
  }
}

function pageOf(found: readonly InstanceData[], limit: number, next: number | undefined): InstancePage {
  const { rows, full } = page(found, limit, ({ message }) => message);
  return { rows: rows.map(instanceRow), nextBefore: full ? rows.at(-1)?.seq : next };
}

function instanceRow(data: InstanceData): InstanceRow {
  const { id, state } = data;
  return toInstanceRow(data, { id, state: stateOf(state === 0 ? stateCodes.WAITING : state), blocked: state === 0 });
}
