import { endedTexts } from '../../../services/job-tracker/store/common/ended-texts.ts';
import { keptStateOf, unreadOf } from './run-states.ts';
import { page as pageOfRows } from '../../../services/job-tracker/store/page.ts';
import type { JournalChunk } from '../../../shared/workflow/journal-chunks.ts';
import { chunksPerPage, type MessageRow } from '../../../services/job-tracker/store/journal-store.ts';
import { demandsPeriods } from '../../../services/job-tracker/store/placement-rule.ts';
import { type BackoffCount, beginsBackoff } from '../../../services/job-tracker/store/common/backoff.ts';
import { type GroupChoice, isChosen } from '../../../services/job-tracker/store/group-choice.ts';
import { partIds } from '../../../shared/workflow/part-id.ts';
import { decodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import type { InstanceState } from '../../../services/job-tracker/store/instance-state.ts';
import type { FeedbackRow, FeedRow, StoredLogRow } from '../../../services/job-tracker/store/log-and-feedback-rows.ts';
import { page } from '../../../services/job-tracker/store/page.ts';
import type { ReadyKey } from '../../../services/job-tracker/store/queue-rows.ts';
import { keyOf } from '../../../services/job-tracker/store/ready-key.ts';
import type {
  PastDefinition,
  PastPeriods,
  PastSchedule,
  DeletedSchedule,
  ScheduleTask,
  ScheduleKey,
  ScheduleRow,
} from '../../../services/job-tracker/store/schedule-store.ts';
import type {
  AttemptRow,
  DuplicatePage,
  IdPage,
  IdRange,
  InstanceFilter,
  InstanceRow,
  InstanceTarget,
  KnownState,
  LivePage,
  PartOutline,
  StatusStore,
} from '../../../services/job-tracker/store/status-store.ts';
import { namesOf } from '../../../services/job-tracker/store/task-key.ts';
import type { KeyHold, KeyRow, KeyTrait } from '../../../services/job-tracker/store/key-store.ts';
import { dueOf } from '../../../services/job-tracker/store/waits-for.ts';
import { hasLimits, keyRow, largestKeys } from './keys.ts';
import type { MemoryDatabase } from './memory-database.ts';
import { attemptOf, type EndedSchedule, isBefore, type Row, taskKey } from './rows.ts';
import { type QueuePlace, queueStart, seqAfter } from '../../../shared/grpc/pages.ts';

/** Number of instances that one page of a list scans. */
const scanRows = 5_000;

type Run = <T>(name: string, statement: (db: MemoryDatabase) => T) => Promise<T>;

/** The status reads of the store in memory. */
export class MemoryStatus implements StatusStore {
  readonly #run: Run;

  constructor(run: Run) {
    this.#run = run;
  }

  findInstance(target: InstanceTarget): Promise<InstanceRow | undefined> {
    return this.#run('findInstance', (db) => {
      const row = db.tables.byId.get(('id' in target ? target.id : db.newestOf(target)) ?? '');
      if (row === undefined || row.state === 'IGNORED') return undefined;
      return {
        ...instanceRow(row, row.job),
        ...keptStateOf(row),
        ...(Boolean(row.kept?.unseen?.length) && { unseenSignals: row.kept?.unseen }),
        ...(row.kept?.signalTimes && { signalTimes: row.kept.signalTimes }),
        ...(row.kept?.isAsleep && { isAsleep: true as const }),
      };
    });
  }

  findOwed(ids: readonly string[]): Promise<string[]> {
    return this.#run('findOwed', ({ tables }) => ids.filter((id) => tables.feedback.has(id)));
  }

  listDuplicates(nodeGroup: string, after: number, until: number): Promise<DuplicatePage> {
    return this.#run('listDuplicates', ({ tables }) => {
      const all = [...tables.rows.values()].filter(({ seq, createdAt }) => seq > after && createdAt < until);
      const ignored = all.filter((row) => row.nodeGroup === nodeGroup && row.first === 'duplicate');
      return { rows: ignored.map(({ id, existingId }) => ({ id, existingId })), nextAfter: all.at(-1)?.seq };
    });
  }

  listKeys(nodeGroup: string, having: KeyTrait, after: string, limit: number): Promise<string[]> {
    return this.#run('listKeys', ({ tables }) => {
      const names =
        having === 'runs'
          ? [...tables.live.values()].map((row) => (row.nodeGroup === nodeGroup && row.policy.limitKey) || '')
          : [...tables.keys.values()].map((row) =>
              row.nodeGroup === nodeGroup &&
              (having === 'limits' ? hasLimits(row.limits) : row.limits.isPaused || row.restsUntil)
                ? row.key
                : '',
            );
      return [...new Set(names)]
        .filter((name) => name > after)
        .sort()
        .slice(0, limit);
    });
  }

  listLargestKeys(nodeGroup: string, limit: number): Promise<string[]> {
    return this.#run('listLargestKeys', ({ tables }) => largestKeys(tables, nodeGroup).slice(0, limit));
  }

  findKeys(nodeGroup: string, keys: readonly string[], maxCounted: number): Promise<KeyRow[]> {
    return this.#run('findKeys', ({ tables }) =>
      tables.groups.has(nodeGroup) ? keys.map((key) => keyRow(tables, nodeGroup, key, maxCounted)) : [],
    );
  }

  listKeyHolds(): Promise<KeyHold[]> {
    return this.#run('listKeyHolds', ({ tables }) =>
      [...tables.keyHolds.values()].sort((a, b) => (a.id < b.id ? -1 : 1)),
    );
  }

  listInstances(
    {
      nodeGroup,
      taskId,
      states,
      type = '',
      worker = '',
      from = -Infinity,
      until = Infinity,
      inBackoff,
      before,
      limit,
    }: InstanceFilter,
    maxScanned = scanRows,
  ): Promise<{ rows: InstanceRow[]; nextBefore: number | undefined }> {
    return this.#run('listInstances', ({ tables }) => {
      const older = [...tables.rows.values()].reverse().filter(({ seq }) => seq < (before ?? Number.MAX_SAFE_INTEGER));
      const scanned = older.slice(0, maxScanned);
      const found = scanned.filter(
        (row) =>
          row.state !== 'IGNORED' &&
          isChosen(row.nodeGroup, nodeGroup) &&
          (taskId === '' || row.taskId === taskId) &&
          (states.length === 0 || states.includes(stateOf(row))) &&
          (!inBackoff || isInBackoff(row)) &&
          (type === '' || row.type === type) &&
          (worker === '' || workerOf(row) === worker) &&
          (row.endedAt || row.dueAt) >= from &&
          (row.endedAt || row.dueAt) < until,
      );
      const rows = found.slice(0, limit).map((row) => instanceRow(row, undefined));
      const last = rows.length === limit ? rows.at(-1) : older.length > maxScanned ? scanned.at(-1) : undefined;
      return { rows, nextBefore: last?.seq };
    });
  }

  async listByIds(filter: Omit<InstanceFilter, 'before'>, { from, before }: IdRange): Promise<IdPage> {
    const all = await this.listInstances({ ...filter, before: undefined, limit: Number.MAX_SAFE_INTEGER }, Infinity);
    const found = all.rows.filter(({ id }) => id >= from && id < before).toSorted((a, b) => (a.id < b.id ? 1 : -1));
    const rows = found.slice(0, filter.limit);
    return { rows, nextBefore: rows.length === filter.limit ? rows.at(-1)?.id : undefined };
  }

  async countParts(runId: string): ReturnType<StatusStore['countParts']> {
    const parts = await this.#run('countParts', ({ tables }) =>
      [...tables.byId.values()].filter(({ policy, state }) => policy.parent === runId && state !== 'IGNORED'),
    );
    const rows = parts.map((row) => instanceRow(row, undefined));
    return {
      stored: rows.length,
      ended: rows.filter(({ endedAt }) => endedAt > 0).length,
      succeeded: rows.filter(({ state }) => state === 'SUCCEEDED').length,
    };
  }

  listPartOutlines(runId: string, beforeId?: string): Promise<PartOutline[]> {
    const { from, before } = partIds(runId);
    return this.#run('listPartOutlines', ({ tables }) =>
      [...tables.byId.values()]
        .filter(({ id, state }) => id >= from && id < (beforeId ?? before) && state !== 'IGNORED')
        .toSorted((a, b) => (a.id < b.id ? 1 : -1))
        .map((row) => {
          const { seq, id, taskId, parent, type, state, endedAt } = instanceRow(row, undefined);
          return {
            seq,
            origin: row.policy.origin,
            id,
            taskId,
            parent,
            type,
            finalState: endedAt > 0 ? state : undefined,
            isAtMostOnce: row.policy.failOnLoss,
            maxParallel: row.policy.maxParallel,
            hadCheckpoint: endedAt > 0 && row.kept?.checkpoint !== undefined,
            addedBy: decodeJob(row.job).parent?.added_by || undefined,
          };
        }),
    );
  }

  async findInstances(ids: readonly string[]): Promise<(InstanceRow | undefined)[]> {
    const found = await Promise.all(ids.map((id) => this.findInstance({ id })));
    const rows = found.map((row) => row && { ...row, job: row.endedAt ? row.job : undefined });
    return page(rows, ids.length, (row) =>
      row ? Buffer.concat([row.job ?? Buffer.alloc(0), Buffer.from(row.message)]) : null,
    ).rows;
  }

  findIgnored(id: string): ReturnType<StatusStore['findIgnored']> {
    return this.#run('findIgnored', ({ tables }) => {
      const row = tables.byId.get(id);
      return row?.first === 'duplicate' ? { type: row.type, existingId: row.existingId } : undefined;
    });
  }

  findRequests(keys: readonly string[]): ReturnType<StatusStore['findRequests']> {
    return this.#run('findRequests', ({ tables }) =>
      keys.flatMap((key) => tables.requests.get(key) ?? []).map(({ createdAt: _at, ...row }) => row),
    );
  }

  findLiveTasks(nodeGroup: string, taskIds: readonly string[]): Promise<string[]> {
    return this.#run('findLiveTasks', ({ tables }) =>
      taskIds.filter((taskId) =>
        [tables.tasks, tables.schedules].some((all) => all.has(taskKey({ nodeGroup, taskId }))),
      ),
    );
  }

  findStates(ids: readonly string[]): Promise<KnownState[]> {
    return this.#run('findStates', ({ tables }) =>
      ids.flatMap((id) => {
        const row = tables.byId.get(id);
        return row === undefined || row.state === 'IGNORED' ? [] : [instanceRow(row, undefined)];
      }),
    );
  }

  findJobs(ids: readonly string[]): Promise<Buffer[]> {
    return this.#run(
      'findJobs',
      ({ tables }) =>
        page(
          ids.map((id) => tables.byId.get(id)?.job ?? Buffer.alloc(0)),
          ids.length,
          (job) => job,
        ).rows,
    );
  }

  listLive(nodeGroup: string, afterKey: string, limit: number, beforeKey?: string): Promise<LivePage> {
    return this.#run('listLive', ({ tables }) => {
      const alive = [...tables.live.values()].filter(
        (row) => row.nodeGroup === nodeGroup && row.key > afterKey && (beforeKey === undefined || row.key < beforeKey),
      );
      const keys = [...new Set(alive.map(({ key }) => key))].toSorted((a, b) => (a < b ? -1 : 1)).slice(0, limit);
      const rows = keys.flatMap((key) =>
        alive.filter((row) => row.key === key).map((row) => instanceRow(row, undefined)),
      );
      return { rows, nextAfter: keys.length < limit ? undefined : keys.at(-1) };
    });
  }

  knownSince(): Promise<number> {
    return this.#run('knownSince', ({ tables }) => tables.knownSince);
  }

  oldestArrival(): Promise<number | undefined> {
    return this.#run('oldestArrival', ({ tables }) => [...tables.rows.values()][0]?.createdAt);
  }

  size(): Promise<number> {
    return this.#run('size', (db) => db.bytes);
  }

  listAttempts(id: string): Promise<AttemptRow[]> {
    return this.#run('listAttempts', ({ tables }) => {
      const row = tables.byId.get(id);
      if (row === undefined) return [];
      const running = row.state === 'EXECUTING' || row.state === 'CANCELLING' ? [attemptOf(row)] : [];
      return [...row.records, ...running].map((record) => ({ ...record }));
    });
  }

  listLogs(
    id: string,
    attempt: number,
    afterLine: number,
    limit: number,
    lastLine = Infinity,
  ): Promise<{ rows: StoredLogRow[]; nextAfter: number | undefined }> {
    return this.#run('listLogs', ({ tables }) => {
      const found = (tables.logs.get(id) ?? []).filter(
        (row) =>
          !row.emitted && row.line > afterLine && row.line <= lastLine && (attempt === 0 || row.attempt === attempt),
      );
      const page = found.slice(0, limit);
      return { rows: page, nextAfter: found.length > limit ? page.at(-1)?.line : undefined };
    });
  }

  listFeed(id: string, after: number, number: number, limit: number): Promise<{ rows: FeedRow[]; full: boolean }> {
    return this.#run('listFeed', ({ tables }) => {
      const rows = (tables.logs.get(id) ?? [])
        .flatMap(({ attempt, emitted, text }) => (emitted ? { attempt, emitted, text } : []))
        .filter(({ attempt, emitted }) => (attempt - after || emitted - number) > 0)
        .sort((a, b) => a.attempt - b.attempt || a.emitted - b.emitted);
      return pageOfRows(rows, limit, ({ text }) => text);
    });
  }

  readEndLines(id: string): Promise<string | undefined> {
    return this.#run('readEndLines', ({ tables }) => tables.byId.get(id)?.lines);
  }

  listChunks(id: string, first: number, last: number, withResults: boolean): Promise<JournalChunk[]> {
    return this.#run('listChunks', ({ tables }) => {
      const found = Object.values(tables.byId.get(id)?.kept?.chunks ?? {}).filter(
        ({ number }) => number >= first && number <= last,
      );
      return pageOfRows(
        found.map((each) => (withResults ? each : { ...each, results: '' })),
        chunksPerPage,
        (each) => each.records + each.results,
      ).rows;
    });
  }

  countMessages(id: string): Promise<{ unread: number; received: number }> {
    return this.#run('countMessages', ({ tables }) => {
      const row = tables.byId.get(id);
      const unread = unreadOf(row).length;
      return { unread, received: Object.keys(row?.kept?.messages ?? {}).length - unread };
    });
  }

  listMessages(
    id: string,
    names: readonly string[],
    after: number,
    limit: number,
  ): Promise<{ rows: MessageRow[]; full: boolean }> {
    const isWanted = ({ name, number }: MessageRow): boolean =>
      number > after && (names.length === 0 || names.includes(name));
    return this.#run('listMessages', ({ tables }) =>
      pageOfRows(unreadOf(tables.byId.get(id)).filter(isWanted), limit, ({ value }) => value),
    );
  }

  lastLogLine(id: string, attempt: number, skipped: number, lastLine = Infinity): Promise<number> {
    return this.#run('lastLogLine', ({ tables }) => {
      const rows = (tables.logs.get(id) ?? []).filter(
        (row) => !row.emitted && row.line <= lastLine && (attempt === 0 || row.attempt === attempt),
      );
      return rows.at(-1 - skipped)?.line ?? 0;
    });
  }

  listFeedback(
    submitNodeGroup: string,
    deadOnly: boolean,
    limit: number,
    after: QueuePlace = queueStart,
  ): Promise<FeedbackRow[]> {
    return this.#run('listFeedback', (db) => {
      const rows = db.owed(submitNodeGroup).filter(({ seq, dead }) => seq > seqAfter(after, dead));
      const alive = deadOnly ? [] : rows.filter(({ dead }) => !dead);
      return [...rows.filter(({ dead }) => dead), ...alive].slice(0, limit);
    });
  }

  countBackoffs(): Promise<BackoffCount[]> {
    return this.#run('countBackoffs', ({ tables }) => {
      const groups = [...tables.live.values()].filter(isInBackoff).map((row) => row.nodeGroup);
      const runsOf = (nodeGroup: string): number => groups.filter((each) => each === nodeGroup).length;
      return [...new Set(groups)].toSorted().map((nodeGroup) => ({ nodeGroup, runs: runsOf(nodeGroup) }));
    });
  }

  countFeedback(): Promise<{ submitNodeGroup: string; owed: number; dead: number }[]> {
    return this.#run('countFeedback', (db) => {
      const rows = db.owed('');
      return [...new Set(rows.map((row) => row.submitNodeGroup))].sort().map((submitNodeGroup) => {
        const ofGroup = rows.filter((row) => row.submitNodeGroup === submitNodeGroup);
        return { submitNodeGroup, owed: ofGroup.length, dead: ofGroup.filter(({ dead }) => dead).length };
      });
    });
  }

  countBefore(nodeGroup: string, key: ReadyKey, max: number): Promise<number> {
    return this.#run('countBefore', ({ tables }) =>
      Math.min(max, tables.in('READY').filter((row) => row.nodeGroup === nodeGroup && isBefore(row, key)).length),
    );
  }

  oldestReady(nodeGroup: string, maxPriorities: number): Promise<ReadyKey | undefined> {
    return this.#run('oldestReady', ({ tables }) => {
      const rows = tables.in('READY').filter((row) => row.nodeGroup === nodeGroup);
      const priorities = [...new Set(rows.map((row) => row.priority))].sort((a, b) => b - a).slice(0, maxPriorities);
      const [oldest] = rows
        .filter((row) => priorities.includes(row.priority))
        .sort((a, b) => a.dueAt - b.dueAt || a.seq - b.seq);
      return oldest && keyOf(oldest);
    });
  }

  listSchedules(filter: Parameters<StatusStore['listSchedules']>[0]): Promise<ScheduleRow[]> {
    return this.#run('listSchedules', (db) => db.listSchedules(filter));
  }

  listNextSchedules(nodeGroup: string, after: ScheduleKey, limit: number): Promise<ScheduleRow[]> {
    const behind = (row: ScheduleRow, key: Partial<ScheduleRow>): number =>
      (row.nextAt ?? 0) - (key.nextAt ?? 0) || row.sched - (key.sched ?? 0);
    return this.#run('listNextSchedules', (db) =>
      db
        .listSchedules({ nodeGroup, state: 'ACTIVE', after: undefined, limit: Infinity })
        .filter((row) => row.nextAt !== undefined && behind(row, after) > 0)
        .toSorted(behind)
        .slice(0, limit),
    );
  }

  listDeletedSchedules(group: GroupChoice, after: ScheduleTask | undefined, limit: number): Promise<DeletedSchedule[]> {
    const place = ({ nodeGroup, taskId }: ScheduleTask): string => `${nodeGroup}\n${taskId}`;
    return this.#run('listDeletedSchedules', ({ tables }) =>
      [...tables.definitions]
        .flatMap(([key, [last]]) => (tables.schedules.has(key) ? [] : (tables.past.get(last?.id ?? '') ?? [])))
        .filter((past): past is EndedSchedule => 'endedAt' in past)
        .map(({ id, nodeGroup, taskId, endedAt, job }) => ({ id, nodeGroup, taskId, endedAt, job }))
        .filter((each) => isChosen(each.nodeGroup, group) && (after === undefined || place(each) > place(after)))
        .toSorted((a, b) => (place(a) < place(b) ? -1 : 1))
        .slice(0, limit),
    );
  }

  findDeletions(tasks: readonly ScheduleTask[]): Promise<number[]> {
    return this.#run('findDeletions', ({ tables }) =>
      tasks.map(
        (task) => tables.definitions.get(taskKey(task))?.find(({ deletedAt }) => deletedAt > 0)?.deletedAt ?? 0,
      ),
    );
  }

  listDefinitions(nodeGroup: string, taskId: string): Promise<PastDefinition[]> {
    return this.#run('listDefinitions', ({ tables }) => [
      ...(tables.definitions.get(taskKey({ nodeGroup, taskId })) ?? []),
    ]);
  }

  findPastPeriods(nodeGroup: string, taskId: string): Promise<PastPeriods | undefined> {
    return this.#run('findPastPeriods', ({ tables }) => {
      const past = tables.pastPeriods.get(taskKey({ nodeGroup, taskId }));
      return past && { nodeGroup, taskId, periods: past.periods, lastRuns: past.lastRuns };
    });
  }

  listPastPeriods(after: Pick<PastPeriods, 'nodeGroup' | 'taskId'> | undefined, limit: number): Promise<PastPeriods[]> {
    return this.#run('listPastPeriods', ({ tables }) =>
      [...tables.pastPeriods]
        .filter(([key, { mayHaveRuns }]) => mayHaveRuns && (after === undefined || key > taskKey(after)))
        .toSorted(([a], [b]) => (a < b ? -1 : 1))
        .slice(0, limit)
        .map(([, { nodeGroup, taskId, periods, lastRuns }]) => ({ nodeGroup, taskId, periods, lastRuns })),
    );
  }

  findLastRuns(sched: number): Promise<string | undefined> {
    return this.#run('findLastRuns', ({ tables }) => tables.lastRuns.get(sched));
  }

  findSchedule(nodeGroup: string, taskId: string): Promise<ScheduleRow | undefined> {
    return this.#run('findSchedule', (db) => db.findSchedule(nodeGroup, taskId));
  }

  findPastSchedule(nodeGroup: string, taskId: string): Promise<PastSchedule | undefined> {
    return this.#run('findPastSchedule', (db) => db.findPastSchedule(nodeGroup, taskId));
  }
}

