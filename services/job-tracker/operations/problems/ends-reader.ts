/**
 * Reads the ended runs of the owned partitions for the rules, for schedules that keep failing, and for open periods.
 *
 * Runs are read from the store, between the partition's `readUntil` and shortly before now. The tallies and the new
 * `readUntil` are one fenced write, so each run counts exactly once, also across a takeover. A round that finds nothing
 * moves `readUntil` in memory only; a new owner reads that range again and finds nothing either.
 */
import type { Clock } from '../../../../shared/time/clock.ts';
import { type RunWithPeriod, withListedPeriods } from '../../core/reads/repairs/listed-periods.ts';
import { isOfTask, lateSuccessMs, type OpenPeriods, openPeriods, withoutSucceeded } from './open-periods.ts';
import type { Catalog, Entry } from '../../store/catalog/catalog.ts';
import type { CommitPipeline } from '../../core/queue/commit-pipeline.ts';
import type { OwnedGroups, OwnedPartition } from '../../core/queue/owned-groups.ts';
import type { RunCounter } from '../statistics/run-counter.ts';
import { failedStates } from '../../core/reads/failure-cause.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { advanced, type Deadline, deadlineKey, missed, resumed } from './deadlines.ts';
import { type EndsReport, endsReports } from './documents.ts';
import { failuresOf, quietMs, Tallies, type Tally } from './end-tallies.ts';
import { newestRuns, type RunFilter, runPages } from '../../store/find-runs.ts';
import { OpenFailures } from './open-failures.ts';
import type { RepairStore } from '../../core/reads/repairs/failure-states.ts';
import { causeIn, keyOf, maxProblems, type Problem, subjectOf, titleOf } from './problem.ts';
import { asksFor, type Rule, ruleNamed, rulesOf } from './rules.ts';
import { Successes } from './successes.ts';

export interface EndsDeps {
  store: RepairStore & WithStatus<'findSchedule'>;
  catalog: Catalog;
  groups: OwnedGroups;
  pipeline: Pick<CommitPipeline, 'barrier'>;
  counter: Pick<RunCounter, 'lastSuccesses'>;
  clock: Clock;
}

/** Distance kept from the present, which covers the differences between the trackers' estimates of the store's clock. */
const lagMs = 2_000;
/** Maximum age of a stored `readUntil`, which bounds what a new owner reads again. */
const maxUnsavedMs = 3_600_000;
/** Number of failed runs in a row from which a schedule keeps failing, and the schedules that one round checks. */
const [minFailedInRow, maxCheckedSchedules] = [3, 50];
/** Time without a run after which the failure of a task that is no schedule is closed. */
const taskQuietMs = 7 * 86_400_000;
const noReport: EndsReport = { readUntil: 0, tallies: [], deadlines: [] };

/** The work of a round on one partition. */
interface Reading {
  owned: OwnedPartition;
  stored: Entry<EndsReport> | undefined;
  before: EndsReport;
  from: number;
  tallies: Tallies;
  periods: OpenPeriods[];
  /** The newest failed run of each schedule that had one in this round, by its task. */
  suspects: Map<string, InstanceRow>;
}

export class EndsReader {
  readonly #deps: EndsDeps;
  readonly #successes: Successes;
  readonly #openFailures: OpenFailures;
  /** A takeover replaces the partition's object, and so drops its entry. */
  readonly #readUntil = new WeakMap<OwnedPartition, number>();
  /** Start of this tracker. Earlier failures open no period in a partition that an older release has read. */
  readonly #startedAt: number;
  #forgotAt = 0;

  constructor(deps: EndsDeps) {
    this.#startedAt = deps.clock.now();
    this.#deps = deps;
    this.#successes = new Successes(deps);
    this.#openFailures = new OpenFailures(deps.store);
  }

