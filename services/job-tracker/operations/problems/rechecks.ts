import type { Clock } from '../../../../shared/time/clock.ts';
import type { Finding, Problem } from './problem.ts';

/** A suspicion from memory, which a read of the store decides. It gets its problems of the round before. */
export type Check = (open: readonly Problem[]) => Promise<Finding[]>;

const maxChecksPerRound = 50;

/** Spreads checks over the rounds. Until its next turn, the last problems of a check stand, also those of a former owner. */
export class Rechecks {
  readonly #clock: Pick<Clock, 'monotonic'>;
  readonly #everyMs: number;
  #checkedAt = new Map<string, number>();

  constructor(clock: Pick<Clock, 'monotonic'>, everyMs: number) {
    this.#clock = clock;
    this.#everyMs = everyMs;
  }

  /** @param checks by a name that is the same for each owner */
  async run(checks: ReadonlyMap<string, Check>, before: readonly Problem[]): Promise<Finding[]> {
    const now = this.#clock.monotonic();
    const turns = Array.from(checks.keys(), (name) => [name, this.#checkedAt.get(name) ?? -Infinity] as const);
    this.#checkedAt = new Map(turns);
    const due = turns.filter(([, at]) => now - at >= this.#everyMs).toSorted(([, a], [, b]) => a - b || 0);
    const names = new Set(due.slice(0, maxChecksPerRound).map(([name]) => name));
    const found = before.filter(({ check = '' }) => checks.has(check) && !names.has(check)) as Finding[];
    for (const check of names) {
      const findings = await checks.get(check)?.(before.filter((each) => each.check === check));
      found.push(...(findings ?? []).map((finding) => ({ ...finding, check })));
      this.#checkedAt.set(check, now);
    }
    return found;
  }
}
