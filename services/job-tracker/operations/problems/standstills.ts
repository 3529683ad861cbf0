/**
 * Finds stalled runs, retries that fail, and due work that waits behind those or a pause of its key.
 * Memory tells where to look, so a cluster in which all moves reads nothing.
 */
import { formatInstant } from '../../../../shared/problems/problem-texts.ts';
import { runNamedIn } from '../../../../shared/workflow/step-elsewhere.ts';
import type { Catalog } from '../../store/catalog/catalog.ts';
import { covers, fromRule, rulesOf } from './rules.ts';
import { planFromText } from '../../../../shared/schedule/schedule-plan.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { formatDuration } from '../../../../shared/time/duration.ts';
import type { Execution, OwnedGroups } from '../../core/queue/owned-groups.ts';
import { type GuardedRuns, type GuardedTask, taskName } from '../../features/schedules/firing/guarded-runs.ts';
import { isOncePerPeriod } from '../../features/schedules/periods/periods.ts';
import { explainKey } from '../status/explain/explain-key.ts';
import { newestRuns } from '../../store/find-runs.ts';
import { countsAll, isStepKey, keyTextOf, mainKeyOf, stepKeyOf } from '../../store/key-store.ts';
import { findKeyTotals } from '../status/limits/key-totals.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import type { JoinStore } from '../../features/schedules/followers/join.ts';
import { type FollowerCheckDeps, MissingFollowers } from './missing-followers.ts';
import { type Finding, keyOf, type Problem, subjectOf } from './problem.ts';
import { type Check, Rechecks } from './rechecks.ts';
import { attemptFailures, type RetriedRun, RetriedRuns, stepFailures } from './retried-runs.ts';
import { type QuietAttempt, StalledRuns } from './stalled-runs.ts';

export interface StandstillDeps extends FollowerCheckDeps {
  store: JoinStore &
    WithStatus<'findInstance' | 'findSchedule' | 'listInstances' | 'listAttempts' | 'findKeys' | 'listKeys'>;
  groups: OwnedGroups;
  catalog: Pick<Catalog, 'entries'>;
  guarded: Pick<GuardedRuns, 'all'>;
  stallMs: number;
  clock: Clock;
}

/** The runs of a partition that may become standstills. */
export interface Suspects {
  quiet: QuietAttempt[];
  retried: RetriedRun[];
  /** Schedules that have had a live run without a break, with the start of that time. */
  busy: [string, number][];
  /** Ids of workflows in other groups whose steps have stalled here. Their owners know what waits behind them. */
  workflows?: string[];
}

/** Maximum number of stalled runs whose tasks are read in one round. */
const maxSubjectReads = 50;
const maxStoredBusy = 100;
const [maxCheckedKeys, maxPausedKeys] = [1_000, 20];
const isOfRetries = ({ check = '' }: Problem): boolean => check.startsWith('retries ');

/** Distance to the next time of a schedule from which a discarded time is a problem, whatever has caused it. */
const rareTimesMs = 12 * 3_600_000;

export class Standstills {
  readonly followers: MissingFollowers;
  readonly #deps: StandstillDeps;
  readonly #stalled: StalledRuns;
  readonly #rechecks: Rechecks;
  readonly #recheckMs: number;
  readonly #retried: RetriedRuns;
  /** The rows of stalled runs, without their jobs. */
  readonly #rows = new WeakMap<Execution, InstanceRow>();
  /** The stalled runs of the last round that are no parts. */
  #outermost: Execution[] = [];
  #stalledGroups = new Set<string>();
  /** Times since which schedules have had a live run without a break. */
  readonly #busySince = new WeakMap<GuardedTask, number>();

  constructor(deps: StandstillDeps) {
    this.#deps = deps;
    this.followers = new MissingFollowers(deps);
    this.#stalled = new StalledRuns(deps.groups, deps.clock, deps.stallMs);
    this.#retried = new RetriedRuns(deps.groups);
    this.#recheckMs = Math.min(30_000, deps.stallMs / 4);
    this.#rechecks = new Rechecks(deps.clock, this.#recheckMs);
  }

  attemptEnded(execution: Execution, isRetried: boolean): void {
    if (isRetried || execution.retriesStep) this.#retried.follow(execution);
  }

  /** Goes on with the suspects of a former owner. */
  resume({ quiet, retried, busy }: Suspects): void {
    const times = new Map(busy);
    for (const task of this.#deps.guarded.all()) {
      const since = times.get(taskName(task.nodeGroup, task.taskId));
      if (since !== undefined) this.#busySince.set(task, since);
    }

    this.#stalled.resume(quiet);
    for (const run of retried) this.#retried.follow(run);
  }

