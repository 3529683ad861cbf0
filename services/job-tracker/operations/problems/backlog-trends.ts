import type { Clock } from '../../../../shared/time/clock.ts';
import type { GroupQueue } from '../../core/queue/owned-groups.ts';
import type { Finding, Problem } from './problem.ts';

const sampleMs = 60_000;

/** Tells a batch that is being worked off from a backlog that stands or grows. */
export class BacklogTrends {
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #stallMs: number;
  readonly #samples = new WeakMap<GroupQueue, { at: number; count: number; shrinksUntil: number }>();

  constructor(clock: Pick<Clock, 'monotonic'>, stallMs: number) {
    this.#clock = clock;
    this.#stallMs = stallMs;
  }

  /** Gives the BACKLOG_OLD among a group's findings the value `shrinks` if it has lately, and has not grown since. */
  marked(group: GroupQueue, found: Finding[], before: readonly Problem[]): Finding[] {
    const backlog = found.find(({ kind }) => kind === 'BACKLOG_OLD');
    if (backlog === undefined) this.#samples.delete(group);
    if (backlog === undefined || !this.#shrinks(group, before)) return found;
    return found.map((each) => (each === backlog ? { ...each, values: { ...each.values, shrinks: 'true' } } : each));
  }

  #shrinks(group: GroupQueue, before: readonly Problem[]): boolean {
    const [at, count] = [this.#clock.monotonic(), group.readyCount];
    let sample = this.#samples.get(group);
    if (sample === undefined) {
      // The judgement of a former owner stands until there are samples to compare.
      const shrank = before.some(({ node_group: name, values }) => name === group.name && values['shrinks']);
      sample = { at, count, shrinksUntil: shrank ? at + 3 * sampleMs : at };
    } else if (at - sample.at >= sampleMs) {
      const until = count < sample.count ? at + sampleMs + this.#stallMs : at;
      sample = { at, count, shrinksUntil: count === sample.count ? sample.shrinksUntil : until };
    }
    this.#samples.set(group, sample);
    return at < sample.shrinksUntil;
  }
}
