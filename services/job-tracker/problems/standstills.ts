/**
 * Finds due work that waits behind a stalled run, a pause of its key, or retries that fail. A long run by itself is no
 * problem. Memory tells where to look, so a cluster in which all moves reads nothing.
 */
import { formatInstant } from '../../../shared/problems/problem-texts.js';
import { planFromText } from '../../../shared/schedule/schedule-plan.js';
import type { Clock } from '../../../shared/time/clock.js';
import { formatDuration } from '../../../shared/time/duration.js';
import type { Execution, OwnedGroups } from '../queue/owned-groups.js';
import { type GuardedRuns, type GuardedTask, taskName } from '../schedule/guarded-runs.js';
import { explainKey } from '../status/explain/explain-key.js';
import { newestRuns } from '../store/find-runs.js';
import { keyTextOf, mainKeyOf, stepKeyOf } from '../store/key-store.js';
import type { AttemptRow, WithStatus } from '../store/status-store.js';
import { causeIn, type Finding, type Problem, subjectOf } from './problem.js';
import { type Check, Rechecks } from './rechecks.js';
import { StalledRuns } from './stalled-runs.js';

export interface StandstillDeps {
  store: WithStatus<'findInstance' | 'findSchedule' | 'listInstances' | 'listAttempts' | 'findKeys' | 'listKeys'>;
  groups: OwnedGroups;
  guarded: Pick<GuardedRuns, 'all'>;
  stallMs: number;
  clock: Clock;
}

/** The retried runs of a type that are followed. Those that end make room for others. */
interface Retried {
  nodeGroup: string;
  ids: Set<string>;
}

const [maxRetriedTypes, maxRetriedRuns] = [2_000, 10];
const [maxCounted, maxLimitedKeys, maxPausedKeys] = [1_000, 1_000, 20];
const hasFailed = ({ outcome = 'SUCCESS' }: AttemptRow): boolean => ['EXCEPTION', 'LATER', 'LOST'].includes(outcome);

export class Standstills {
  readonly #deps: StandstillDeps;
  readonly #stalled: StalledRuns;
  readonly #rechecks: Rechecks;
  /** By the names of their checks. */
  readonly #retried = new Map<string, Retried>();
  /** Monotonic times since which schedules have had a live run without a break. */
  readonly #busySince = new WeakMap<GuardedTask, number>();

  constructor(deps: StandstillDeps) {
    this.#deps = deps;
    this.#stalled = new StalledRuns(deps.groups, deps.stallMs);
    this.#rechecks = new Rechecks(deps.clock, Math.min(30_000, deps.stallMs / 4));
  }

  /** Notes a failed attempt whose run is tried again. */
  retried({ id, nodeGroup, type }: Execution): void {
    this.#follow(`retries ${nodeGroup} ${type}`, nodeGroup, id);
  }

