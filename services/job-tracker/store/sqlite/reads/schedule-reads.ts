import type { Database, Statement } from 'better-sqlite3';
import { idFromBytes } from '../../../../../shared/ids.ts';
import type { GroupChoice } from '../../group-choice.ts';
import type { PastDefinition, ScheduleKey, ScheduleQueries, ScheduleRow } from '../../schedule-store.ts';
import { stateCodes } from '../../common/codes.ts';
import type { PastStep } from '../../common/search-past.ts';
import { ChosenGroups } from './chosen-groups.ts';
import { answers } from '../commit/known-ids.ts';
import { RunSearch } from '../search/run-search.ts';
import { type ScheduleData, scheduleColumns, scheduleJoins, scheduleRow } from './schedule-rows.ts';

export type ScheduleFilter = Parameters<ScheduleQueries['listSchedules']>[0];

interface ListValues {
  groups: string;
  afterGroup: string;
  afterTask: string;
  limit: number;
}

interface StepValues {
  seqs: string;
  nodeGroup: string;
  taskId: string;
}

/** Approximate number of instances that one step scans. */
const stepRows = 2_000;

/** Selects the first of the past schedules, which are in order. */
const pastFrom = (
  where: string,
): string => `FROM json_each(@seqs) v CROSS JOIN instance i ON i.seq = v.value LEFT JOIN ended e ON e.seq = i.seq
  WHERE i.group_id = (SELECT group_id FROM node_group WHERE name = @nodeGroup) AND ${where} LIMIT 1`;

/** Matches runs for scheduled times, not those triggered manually: see task-key.ts. */
const isScheduled = `(i.task_id >= '#' || @taskId || '#' AND i.task_id < '#' || @taskId || '#m' OR i.task_id >= '$' || @taskId || '#' AND i.task_id < '$' || @taskId || '#m')
  AND i.answer < ${answers.duplicate}`;

/** The index orders each partition by itself, so this takes the first ones of each. */
const nextSelect = `SELECT ${scheduleColumns}, NULL AS job FROM (
    SELECT n.sched FROM (SELECT DISTINCT part FROM node_group WHERE @groups = '' OR group_id IN (SELECT value FROM json_each(@groups))) p
      CROSS JOIN schedule n ON n.sched IN (
        SELECT sched FROM schedule WHERE part = p.part AND active = 1 AND (next_at, sched) > (@nextAt, @sched) ORDER BY next_at, sched LIMIT @limit)
    ORDER BY n.next_at, n.sched LIMIT @limit) v
  CROSS JOIN schedule s ON s.sched = v.sched CROSS JOIN node_group g ON g.group_id = s.group_id ${scheduleJoins} ORDER BY s.next_at, s.sched`;

/** Reads of schedules for status calls. */
export class ScheduleReads {
  readonly #pastSchedule: Statement<[StepValues], { id: Buffer; endedAt: number; job: Buffer }>;
  readonly #lastAt: Statement<[StepValues], number>;
  readonly #answeredAt: Statement<[StepValues], number>;
  readonly #search: RunSearch;
  readonly #groups: ChosenGroups;
  readonly #atOnce: (read: () => unknown) => unknown;
  readonly #all: Statement<[ListValues], ScheduleData>;
  readonly #active: Statement<[ListValues], ScheduleData>;
  readonly #suspended: Statement<[ListValues], ScheduleData>;
  readonly #next: Statement<[ScheduleKey & Pick<ListValues, 'groups' | 'limit'>], ScheduleData>;
  readonly #lastRuns: Statement<[number], string | null>;
  readonly #definitions: Statement<[string, string], Omit<PastDefinition, 'id'> & { id: Buffer }>;
  readonly #find: Statement<[string, string], ScheduleData>;