  suspectsOf(partition: number): Suspects | undefined {
    const [quiet, retried] = [this.#stalled.toStore(partition), this.#retried.toStore(partition)];
    const { guarded, clock, stallMs } = this.#deps;
    const [busy, until] = [[] as Suspects['busy'], clock.now() - stallMs / 10];
    for (const task of guarded.all()) {
      const since = task.partition === partition ? (this.#busySince.get(task) ?? until) : until;
      if (since < until && busy.push([taskName(task.nodeGroup, task.taskId), since]) === maxStoredBusy) break;
    }
    const workflows = this.#outermost
      .flatMap((run) => (run.partition === partition && runNamedIn(this.#rows.get(run)?.taskId ?? '')) || [])
      .slice(0, maxStoredBusy);
    return [quiet, retried, busy, workflows].some(({ length }) => length > 0)
      ? { quiet, retried, busy, workflows }
      : undefined;
  }

  /** Whether a group has running attempts, and all of them had stalled in the last round. */
  hasStalled(nodeGroup: string): boolean {
    return this.#stalledGroups.has(nodeGroup);
  }

  /** @param elsewhere the `workflows` among the suspects of all partitions */
  async find(before: readonly Problem[], elsewhere: readonly string[]): Promise<Finding[]> {
    const { groups, guarded, clock, stallMs } = this.#deps;
    const now = clock.now();
    const own = before.filter(({ check, kind }) => check !== undefined || kind === 'RUN_STALLED');
    const stalled = this.#stalled.find(
      new Set(own.flatMap((each) => (isOfRetries(each) ? [] : each.instance_id))),
      elsewhere,
    );
    await this.#noteStalled(stalled);
    const checks = this.#runChecks(stalled);
    const open = new Set(own.map(({ check }) => check));
    for (const task of guarded.all()) {
      const name = `schedule ${taskName(task.nodeGroup, task.taskId)}`;
      const isBusy = Math.abs(now - this.#busySince.getOrInsert(task, now)) >= stallMs;
      if (isBusy || open.has(name) || task.runs.some(({ id }) => stalled.has(id)))
        checks.set(name, () => this.#blockedSchedule(task, stalled));
    }
    for (const [name, check] of [...this.#retryChecks(own), ...this.followers.checks(own)]) checks.set(name, check);
    for (const { name, heldByKey } of groups.groups.values())
      if (heldByKey > 0) checks.set(`pauses ${name}`, () => this.#pausedKeys(name));
    const found = await this.#rechecks.run(checks, own);
    return [...found, ...this.#stalledRuns(found, own)];
  }

  #retryChecks(open: readonly Problem[]): [string, Check][] {
    for (const { check = '', node_group: nodeGroup, instance_id: id } of open.filter(isOfRetries))
      this.#retried.follow({ id, nodeGroup, type: check.slice(`retries ${nodeGroup} `.length) });
    for (const execution of this.#deps.groups.executions.values())
      if (execution.retriesStep) this.#retried.follow(execution);
    return Array.from(this.#retried.byType(), ([name, runs]) => [
      `retries ${name}`,
      (problems) => this.#failingRetries(runs, problems),
    ]);
  }

  async #noteStalled(stalled: ReadonlyMap<string, Execution>): Promise<void> {
    const { store, groups } = this.#deps;
    const all = stalled.size === 0 ? [] : [...groups.executions.values()];
    const working = all.filter(({ waitsForParts }) => !waitsForParts);
    this.#stalledGroups = new Set(working.map(({ nodeGroup }) => nodeGroup));
    for (const { id, nodeGroup } of working) if (!stalled.has(id)) this.#stalledGroups.delete(nodeGroup);
    const runs = new Set(Array.from(stalled.values(), (each) => this.#outermostOf(each)));
    this.#outermost = [...runs].filter(({ id }) => stalled.has(id));
    for (const run of [...runs].filter((each) => !this.#rows.has(each)).slice(0, maxSubjectReads)) {
      const row = await store.status.findInstance({ id: run.id });
      if (row) this.#rows.set(run, { ...row, job: undefined });
    }
  }

  #outermostOf(run: Execution): Execution {
    const parent = this.#deps.groups.executions.get(run.policy.parent ?? '');
    return parent ? this.#outermostOf(parent) : run;
  }

  /** Finds the stalled runs that a rule asks for, that no timeout will end, and that no other problem has named first. */
  #stalledRuns(others: readonly Finding[], before: readonly Problem[]): Finding[] {
    const { catalog, groups } = this.#deps;
    const rules = rulesOf(catalog, 'RUN_STALLED');
    const named = new Set(
      others
        .flatMap(({ instance_id: id = '' }) => groups.executions.get(id) ?? [])
        .map((run) => this.#outermostOf(run)),
    );
    const open = new Set(before.flatMap(({ kind, instance_id: id }) => (kind === 'RUN_STALLED' ? id : [])));
    const found = new Map<string, Finding>();
    // The checks for blocked work get their turn first.
    for (const hanging of this.#stalled.silentFor(2 * this.#recheckMs)) {
      const run = this.#outermostOf(hanging);
      if (hanging.policy.timeoutMs > 0 || (named.has(run) && !open.has(hanging.id))) continue;
      const row = this.#rows.get(run);
      if (row === undefined) continue;
      for (const rule of rules.filter((each) => covers(each, { ...row, parent: undefined }))) {
        const about = { kind: 'RUN_STALLED', ...subjectOf(row, rule.task_id !== ''), ...fromRule(rule) } as const;
        if (!found.has(keyOf(about))) found.set(keyOf(about), { ...about, ...this.#hangs(hanging) });
      }
    }
    return [...found.values()];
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
    const isCovering = blocking.strategy === 'COVER_EARLY';
    const rows = await newestRuns(store, { nodeGroup, taskId, states: [] }, 5, 3);
    const [newest] = rows;
    if (newest === undefined) return [];
    const about = { kind: 'TASK_BLOCKED', ...subjectOf(newest, true) } as const;
    const ends = rows.filter(({ endedAt }) => endedAt > 0).map(({ state }) => state);
    if (isCovering && (hanging ? [0] : [0, 1, 2]).every((at) => ends[at] === 'CANCELLED'))
      return [
        { ...about, cause: 'each run is still running when the next one is due, and is cancelled by it (COVER_EARLY)' },
      ];
    if (hanging === undefined) {
      const { nextAt = 0 } = schedule;
      const isLoss = nextAt > 0 && (nextAt - newest.scheduledAt >= rareTimesMs || isOncePerPeriod(schedule));
      const cause = `the run for ${formatInstant(newest.scheduledAt, '')} was discarded, because an earlier run has not ended`;
      return newest.state === 'DISCARDED' && isLoss ? [{ ...about, cause, instance_id: runs[0]?.id ?? '' }] : [];
    }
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
    const [row, main] = isStepKey(key) ? [] : await store.status.findKeys(nodeGroup, [key, mainKeyOf(key)], countsAll);
    if (!row?.held || !main || (isRetry && row.holder !== why.instance_id)) return [];
    const { reason } = explainKey(nodeGroup, row, groups.groups.get(nodeGroup)?.keyLimits ?? {}, clock.now(), main);
    if (reason !== 'WAIT_REASON_KEY_RUNNING') return [];
    return [{ kind: 'KEY_BLOCKED', node_group: nodeGroup, subject: keyTextOf(key), count: row.held, ...why }];
  }

  async #failingRetries(runs: Map<string, RetriedRun>, open: readonly Problem[]): Promise<Finding[]> {
    const { store, clock, stallMs } = this.#deps;
    const found: Finding[] = [];
    for (const [id, retried] of [...runs]) {
      const run = await store.status.findInstance({ id });
      const failed =
        run?.endedAt === 0 &&
        (stepFailures(run, retried, clock.now()) ?? attemptFailures(await store.status.listAttempts(id)));
      if (!failed) runs.delete(id);
      if (!failed || clock.now() - failed.firstAt < stallMs) continue;
      // An attempt that has outlasted the failed ones may be the one that succeeds.
      const isHopeful = run.state === 'EXECUTING' && failed.lastAt - failed.firstAt < stallMs;
      if (isHopeful && !open.some(({ instance_id: each }) => each === id)) continue;
      const why = { cause: failed.cause, instance_id: id };
      const blocked = run.limitKey ? await this.#blockedKey(run.nodeGroup, run.limitKey, why, true) : [];
      found.push(...blocked);
      if (failed.count > 1 && !failed.isRequested) found.push({ kind: 'RETRIES_FAILING', ...subjectOf(run), ...why });
      else if (!run.limitKey) runs.delete(id);
    }
    return found;
  }

  async #pausedKeys(nodeGroup: string): Promise<Finding[]> {
    const { status } = this.#deps.store;
    const limited = await status.findKeys(nodeGroup, await status.listKeys(nodeGroup, 'pause', '', maxCheckedKeys), 1);
    const paused = limited.flatMap(({ key, ownLimits }) => (ownLimits.isPaused ? [key, stepKeyOf(key)] : []));
    return (await findKeyTotals(this.#deps.store, nodeGroup, paused))
      .filter(({ held }) => held > 0)
      .toSorted((a, b) => b.held - a.held)
      .slice(0, maxPausedKeys)
      .map(({ key, held }) => ({ kind: 'KEY_PAUSED', node_group: nodeGroup, subject: keyTextOf(key), count: held }));
  }
}
