import type { GroupLimits } from '../../services/job-tracker/store/group-limits.ts';
import type { CommitBatch } from '../../services/job-tracker/store/queue-store.ts';
import type { Outcome } from '../../services/job-tracker/store/transitions.ts';
import { decodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import { partCount } from './sim-parts.ts';
import type { Row, Tables } from './store/rows.ts';

/** The limits of a group, and the events since they were set. */
interface Given {
  limits: GroupLimits;
  at: number;
  epoch: number;
  /** Number of commits under the same ownership since then. */
  commits: number;
  /** When the rate was set. */
  rateAt: number;
  /** Number of starts that were decided under the rate. */
  starts: number;
}

/**
 * Number of commits that may contain starts from before a limit was known: the commit that stores the limit, the next
 * two, which are sent before its outcomes are reported, and one with the effects of earlier outcomes. The call that
 * sets the limit is answered only after all of these.
 */
const lateCommits = 4;
/** Tolerance for differences between clocks. */
const rateSlack = 1.01;

/** Compares each commit with the limits of its groups. */
export class LimitChecks {
  readonly #violate: (message: string) => void;
  readonly #given = new Map<string, Given>();

  constructor(violate: (message: string) => void) {
    this.#violate = violate;
  }

  /** Whether limits apply to the group, or were removed only recently. */
  holds(nodeGroup: string, since: number): boolean {
    const given = this.#given.get(nodeGroup);
    return (
      given !== undefined && (given.at >= since || Object.values(given.limits).some((value) => value !== undefined))
    );
  }

  committed({ epochs, transitions }: CommitBatch, outcomes: readonly Outcome[], tables: Tables, now: number): void {
    const started = new Map<string, number>();
    for (const [i, outcome] of outcomes.entries()) {
      const t = transitions[i];
      if (t?.kind === 'start' && outcome.kind === 'start' && outcome.started)
        add(started, tables.rows.get(t.seq)?.nodeGroup ?? '');
      if (t?.kind === 'admit' && outcome.kind === 'admit' && 'placement' in outcome && outcome.placement === 'started')
        add(started, t.nodeGroup);
      if (t?.kind === 'fire' && outcome.kind === 'fire' && outcome.applied)
        for (const { placement } of outcome.runs) if (placement === 'started') add(started, t.nodeGroup);
    }
    for (const [nodeGroup, given] of this.#given) {
      const held = epochs.find(({ partition }) => partition === tables.groups.get(nodeGroup)?.partition);
      if (held === undefined) continue;
      const known = held.epoch !== given.epoch || ++given.commits >= lateCommits;
      const count = started.get(nodeGroup) ?? 0;
      if (known && count > 0) this.#check(nodeGroup, given, count, tables, now);
    }
    for (const t of transitions) {
      if (t.kind !== 'limit') continue;
      const before = this.#given.get(t.nodeGroup);
      const epoch = epochs.find(({ partition }) => partition === t.partition)?.epoch ?? 0;
      const sameRate = before?.limits.startsPerSecond === t.limits.startsPerSecond;
      this.#given.set(t.nodeGroup, {
        limits: t.limits,
        at: now,
        epoch,
        commits: 0,
        rateAt: sameRate ? (before?.rateAt ?? now) : now,
        starts: sameRate ? (before?.starts ?? 0) : 0,
      });
    }
  }

  #check(nodeGroup: string, given: Given, count: number, tables: Tables, now: number): void {
    const { maxRunning, startsPerSecond } = given.limits;
    const running = tables
      .in('EXECUTING', 'CANCELLING')
      .filter((row) => row.nodeGroup === nodeGroup && !waitsForParts(row)).length;
    if (maxRunning !== undefined && running > maxRunning)
      this.#violate(`${running} attempts of ${nodeGroup} run, its limit is ${maxRunning}`);
    given.starts += count;
    const max = 1 + (((startsPerSecond ?? Number.POSITIVE_INFINITY) * (now - given.rateAt)) / 1_000) * rateSlack;
    if (given.starts > max)
      this.#violate(
        `${given.starts} runs of ${nodeGroup} were started in ${Math.round(now - given.rateAt)} ms, its limit is ${startsPerSecond} per second`,
      );
  }
}

/** A run that waits for parts needs no slot. */
function waitsForParts({ id, job }: Row): boolean {
  const { sharding, workflow, parent } = decodeJob(job);
  return (parent === null && partCount(id) > 0) || sharding !== null || workflow !== null;
}

function add(counts: Map<string, number>, nodeGroup: string): void {
  counts.set(nodeGroup, (counts.get(nodeGroup) ?? 0) + 1);
}
