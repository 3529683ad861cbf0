/** Problems of runs that have not ended. Memory tells where to look, so an idle tracker reads nothing. */
import { readGivenFields } from '../../../../shared/grpc/codecs/job-codec.ts';
import { derivedId } from '../../../../shared/ids.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { formatDuration } from '../../../../shared/time/duration.ts';
import { oldestReadyAt } from '../../core/queue/oldest-ready.ts';
import type { Execution, OwnedGroups } from '../../core/queue/owned-groups.ts';
import { ownsParts } from '../../core/queue/running-parts.ts';
import { explainHolds } from '../status/explain/explain-workflow.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import { newestRuns, type RunFilter } from '../../store/find-runs.ts';
import { heldByKeyUntil } from '../../store/key-store.ts';
import { type Finding, keyOf, type Problem, subjectOf, titleOf } from './problem.ts';
import { covers, fromRule, type Rule } from './rules.ts';

export interface LiveRunDeps {
  store: WithStatus<'findInstance' | 'findJobs' | 'listByIds' | 'listInstances'>;
  groups: OwnedGroups;
  clock: Clock;
}

/** Maximum number of late runs that are read for one rule and group. */
const maxLateRuns = 100;
/** Maximum number of workflows whose steps are read in one round, and the time between two reads of one. */
const [maxWorkflowReads, workflowReadMs] = [20, 30_000];
/** Number of ended long attempts that still count, and for how long, so that the sender of notices sees them. */
const [maxEndedLong, endedLongMs] = [1_000, 25_000];

export class LiveRuns {
  readonly #deps: LiveRunDeps;
  /** The rows of attempts. Memory does not have their tasks. */
  readonly #rows = new WeakMap<Execution, InstanceRow>();
  readonly #workflows = new WeakMap<Execution, { readAt: number; finding: Finding | undefined }>();
  /** Long attempts that have ended lately, with that time. */
  readonly #endedLong = new Map<Execution, number>();
  #minLongMs = Infinity;

  constructor(deps: LiveRunDeps) {
    this.#deps = deps;
  }

