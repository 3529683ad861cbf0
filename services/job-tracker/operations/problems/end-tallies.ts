/**
 * Counts ended runs into problems. A tally of a task is solved by the task's next success once none of its
 * periods is open, and one of a type by ten minutes without a further end. Both are solved once none of their failures is
 * open. A solved tally is kept for ten minutes: the
 * sender of notices finds it even if it was solved at once, and a task that fails again continues it.
 */
import type { InstanceRow } from '../../store/status-store.ts';
import {
  causeIn,
  type Finding,
  keyOf,
  maxAheadMs,
  maxProblems,
  type Problem,
  subjectOf,
  toProblem,
} from './problem.ts';
import type { CountedFailures, OpenRuns } from './open-failures.ts';
import { covers, fromRule, type Rule } from './rules.ts';

export interface Tally extends Problem {
  /** End of the newest run that was counted. */
  lastAt: number;
  /** Number of runs since the tally was last solved. They enter `count` once they reach the rule's `min_count`. */
  streak: number;
}

export const quietMs = 600_000;

/** Returns the kind under which a rule counts an ended run, or undefined if it does not. */
function kindFor(rule: Rule, run: InstanceRow, now: number): 'FAILED' | 'TIMED_OUT' | 'SUCCEEDED' | undefined {
  if ((run.endedAt < rule.startsAt && rule.startsAt <= now + maxAheadMs) || !covers(rule, run)) return undefined;
  const isTimeout = run.endCause === 'END_CAUSE_TIMED_OUT' && rule.on.includes('TIMED_OUT');
  const kind = run.state === 'SUCCEEDED' ? 'SUCCEEDED' : isTimeout ? 'TIMED_OUT' : 'FAILED';
  return rule.on.includes(kind) ? kind : undefined;
}

/** Selects the failed runs of a tally. `rule` is the one that counts them, if any does. */
export function failuresOf(tally: Tally, rule: Rule | undefined, now: number): CountedFailures {
  const { node_group: nodeGroup, subject, since: from, kind } = tally;
  const isOfTask = tally.values['of'] === 'task';
  return {
    filter: { nodeGroup, from, ...(isOfTask ? { taskId: subject } : { type: subject }) },
    includes: (run) =>
      (isOfTask || subject === '' || run.scheduledAt === 0) &&
      // A changed rule has a new start, but keeps its tallies.
      (rule === undefined || kindFor({ ...rule, startsAt: 0 }, run, now) === kind),
  };
}

/** The tallies of one partition during a round. It works on copies, so that a round that is not stored leaves no trace. */
export class Tallies {
  readonly #tallies: Map<string, Tally>;
  /** The newest run of each tally that has grown in this round. */
  readonly newest = new Map<Tally, InstanceRow>();

  constructor(before: readonly Tally[], now: number) {
    this.#tallies = new Map(before.map((tally) => [keyOf(tally), { ...tally }]));
    for (const tally of this.#tallies.values())
      for (const time of ['lastAt', 'seenAt', 'solvedAt'] as const)
        if (tally[time] > now + maxAheadMs) tally[time] = now;
  }

  get all(): Tally[] {
    return [...this.#tallies.values()];
  }

  has(finding: Finding): boolean {
    return this.#tallies.has(keyOf(finding));
  }

  delete(tally: Tally): void {
    this.#tallies.delete(keyOf(tally));
  }

  /** Counts a run for a rule. */
  countFor(rule: Rule, run: InstanceRow, now: number): void {
    const kind = kindFor(rule, run, now);
    if (kind === undefined) return;
    const finding = { kind, ...fromRule(rule), ...subjectOf(run, rule.task_id !== '') };
    // Beyond the limit, runs count for their group as a whole.
    const hasRoom = this.#tallies.size < maxProblems || rule.task_id !== '' || this.has(finding);
    this.count(hasRoom ? finding : { ...finding, subject: '', values: { of: 'type' } }, run, now, rule.min_count);
  }

  count(finding: Finding, run: InstanceRow, now: number, minCount = 1): void {
    const key = keyOf(finding);
    const tally = this.#tallies.get(key) ?? { ...toProblem(finding, now), since: Infinity, lastAt: 0, streak: 0 };
    this.#tallies.set(key, tally);
    // Runs are not read in the order of their ends. `since` identifies the tally once it is stored with a count.
    if (tally.count === 0 || tally.seenAt === now) tally.since = Math.min(tally.since, run.endedAt);
    if (run.endedAt >= tally.lastAt) {
      Object.assign(tally, { lastAt: run.endedAt, instance_id: run.id });
      this.newest.set(tally, run);
    }
    const isOpen = tally.count > 0 && tally.solvedAt === 0;
    if (++tally.streak < minCount && !isOpen && run.state !== 'SUCCEEDED') return;
    if (tally.count === 0) tally.seenAt = now;
    else if (!isOpen && tally.values['solved_by'] !== 'quiet')
      tally.settled = { count: tally.count, openSince: run.endedAt };
    tally.count += isOpen ? 1 : tally.streak;
    tally.solvedAt = 0;
  }

  /** Takes the cause of a tally from its newest run. A result of a success is not a cause, and stays in the cluster. */
  describe(tally: Tally, run: InstanceRow, names: Problem['values']): void {
    const { solved_by: _solvedBy, ...values } = tally.values;
    tally.values = tally.solvedAt === 0 ? { ...values, ...names } : tally.values;
    tally.cause = run.state === 'SUCCEEDED' ? '' : causeIn(run);
  }

  /** Lets a tally show only these of its runs. Without any it stays as it is, until it is solved. */
  showOpen(tally: Tally, open: OpenRuns | undefined): void {
    if (open === undefined) return;
    if (open.count >= tally.count) delete tally.settled;
    else tally.settled = { count: tally.count - open.count, openSince: open.since };
    if (open.newest.id === tally.instance_id) return;
    tally.instance_id = open.newest.id;
    this.newest.set(tally, open.newest);
  }

  solve(tally: Tally, by: string, now: number): void {
    if (tally.count === 0 || tally.kind === 'SCHEDULE_FAILING' || tally.kind === 'SUCCEEDED') return this.delete(tally);
    Object.assign(tally, { solvedAt: tally.solvedAt || now, streak: 0, values: { solved_by: by, ...tally.values } });
  }

  /** Gives a solved tally another solution, or opens it again if there is none. */
  revise(tally: Tally, by: string | undefined): void {
    const { solved_by: _solvedBy, ...values } = tally.values;
    Object.assign(
      tally,
      by === undefined ? { solvedAt: 0, streak: 1, values } : { values: { ...values, solved_by: by } },
    );
  }
}