  /** Reads the ends before `startedAt`. The catalog must have been refreshed since then. Rejects if the store fails. */
  async round(startedAt: number, partitions: readonly OwnedPartition[]): Promise<void> {
    const { catalog, clock, pipeline, groups } = this.#deps;
    const counting = rulesOf(catalog, 'FAILED', 'TIMED_OUT', 'SUCCEEDED');
    const until = this.#completeUntil(startedAt, counting);
    // An end gets its time before its commit.
    await pipeline.barrier();
    const floor = Math.min(until - quietMs, ...counting.map(({ startsAt }) => startsAt));
    const readings = new Map(partitions.map((owned) => [owned.partition, this.#begin(owned, floor, startedAt)]));
    const now = clock.now();
    await this.#countEnds(readings, counting, until, now);
    const deadlines = rulesOf(catalog, 'NOT_SUCCEEDED').flatMap((rule) =>
      [...new Set(rule.node_groups)].map((group) => ({ rule, group, partition: groups.partitionOf(group) })),
    );
    for (const [partition, reading] of readings) {
      const { owned, stored, before, from } = reading;
      await this.#checkSchedules(reading, now);
      await this.#closePeriods(reading, until, now);
      await this.#settle(reading, until, now);
      const own = deadlines.filter((each) => each.partition === partition);
      const found = {
        tallies: reading.tallies.all,
        deadlines: await this.#checkDeadlines(before, own, until, now),
        periods: reading.periods,
      };
      const readUntil = Math.max(from, until);
      const isSame =
        JSON.stringify(found) ===
        JSON.stringify({ tallies: before.tallies, deadlines: before.deadlines, periods: before.periods });
      const isRecent = before.readUntil <= readUntil && readUntil - before.readUntil < maxUnsavedMs;
      if (
        (isSame && isRecent) ||
        (await catalog.put(endsReports, String(partition), { readUntil, ...found }, stored, owned))
      )
        this.#readUntil.set(owned, readUntil);
      else this.forget();
    }
  }

  /** Forgets the searches for successes, after a takeover or a round whose results were not stored. */
  forget(): void {
    this.#forgotAt = this.#deps.clock.now();
    this.#successes.forget();
  }

  /** Returns the time before which no further end will be stored. A success waits for the start of its followers. */
  #completeUntil(startedAt: number, rules: readonly Rule[]): number {
    let until = startedAt - lagMs;
    if (rules.some(({ on }) => on.includes('SUCCEEDED')))
      for (const { finishing, policy, assignedAt } of this.#deps.groups.executions.values())
        if (finishing && policy.followers !== undefined) until = Math.min(until, assignedAt);
    return until;
  }

  #begin(owned: OwnedPartition, floor: number, now: number): Reading {
    const stored = this.#deps.catalog.documents(endsReports).get(String(owned.partition));
    const before = stored?.value ?? noReport;
    const earliest = before.periods ? 0 : Math.min(floor, this.#startedAt);
    // A time in the future is left by a clock that was set back.
    const from = Math.min(Math.max(before.readUntil, this.#readUntil.get(owned) ?? 0, earliest), now);
    return {
      owned,
      stored,
      before,
      from,
      tallies: new Tallies(before.tallies, now),
      periods: [...(before.periods ?? [])],
      suspects: new Map(),
    };
  }

  async #countEnds(readings: Map<number, Reading>, rules: readonly Rule[], until: number, now: number): Promise<void> {
    const { store, groups } = this.#deps;
    const from = Math.min(...Array.from(readings.values(), (reading) => reading.from));
    if (from >= until) return;
    const each = async (filter: RunFilter, take: (reading: Reading, run: RunWithPeriod) => unknown): Promise<void> => {
      for await (const runs of runPages(store, { ...filter, from, until }))
        for (const run of await withListedPeriods(store, runs)) {
          const reading = readings.get(groups.partitionOf(run.nodeGroup));
          if (reading !== undefined && run.endedAt >= reading.from) await take(reading, run);
        }
    };
    const byTask = new Map<string, Rule[]>();
    for (const rule of rules) byTask.getOrInsert(rule.task_id, []).push(rule);
    await each({ nodeGroup: '', states: failedStates }, async ({ tallies, suspects, periods, before }, run) => {
      if (run.period && (before.periods || run.endedAt >= this.#startedAt)) await openPeriods(store, periods, run, now);
      for (const task of ['', run.taskId]) for (const rule of byTask.get(task) ?? []) tallies.countFor(rule, run, now);
      if (run.scheduledAt === 0) return;
      const failing = { kind: 'SCHEDULE_FAILING', ...subjectOf(run) } as const;
      if (tallies.has(failing)) return tallies.count(failing, run, now);
      const known = suspects.get(keyOf(failing));
      if (known ? run.endedAt > known.endedAt : suspects.size < maxCheckedSchedules) suspects.set(keyOf(failing), run);
    });
    const isFirst = [...readings.values()].some(({ owned }) => !this.#readUntil.has(owned));
    for (const rule of rules) {
      if (!rule.on.includes('SUCCEEDED') || !(isFirst || this.#successes.anySince(rule.groups, from))) continue;
      const filter = { nodeGroup: rule.node_groups.join(), taskId: rule.task_id, type: rule.type };
      await each({ ...filter, states: ['SUCCEEDED'] }, ({ tallies }, run) => tallies.countFor(rule, run, now));
    }
  }

  /** Opens a problem for each schedule whose last runs have all failed. */
  async #checkSchedules({ suspects, tallies }: Reading, now: number): Promise<void> {
    for (const run of suspects.values()) {
      if (tallies.all.length >= 2 * maxProblems) return;
      const filter = { nodeGroup: run.nodeGroup, taskId: run.taskId, states: [...failedStates, 'SUCCEEDED'] as const };
      const last = await newestRuns(this.#deps.store, { ...filter, until: run.endedAt + 1 }, minFailedInRow, 20);
      if (last.length < minFailedInRow || last.some(({ state }) => state === 'SUCCEEDED')) continue;
      for (const each of last) tallies.count({ kind: 'SCHEDULE_FAILING', ...subjectOf(run) }, each, now);
    }
  }

  /** Closes the periods that have succeeded, and drops the records whose end was told. */
  async #closePeriods(reading: Reading, until: number, now: number): Promise<void> {
    const { store, counter } = this.#deps;
    const from = reading.from - lateSuccessMs;
    reading.periods = reading.periods.filter(
      ({ slots, problem }) => slots.length > 0 || now - problem.solvedAt <= quietMs,
    );
    for (const [at, record] of reading.periods.entries()) {
      // The counter lacks the successes of a former owner.
      const succeededAt = Math.max(counter.lastSuccesses().get(record.problem.node_group) ?? 0, this.#forgotAt);
      if (record.slots.length > 0 && succeededAt >= from)
        reading.periods[at] = await withoutSucceeded(store, record, { from, until }, now);
    }
  }

  /** Describes the tallies that have grown, solves those that are over, and drops those that are not needed any more. */
  async #settle({ tallies, periods }: Reading, until: number, now: number): Promise<void> {
    const { store, catalog } = this.#deps;
    for (const tally of tallies.all.filter(
      ({ rule, kind, count, solvedAt }) => rule && kind !== 'SUCCEEDED' && count > 1 && !solvedAt,
    )) {
      const { filter, ...failures } = failuresOf(tally, ruleNamed(catalog, tally.rule), now);
      tallies.showOpen(
        tally,
        await this.#openFailures.count(keyOf(tally), { ...failures, filter: { ...filter, until } }, now),
      );
    }
    for (const [tally, run] of tallies.newest)
      tallies.describe(tally, run, tally.values['of'] === 'task' ? await titleOf(store, run) : { task: run.taskId });
    for (const tally of tallies.all) {
      const isAskedFor = tally.rule === '' || asksFor(ruleNamed(catalog, tally.rule), tally);
      // The retries have succeeded, were cancelled, or go on.
      if (isAskedFor && tally.streak === 0 && tally.values['solved_by'] === 'retry')
        tallies.revise(tally, await this.#solutionByFailures(tally));
      const ofPeriods = followPeriods(tally, periods);
      const by =
        isAskedFor && tally.streak > 0 && ofPeriods !== 'open'
          ? (ofPeriods ?? (await this.#solution(tally, until)))
          : undefined;
      if (by !== undefined) tallies.solve(tally, by, now);
      else if (!isAskedFor || (tally.streak === 0 && now - tally.solvedAt > quietMs)) tallies.delete(tally);
    }
  }

  async #solution(tally: Tally, until: number): Promise<string | undefined> {
    const byRuns = await this.#solutionByLaterRuns(tally, until);
    return byRuns === 'success' ? byRuns : ((await this.#solutionByFailures(tally)) ?? byRuns);
  }

  /** Returns what has become of the failures of a tally, if none of them is open. */
  async #solutionByFailures(tally: Tally): Promise<'retry' | 'dismissal' | 'repair' | undefined> {
    const { catalog, clock } = this.#deps;
    if (tally.kind === 'SUCCEEDED' || tally.count === 0) return undefined;
    const failures = failuresOf(tally, ruleNamed(catalog, tally.rule), clock.now());
    const state = await this.#openFailures.stateOf(keyOf(tally), failures);
    return ({ OPEN: undefined, RETRYING: 'retry', DISMISSED: 'dismissal', REPAIRED: 'repair' } as const)[state];
  }

  async #solutionByLaterRuns(tally: Tally, until: number): Promise<'success' | 'quiet' | undefined> {
    const { kind, node_group: nodeGroup, subject: taskId, lastAt } = tally;
    const quietForMs = until - Math.max(lastAt, tally.seenAt);
    if (tally.values['of'] !== 'task' || kind === 'SUCCEEDED') return quietForMs > quietMs ? 'quiet' : undefined;
    if ((await this.#successes.find(keyOf(tally), { nodeGroup, taskId }, lastAt, 0)) !== undefined) return 'success';
    if (quietForMs <= quietMs || !this.#successes.isTurnOf(`schedule ${keyOf(tally)}`)) return undefined;
    // No success will come from a schedule that has ended.
    const isLive = (await this.#deps.store.status.findSchedule(nodeGroup, taskId)) !== undefined;
    const isNamed = this.#deps.catalog.entries('alert').get(tally.rule)?.value.task_id === taskId;
    return isLive || (isNamed && quietForMs < taskQuietMs) ? undefined : 'quiet';
  }

  async #checkDeadlines(
    before: EndsReport,
    wanted: readonly { rule: Rule; group: string }[],
    until: number,
    now: number,
  ): Promise<Deadline[]> {
    const known = new Map(before.deadlines.map((each) => [each.key, each]));
    const deadlines: Deadline[] = [];
    for (const { rule, group } of wanted) {
      const key = deadlineKey(rule, group);
      const was = resumed(known.get(key), rule, group, now);
      const filter = { nodeGroup: group, taskId: rule.task_id, type: rule.type };
      const isDue = until >= was.dueAt;
      const success =
        was.metAt > 0 ? undefined : await this.#successes.find(key, filter, was.countsAfter, isDue ? 0 : 60_000);
      const next = advanced(was, rule, success, until);
      // After a step, the next round looks for a success in the new period first.
      const isMissed = next === was && isDue && was.problem === undefined;
      const why = isMissed ? await this.#whyMissed(filter, was) : undefined;
      deadlines.push(why === undefined ? next : { ...was, problem: missed(was, rule, group, why, now) });
    }
    return deadlines;
  }

  /** Explains a missed deadline by the newest run, or by the schedule. */
  async #whyMissed(
    filter: { nodeGroup: string; taskId: string; type: string },
    { countsAfter }: Deadline,
  ): Promise<Pick<Problem, 'cause' | 'instance_id' | 'values'>> {
    const { store } = this.#deps;
    const [run] = await newestRuns(store, { ...filter, states: [] }, 1, 3);
    const values = run && filter.taskId !== '' ? await titleOf(store, run) : {};
    if (run !== undefined && (run.endedAt === 0 || run.endedAt > countsAfter)) {
      const cause = run.endedAt === 0 ? `its newest run is still ${run.state}` : causeIn(run);
      return { cause, instance_id: run.id, values };
    }
    const schedule =
      filter.taskId === '' ? undefined : await store.status.findSchedule(filter.nodeGroup, filter.taskId);
    const why = schedule === undefined ? ', and there is no such schedule' : '';
    const cause =
      schedule?.state === 'SUSPENDED' ? 'its schedule is suspended' : `there was no run${filter.taskId && why}`;
    return { cause, instance_id: '', values };
  }
}

/** Gives a rule's tally of failures the open periods of its task. Returns `open`, or how they were closed after its last run. */
function followPeriods(tally: Tally, records: readonly OpenPeriods[]): string | undefined {
  if (tally.values['of'] !== 'task' || (tally.kind !== 'FAILED' && tally.kind !== 'TIMED_OUT')) return undefined;
  const own = records.filter((each) => isOfTask(each, tally.node_group, tally.subject));
  const open = own.find(({ slots }) => slots.length > 0)?.problem.values['open_periods'];
  if (open === undefined)
    return own.find(({ problem }) => problem.solvedAt >= tally.lastAt)?.problem.values['solved_by'];
  tally.values = { ...tally.values, open_periods: open };
  return 'open';
}
