import { createHash } from 'node:crypto';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Execution, OwnedGroups } from '../../core/queue/owned-groups.ts';

/** The time for which an attempt has made no progress. It is stored, so that the next owner goes on counting. */
export interface QuietAttempt {
  id: string;
  attempt: number;
  since: number;
  /** Hash of its last report. A worker may repeat that to the next owner, which is no progress. */
  report: string;
  /** Whether it is a stream outside its windows, which says so only once. */
  rests: boolean;
  /** Whether it has logged lately. */
  logs?: boolean;
}

interface Quiet extends Pick<QuietAttempt, 'since' | 'rests'> {
  monotonic: number;
  /** The report that a former owner has got, until one arrives here. */
  report?: string | undefined;
}

const maxStored = 100;

const reportOf = ({ progress, progressText }: Execution): string =>
  createHash('sha256').update(`${progress} ${progressText}`).digest('hex').slice(0, 8);

/**
 * Knows which attempts have neither reported new progress nor saved a checkpoint for a time. One that waits for its parts
 * has stalled if some are on workers, and all of those have. So sleeps, approvals and signals stall nothing.
 */
export class StalledRuns {
  readonly #groups: Pick<OwnedGroups, 'executions'>;
  readonly #clock: Clock;
  readonly #stallMs: number;
  readonly #quiet = new WeakMap<Execution, Quiet>();
  /** The attempts that are worth storing, as of the last `find`, the longest quiet first. */
  #longQuiet: [Execution, Quiet][] = [];

  constructor(groups: Pick<OwnedGroups, 'executions'>, clock: Clock, stallMs: number) {
    this.#groups = groups;
    this.#clock = clock;
    this.#stallMs = stallMs;
  }

  /** Goes on with the times of a former owner. */
  resume(stored: readonly QuietAttempt[]): void {
    for (const { id, attempt, logs, ...quiet } of stored) {
      const execution = this.#groups.executions.get(id);
      const monotonic = this.#clock.monotonic() - Math.max(0, this.#clock.now() - quiet.since);
      if (execution?.attempt !== attempt) continue;
      this.#quiet.set(execution, { ...quiet, monotonic });
      if (logs) execution.loggedAt = this.#clock.monotonic();
    }
  }

  toStore(partition: number): QuietAttempt[] {
    return this.#longQuiet
      .filter(([execution]) => execution.partition === partition)
      .slice(0, maxStored)
      .map(([execution, { since, rests, report = reportOf(execution) }]) => {
        const { id, attempt } = execution;
        return { id, attempt, since, rests, report, logs: this.#logs(execution) };
      });
  }

  /**
   * Returns for each stalled run the attempt that hangs: its own, or that of a part.
   *
   * @param known ids of the runs that were reported, perhaps by a former owner
   * @param elsewhere ids of the workflows whose step has stalled in another group
   */
  find(known: ReadonlySet<string>, elsewhere: readonly string[]): Map<string, Execution> {
    const { executions } = this.#groups;
    const [stalled, moving] = [new Map<string, Execution>(), new Set<string>()];
    const now = this.#clock.monotonic();
    this.#longQuiet = [];
    for (const execution of executions.values()) {
      if (execution.waitsForParts) continue;
      const isKnown = known.has(execution.id);
      const quiet = this.#quietOf(execution, isKnown, now);
      if (quiet.rests || now - quiet.monotonic >= this.#stallMs / 10) this.#longQuiet.push([execution, quiet]);
      const hangs = now - quiet.monotonic >= this.#stallMs && !quiet.rests;
      for (let run: Execution | undefined = execution; run; run = executions.get(run.policy.parent ?? ''))
        if (!hangs) moving.add(run.id);
        else if (!stalled.has(run.id) || isKnown) stalled.set(run.id, execution);
    }
    for (const workflow of elsewhere.flatMap((id) => executions.get(id) ?? []))
      for (
        let run: Execution | undefined = workflow;
        run && !stalled.has(run.id);
        run = executions.get(run.policy.parent ?? '')
      )
        stalled.set(run.id, workflow);
    this.#longQuiet.sort(([, a], [, b]) => a.since - b.since);
    for (const id of moving) stalled.delete(id);
    return stalled;
  }

  /** Returns the attempts that have been stalled for a time and do not log, the longest first. */
  silentFor(ms: number): Execution[] {
    const until = this.#clock.monotonic() - this.#stallMs - ms;
    return this.#longQuiet.flatMap(([execution, { monotonic, rests }]) =>
      monotonic <= until && !rests && !this.#logs(execution) ? execution : [],
    );
  }

  #logs({ loggedAt = -Infinity }: Execution): boolean {
    return this.#clock.monotonic() - loggedAt < this.#stallMs;
  }

  #quietOf(execution: Execution, isKnown: boolean, now: number): Quiet {
    const { hasProgressed, hasReported, progressText } = execution;
    execution.hasProgressed = execution.hasReported = false;
    const before = this.#quiet.get(execution);
    const isNews = hasReported && (before?.report === undefined || before.report !== reportOf(execution));
    if (before && hasReported) before.report = undefined;
    if (before && !hasProgressed && !isNews) return before;
    const agoMs = !before && isKnown ? 2 * this.#stallMs : 0;
    const rests = progressText.includes('; rests until ');
    const quiet = { since: this.#clock.now() - agoMs, monotonic: now - agoMs, rests };
    this.#quiet.set(execution, quiet);
    return quiet;
  }
}