  attemptEnded(execution: Execution): void {
    if (this.#minLongMs === Infinity || this.#endedLong.size >= maxEndedLong || !ownsParts(execution)) return;
    const now = this.#deps.clock.now();
    if (now - execution.assignedAt > this.#minLongMs) this.#endedLong.set(execution, now);
  }

  async startsLate(rules: readonly Rule[]): Promise<Finding[]> {
    const { store, groups, clock } = this.#deps;
    const found = new Map<string, Finding>();
    for (const group of rules.length === 0 ? [] : groups.groups.values()) {
      const waitedMs = clock.now() - (oldestReadyAt(group) ?? Infinity);
      for (const rule of waitedMs > 0 || group.heldByKey > 0 ? rules : []) {
        if (!rule.groups.has(group.name)) continue;
        const filter = { nodeGroup: group.name, taskId: rule.task_id, type: rule.type };
        const until = clock.now() - rule.after;
        const runs = [
          ...(waitedMs > rule.after
            ? await newestRuns(store, { ...filter, until, states: ['READY'] }, maxLateRuns, 10)
            : []),
          ...(group.heldByKey > 0 ? await this.#heldRuns(filter, until) : []),
        ];
        for (const run of runs)
          await this.#count(found, 'STARTS_LATE', rule, run, run.dueAt, runs.length >= maxLateRuns);
      }
    }
    return [...found.values()];
  }

  /** Returns runs that their keys hold before their first attempt, and that were due before a time. */
  async #heldRuns(filter: Omit<RunFilter, 'states'>, until: number): Promise<InstanceRow[]> {
    const { store } = this.#deps;
    // Lists cannot select held runs by their due time, so the search begins at the last arrival before that time.
    const ids = { from: derivedId('', 0), before: derivedId('', Math.max(until, 1)) };
    const [last] = (await store.status.listByIds({ nodeGroup: '', taskId: '', states: [], limit: 1 }, ids)).rows;
    if (last === undefined) return [];
    const held: RunFilter = { ...filter, states: ['WAITING'], from: heldByKeyUntil, before: last.seq + 1 };
    return (await newestRuns(store, held, maxLateRuns, 10)).filter((run) => run.attempts === 0 && run.dueAt < until);
  }

  async runsLong(rules: readonly Rule[]): Promise<Finding[]> {
    const { groups, clock } = this.#deps;
    const found = new Map<string, Finding>();
    const [now, minMs] = [clock.now(), Math.min(...rules.map(({ after }) => after))];
    this.#minLongMs = minMs;
    for (const [execution, at] of this.#endedLong)
      if (Math.abs(now - at) > endedLongMs) this.#endedLong.delete(execution);
    for (const execution of rules.length === 0 ? [] : [...groups.executions.values(), ...this.#endedLong.keys()]) {
      const ranMs = (this.#endedLong.get(execution) ?? now) - execution.assignedAt;
      if (ranMs <= minMs || !ownsParts(execution)) continue;
      for (const rule of rules) {
        if (ranMs <= rule.after || !rule.groups.has(execution.nodeGroup)) continue;
        const run = await this.#rowOf(execution);
        // A step counts for the rules of its type.
        if (run && covers(rule, rule.type !== '' && rule.task_id === '' ? { ...run, parent: undefined } : run))
          await this.#count(found, 'RUNS_LONG', rule, run, execution.assignedAt, false);
      }
    }
    return [...found.values()];
  }

  /**
   * Finds the workflows that wait for a person. Until one is read, its problem of the round before stands.
   *
   * @param approving workflows that wait for an approval. Thousands of them would delay the reads of the others
   */
  async heldWorkflows(before: readonly Problem[], approving: ReadonlySet<string | undefined>): Promise<Finding[]> {
    const { groups, clock } = this.#deps;
    const idle = [...groups.executions.values()].filter(
      ({ id, policy }) => policy.placement?.workflows === true && !groups.runningParts.has(id) && !approving.has(id),
    );
    const readAt = (execution: Execution): number => this.#workflows.get(execution)?.readAt ?? -Infinity;
    const due = idle.filter((each) => each.waitsForParts && clock.monotonic() - readAt(each) >= workflowReadMs);
    for (const execution of due.toSorted((a, b) => readAt(a) - readAt(b) || 0).slice(0, maxWorkflowReads))
      this.#workflows.set(execution, { readAt: clock.monotonic(), finding: await this.#heldFinding(execution) });
    const known = new Map(
      before.filter(({ kind }) => kind === 'WORKFLOW_HELD').map((each) => [each.instance_id, each]),
    );
    return idle.flatMap((execution) => {
      const read = this.#workflows.get(execution);
      return (read === undefined ? (known.get(execution.id) as Finding | undefined) : read.finding) ?? [];
    });
  }

  async #heldFinding({ id }: Execution): Promise<Finding | undefined> {
    const { store } = this.#deps;
    const run = await store.status.findInstance({ id });
    if (run?.job === undefined) return undefined;
    const [cause] = (await explainHolds(store, run, readGivenFields(run.job))).holds;
    if (cause === undefined) return undefined;
    const { values, ...subject } = subjectOf(run, true);
    return {
      kind: 'WORKFLOW_HELD',
      ...subject,
      cause,
      instance_id: id,
      values: { ...values, ...(await titleOf(store, run)) },
    };
  }

  async #rowOf(execution: Execution): Promise<InstanceRow | undefined> {
    const known = this.#rows.get(execution);
    if (known !== undefined) return known;
    const row = await this.#deps.store.status.findInstance({ id: execution.id });
    if (row !== undefined) this.#rows.set(execution, { ...row, job: undefined });
    return row;
  }

  /** Adds a run that has been ready or running since `from` to the problem of its task or type. */
  async #count(
    found: Map<string, Finding>,
    kind: 'STARTS_LATE' | 'RUNS_LONG',
    rule: Rule,
    run: InstanceRow,
    from: number,
    isAtLeast: boolean,
  ): Promise<void> {
    const { values, ...subject } = subjectOf(run, rule.task_id !== '');
    const finding = { kind, ...fromRule(rule), ...subject, values, since: from + rule.after, instance_id: run.id };
    const known = found.get(keyOf(finding));
    const details = known?.values ?? {
      ...values,
      ...(values['of'] === 'task' ? await titleOf(this.#deps.store, run) : {}),
      after: formatDuration(rule.after),
      ...(isAtLeast ? { at_least: 'true' } : {}),
    };
    const oldest = known !== undefined && (known.since ?? 0) <= finding.since ? known : finding;
    found.set(keyOf(finding), { ...oldest, values: details, count: (known?.count ?? 0) + 1 });
  }
}