  constructor(db: Database) {
    // Reads groups in the order of their names, and the tasks of each by their index.
    const from = (index = ''): string =>
      `FROM node_group g CROSS JOIN schedule s ${index} ON s.group_id = g.group_id ${scheduleJoins}`;
    const list = (where: string, index?: string): Statement<[ListValues], ScheduleData> =>
      db.prepare(
        `SELECT ${scheduleColumns}, NULL AS job ${from(index)}
         WHERE g.name >= @afterGroup AND (@groups = '' OR g.group_id IN (SELECT value FROM json_each(@groups))) AND s.task_id > CASE WHEN g.name = @afterGroup THEN @afterTask ELSE '' END
           AND ${where} ORDER BY g.name, s.task_id LIMIT @limit`,
      );
    this.#all = list('true');
    this.#active = list('s.active = 1');
    this.#suspended = list('s.active = 0', 'INDEXED BY schedule_suspended');
    this.#next = db.prepare(nextSelect);
    this.#definitions = db.prepare(
      `SELECT version, id, created_at AS createdAt, job, coalesce(deleted_at, 0) AS deletedAt FROM schedule_version
       WHERE group_id = (SELECT group_id FROM node_group WHERE name = ?) AND task_id = ? ORDER BY version DESC`,
    );
    this.#lastRuns = db.prepare<[number], string | null>('SELECT last_runs FROM schedule WHERE sched = ?').pluck();
    this.#find = db.prepare(`SELECT ${scheduleColumns}, i.job ${from()} WHERE g.name = ? AND s.task_id = ?`);
    const isPast = `i.task_id = @taskId AND i.answer IN (${answers.scheduleAccepted}, ${answers.scheduleReplaced}) AND e.seq IS NOT NULL`;
    this.#pastSchedule = db.prepare(`SELECT i.id, e.ended_at AS endedAt, i.job ${pastFrom(isPast)}`);
    this.#lastAt = db
      .prepare<[StepValues], number>(
        `SELECT i.due_at ${pastFrom(`${isScheduled} AND coalesce(e.state, 0) NOT IN (${stateCodes.MISSED}, ${stateCodes.DISCARDED})`)}`,
      )
      .pluck();
    this.#answeredAt = db.prepare<[StepValues], number>(`SELECT i.created_at ${pastFrom(isScheduled)}`).pluck();
    this.#search = new RunSearch(db);
    this.#groups = new ChosenGroups(db);
    this.#atOnce = db.transaction((read: () => unknown) => read());
  }

  listSchedules({ nodeGroup, state, after, limit }: ScheduleFilter): ScheduleRow[] {
    const list = state === undefined ? this.#all : state === 'ACTIVE' ? this.#active : this.#suspended;
    return list
      .all({
        groups: this.#groups.ids(nodeGroup),
        afterGroup: after?.nodeGroup ?? '',
        afterTask: after?.taskId ?? '',
        limit,
      })
      .map(scheduleRow);
  }

  listNextSchedules(nodeGroup: GroupChoice, { nextAt, sched }: ScheduleKey, limit: number): ScheduleRow[] {
    return this.#next.all({ groups: this.#groups.ids(nodeGroup), nextAt, sched, limit }).map(scheduleRow);
  }

  listDefinitions(nodeGroup: string, taskId: string): PastDefinition[] {
    return this.#definitions.all(nodeGroup, taskId).map((row) => ({ ...row, id: idFromBytes(row.id) }));
  }

  findLastRuns(sched: number): string | undefined {
    return this.#lastRuns.get(sched) ?? undefined;
  }

  findSchedule(nodeGroup: string, taskId: string): ScheduleRow | undefined {
    const found = this.#find.get(nodeGroup, taskId);
    return found === undefined ? undefined : scheduleRow(found);
  }

  /** Searches in one transaction, because the index entries refer to rows of the same moment. */
  searchPast(nodeGroup: string, taskId: string, before: number): PastStep {
    return this.#atOnce(() => this.#searchPast(nodeGroup, taskId, before)) as PastStep;
  }

  #searchPast(nodeGroup: string, taskId: string, before: number): PastStep {
    const filter = { nodeGroup, taskId, states: [], before, limit: stepRows };
    const { seqs, reached } = this.#search.next(filter, { before, want: stepRows });
    const values = { seqs: JSON.stringify(seqs), nodeGroup, taskId };
    const schedule = this.#pastSchedule.get(values);
    return {
      schedule: schedule === undefined ? undefined : { ...schedule, id: idFromBytes(schedule.id) },
      lastAt: this.#lastAt.get(values),
      answeredAt: this.#answeredAt.get(values),
      nextBefore: reached === 0 ? undefined : reached,
    };
  }
}