  find(before: readonly Problem[]): Promise<Finding[]> {
    const { groups, guarded, clock, stallMs } = this.#deps;
    const now = clock.monotonic();
    const own = before.filter(({ check }) => check !== undefined);
    const isOfRetries = ({ check = '' }: Problem): boolean => check.startsWith('retries ');
    for (const each of own.filter(isOfRetries)) this.#follow(each.check ?? '', each.node_group, each.instance_id);
    const stalled = this.#stalled.find(
      now,
      new Set(own.flatMap((each) => (isOfRetries(each) ? [] : each.instance_id))),
    );
    const checks = this.#runChecks(stalled);
    const open = new Set(own.map(({ check }) => check));
    for (const task of guarded.all()) {
      const name = `schedule ${taskName(task.nodeGroup, task.taskId)}`;
      if (!this.#busySince.has(task)) this.#busySince.set(task, now);
      if (now - (this.#busySince.get(task) ?? now) >= stallMs || open.has(name))
        checks.set(name, () => this.#blockedSchedule(task, stalled));
    }
    for (const [name, retried] of this.#retried)
      if (retried.ids.size === 0 || !groups.groups.has(retried.nodeGroup)) this.#retried.delete(name);
      else checks.set(name, (problems) => this.#failingRetries(retried, problems));
    for (const { name, heldByKey } of groups.groups.values())
      if (heldByKey > 0) checks.set(`pauses ${name}`, () => this.#pausedKeys(name));
    return this.#rechecks.run(checks, own);
  }

  #follow(name: string, nodeGroup: string, id: string): void {
    const retried = this.#retried.get(name) ?? { nodeGroup, ids: new Set() };
    if (retried.ids.size < maxRetriedRuns) retried.ids.add(id);
    if (this.#retried.size < maxRetriedTypes) this.#retried.set(name, retried);
  }

  /** Returns the checks for the keys whose runs have all stalled, and for the tasks of stalled runs. */
  #runChecks(stalled: ReadonlyMap<string, Execution>): Map<string, Check> {
    const { executions, groups } = this.#deps.groups;
    const [checks, moving] = [new Map<string, Check>(), new Set<string>()];
    for (const { id, nodeGroup, policy } of stalled.size === 0 ? [] : executions.values()) {
      const [hanging, key] = [stalled.get(id), policy.limitKey];
      if (hanging === undefined) moving.add(`key ${nodeGroup} ${key}`);
      if (hanging === undefined || groups.get(nodeGroup)?.waiting === 0) continue;
      if (key) checks.set(`key ${nodeGroup} ${key}`, () => this.#blockedKey(nodeGroup, key, this.#hangs(hanging)));
      if (policy.parent === undefined) checks.set(`task ${id}`, () => this.#blockedTask(id, hanging));
    }
    for (const name of moving) checks.delete(name);
    return checks;
  }

  #hangs({ id, type, worker, assignedAt }: Execution): Pick<Problem, 'cause' | 'instance_id'> {
    const quiet = `has reported no progress for more than ${formatDuration(this.#deps.stallMs)}`;
    const cause = `run ${id} of type ${type} began on ${worker.nodeId} at ${formatInstant(assignedAt, '')}, and ${quiet}`;
    return { cause, instance_id: id };
  }

  async #blockedTask(id: string, hanging: Execution): Promise<Finding[]> {
    const { store, clock } = this.#deps;
    const run = await store.status.findInstance({ id });
    if (run?.scheduledAt !== 0) return [];
    const next = await store.status.findInstance({ nodeGroup: run.nodeGroup, taskId: run.taskId });
    const isDue = next?.blocked && next.dueAt <= clock.now();
    return isDue ? [{ kind: 'TASK_BLOCKED', ...subjectOf(run, true), ...this.#hangs(hanging) }] : [];
  }

  async #blockedSchedule(
    { nodeGroup, taskId, runs }: GuardedTask,
    stalled: ReadonlyMap<string, Execution>,
  ): Promise<Finding[]> {
    const { store, clock } = this.#deps;
    const schedule = await store.status.findSchedule(nodeGroup, taskId);
    if (schedule === undefined) return [];
    const { times, blocking } = planFromText(schedule.plan);
    const blockers = runs.filter(({ phase }) => phase !== 'held').map(({ id }) => stalled.get(id));
    const hanging = blockers.every(Boolean) ? blockers[0] : undefined;
    const covers = blocking.strategy === 'COVER_EARLY';
    if (hanging === undefined && !covers) return [];
    const rows = await newestRuns(store, { nodeGroup, taskId, states: [] }, 5, 3);
    const [newest] = rows;
    if (newest === undefined) return [];
    const about = { kind: 'TASK_BLOCKED', ...subjectOf(newest, true) } as const;
    const ends = rows.filter(({ endedAt }) => endedAt > 0).map(({ state }) => state);
    if (covers && (hanging ? [0] : [0, 1, 2]).every((at) => ends[at] === 'CANCELLED'))
      return [{ ...about, cause: 'its runs do not end in time, so the next one cancels each (COVER_EARLY)' }];
    if (hanging === undefined) return [];
    const isOverdue = times.kind === 'repeat' && times.fixedDelay && clock.now() - hanging.assignedAt > times.interval;
    const hasLostTimes = schedule.state === 'ACTIVE' && (isOverdue || newest.state === 'DISCARDED');
    return hasLostTimes || runs.length > blockers.length ? [{ ...about, ...this.#hangs(hanging) }] : [];
  }

  async #blockedKey(
    nodeGroup: string,
    key: string,
    why: Pick<Problem, 'cause' | 'instance_id'>,
    isRetry = false,
  ): Promise<Finding[]> {
    const { store, groups, clock } = this.#deps;
    const [row] = key === mainKeyOf(key) ? await store.status.findKeys(nodeGroup, [key], maxCounted) : [];
    if (!row?.held || (isRetry && row.holder !== why.instance_id)) return [];
    const { reason } = explainKey(nodeGroup, row, groups.groups.get(nodeGroup)?.keyLimits ?? {}, clock.now());
    if (reason !== 'WAIT_REASON_KEY_RUNNING') return [];
    return [{ kind: 'KEY_BLOCKED', node_group: nodeGroup, subject: keyTextOf(key), count: row.held, ...why }];
  }

  async #failingRetries({ nodeGroup, ids }: Retried, open: readonly Problem[]): Promise<Finding[]> {
    const { store, clock, stallMs } = this.#deps;
    const found: Finding[] = [];
    for (const id of [...ids]) {
      const run = await store.status.findInstance({ id });
      const attempts = run?.endedAt === 0 ? await store.status.listAttempts(id) : [];
      const failed = attempts
        .slice(attempts.findLastIndex(({ outcome }) => outcome === 'SLEEPS') + 1)
        .filter(hasFailed);
      const [first, last] = [failed[0], failed.at(-1)];
      if (first === undefined) ids.delete(id);
      if (!run || !first || !last || clock.now() - first.endedAt < stallMs) continue;
      // An attempt that has outlasted the failed ones may be the one that succeeds.
      const isHopeful = run.state === 'EXECUTING' && last.endedAt - first.endedAt < stallMs;
      if (isHopeful && !open.some(({ instance_id: each }) => each === id)) continue;
      const why = {
        cause: `attempt ${last.attempt} failed: ${causeIn({ ...last, state: 'FAILED' })}`,
        instance_id: id,
      };
      const blocked = run.limitKey ? await this.#blockedKey(nodeGroup, run.limitKey, why, true) : [];
      found.push(...blocked);
      if (failed.length > 1) found.push({ kind: 'RETRIES_FAILING', ...subjectOf(run), ...why });
      else if (!run.limitKey) ids.delete(id);
    }
    return found;
  }

  async #pausedKeys(nodeGroup: string): Promise<Finding[]> {
    const { status } = this.#deps.store;
    const limited = await status.findKeys(nodeGroup, await status.listKeys(nodeGroup, 'limits', '', maxLimitedKeys), 1);
    const paused = limited.flatMap(({ key, ownLimits }) => (ownLimits.isPaused ? [key, stepKeyOf(key)] : []));
    return (await status.findKeys(nodeGroup, paused, maxCounted))
      .filter(({ held }) => held > 0)
      .slice(0, maxPausedKeys)
      .map(({ key, held }) => ({ kind: 'KEY_PAUSED', node_group: nodeGroup, subject: keyTextOf(key), count: held }));
  }
}