function isInBackoff({ state, dueAt, records }: Row): boolean {
  const { outcome, endCause } = records.at(-1) ?? {};
  const waitsForTime = state === 'WAITING' && dueOf(dueAt, 0).waitsFor === undefined;
  return waitsForTime && outcome !== undefined && beginsBackoff({ outcome, endCause });
}

function stateOf({ state }: Row): InstanceState {
  return state === 'BLOCKED' ? 'WAITING' : (state as InstanceState);
}

/** Returns the worker on which the instance runs or has ended. */
function workerOf({ state, worker, outcome, records }: Row): string | undefined {
  if (state === 'EXECUTING' || state === 'CANCELLING') return worker.nodeId;
  return outcome === undefined ? undefined : records.at(-1)?.worker;
}

function instanceRow(row: Row, job: Buffer | undefined): InstanceRow {
  const {
    seq,
    id,
    nodeGroup,
    type,
    priority,
    createdAt,
    dueAt,
    key,
    scheduledAt,
    endedAt,
    attempts,
    retryTimes,
    lostTimes,
    worker,
  } = row;
  const message = job === undefined && endedAt > 0 ? endedTexts(row.message).message : row.message;
  const lastWorker = workerOf(row);
  return {
    seq,
    id,
    nodeGroup,
    type,
    priority,
    state: stateOf(row),
    blocked: row.state === 'BLOCKED',
    titled: row.policy.titled,
    ...(demandsPeriods(row.policy.placement) && { mayHavePeriod: true }),
    ...(row.policy.limitKey !== undefined && { limitKey: row.policy.limitKey }),
    ...(row.policy.step && { step: true }),
    ...(row.policy.fromType && { fromType: row.policy.fromType }),
    ...(row.policy.inheritsAtMostOnce && { inheritsAtMostOnce: true }),
    ...(row.policy.maxParallel && { maxParallel: row.policy.maxParallel, origin: row.policy.origin }),
    ...(row.policy.passesMessages && { passesMessages: true }),
    ...(row.policy.erased && { erased: true }),
    ...(row.policy.marks && { marks: row.policy.marks }),
    createdAt,
    ...dueOf(endedAt > 0 ? scheduledAt : dueAt, scheduledAt),
    ...namesOf(key, scheduledAt),
    endedAt,
    attempts,
    retryTimes,
    lostTimes,
    worker: row.state === 'EXECUTING' || row.state === 'CANCELLING' ? worker.nodeId : '',
    ...(lastWorker !== undefined && { lastAttempt: { worker: lastWorker, assignedAt: attemptOf(row).assignedAt } }),
    message,
    endCause: row.endCause,
    ...(isInBackoff(row) && { inBackoff: true }),
    ...(row.policy.handlers && { handlers: row.policy.handlers }),
    ...(row.skipsHandlers && { skipsHandlers: true }),
    ...(row.dismissal && { dismissal: row.dismissal }),
    job,
  };
}
