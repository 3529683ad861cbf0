import type { CommitBatch } from '../../services/job-tracker/store/queue-store.ts';
import type { Outcome } from '../../services/job-tracker/store/transitions.ts';
import { decodeJob } from '../../shared/grpc/codecs/job-codec.ts';
import { History } from './history.ts';
import type { Tables } from './store/rows.ts';

/**
 * The promises that outlast a rewind of the store. Answers, cancels and numbers of attempts do not, so this history knows
 * an attempt by its fencing token.
 */
export class RewindHistory extends History {
  /** By run and fencing token: the outcome that the runner gave, or '' while it runs. */
  readonly #results = new Map<string, string>();
  /** Fencing tokens by run, attempt and worker. */
  readonly #fences = new Map<string, number>();
  /** The highest fencing token with which each run has begun. */
  readonly #highest = new Map<string, number>();

  /** The jobs that have begun, since an acknowledgement is no promise here. */
  override get acked(): ReadonlySet<string> {
    return new Set(this.#highest.keys());
  }

  override answered(): void {}

  override began(id: string, attempt: number, fence: number, worker: number): void {
    if (this.#results.has(`${id} ${fence}`)) this.violate(6, `${id} has begun twice with the token ${fence}`);
    this.#results.set(`${id} ${fence}`, '');
    this.#fences.set(`${id} ${attempt} ${worker}`, fence);
    this.#highest.set(id, Math.max(fence, this.#highest.get(id) ?? 0));
  }

  override ended(id: string, attempt: number, outcome: string, worker: number): void {
    this.#results.set(`${id} ${this.#fences.get(`${id} ${attempt} ${worker}`)}`, outcome);
  }

  override committed(_by: string, batch: CommitBatch, outcomes: readonly Outcome[], tables: Tables, now: number): void {
    for (const { nodeGroup } of tables.in('EXECUTING')) this.startedAt.set(nodeGroup, now);
    for (const [i, t] of batch.transitions.entries()) {
      const [outcome, row] = [outcomes[i], 'seq' in t ? tables.rows.get(t.seq) : undefined];
      if (row === undefined) continue;
      if (
        t.kind === 'start' &&
        outcome?.kind === 'start' &&
        outcome.started &&
        t.fence <= (this.#highest.get(row.id) ?? 0)
      )
        this.violate(3, `${row.id} starts with the token ${t.fence}, after ${this.#highest.get(row.id)}`);
      if (t.kind !== 'finish' || outcome?.kind !== 'finish' || !outcome.applied) continue;
      const said = this.#results.get(`${row.id} ${row.records.at(-1)?.fence}`) || 'nothing';
      if ((t.end.outcome === 'SUCCESS' || t.end.outcome === 'FAILED') && said !== t.end.outcome)
        this.violate(7, `attempt ${t.attempt} of ${row.id} is stored as ${t.end.outcome}, its run said ${said}`);
    }
  }

  /** Checks that no run has succeeded without all of its shards. */
  override check({ rows }: Tables): void {
    const succeeded = [...rows.values()].filter(({ state }) => state === 'SUCCEEDED');
    for (const { id, job } of succeeded) {
      const { count = 0, disabled = [] } = decodeJob(job).sharding ?? {};
      const wanted = count - disabled.length;
      const done = wanted === 0 ? 0 : succeeded.filter(({ policy }) => policy.parent === id).length;
      if (done < wanted) this.violate(0, `${id} has succeeded with ${done} of ${wanted} shards`);
    }
  }
}
