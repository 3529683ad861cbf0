import { Scrape } from '../../shared/metrics/scrape.ts';
import type { Run } from './run/run.ts';

const outcomes = ['success', 'failed', 'later', 'exception'];

/** A worker's own metrics. Its owner reports the durations and the final outcomes of its runs. */
export class WorkerMetrics {
  connected = false;
  /** Numbers of ended attempts by the outcome of their runner. */
  readonly #ended = new Map(outcomes.map((outcome) => [`ATTEMPT_OUTCOME_${outcome.toUpperCase()}`, 0]));
  #aborted = 0;

  count({ outcome, aborted }: Pick<Run, 'outcome' | 'aborted'>): void {
    if (aborted === undefined) this.#ended.set(outcome, (this.#ended.get(outcome) ?? 0) + 1);
    else this.#aborted++;
  }

  text(nodeGroup: string, slots: number, running: number): string {
    const scrape = new Scrape();
    scrape.add('lts_worker_connected', [nodeGroup], this.connected);
    scrape.add('lts_worker_slots', [nodeGroup], slots);
    scrape.add('lts_worker_running', [nodeGroup], running);
    for (const [outcome, count] of this.#ended)
      scrape.add(
        'lts_worker_attempts_total',
        [nodeGroup, outcome.replace('ATTEMPT_OUTCOME_', '').toLowerCase()],
        count,
      );
    scrape.add('lts_worker_attempts_total', [nodeGroup, 'aborted'], this.#aborted);
    return scrape.text();
  }
}
