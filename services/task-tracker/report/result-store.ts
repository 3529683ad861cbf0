import type { FailStore } from '../../../shared/failstore/fail-store.ts';
import type { TaskResult } from '../../../shared/grpc/generated/lts/v1/TaskResult.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { Outage } from '../../../shared/log/outage.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { withStoredCause } from './stored-cause.ts';

/** A result, with what the inventory of the next incarnation must say about its attempt. */
export type StoredResult = TaskResult & { addedParts?: true };

/** Keeps results on this disk. */
export interface ResultStore {
  /** Stores results durably. Returns false if the disk does not accept them now; they then stay in memory. */
  keep(results: readonly StoredResult[]): boolean;
  /** Deletes results that a tracker has settled. */
  forget(results: readonly TaskResult[]): void;
  /** Loads the results that other incarnations left in the FailStore after `afterSeq`, oldest first. */
  load(afterSeq: number): StoredResult[];
}

/** The store of a worker without a disk. Its results stay in memory until they are acknowledged. */
export const noResultStore: ResultStore = { keep: () => true, forget: () => undefined, load: () => [] };

const kind = 'result';
const pageSize = 1_000;

/** Results in the FailStore. Their ids name the incarnation: two processes may have run the same attempt number. */
export class FailStoreResults implements ResultStore {
  readonly #store: FailStore;
  readonly #log: Logger;
  readonly #outage: Outage;

  constructor(store: FailStore, log: Logger) {
    this.#store = store;
    this.#log = log;
    this.#outage = new Outage(log, systemClock);
  }

  keep(results: readonly TaskResult[]): boolean {
    try {
      this.#store.put(
        results.map((result) => ({
          id: idOf(result),
          kind,
          key: result.instance_id ?? '',
          body: Buffer.from(JSON.stringify(result)),
        })),
      );
      this.#log.info('failstore.stored', { kind, count: results.length, ...this.#outage.end() });
      return true;
    } catch (error) {
      this.#outage.count('failures');
      this.#outage.warn('failstore.failed', { kind, count: results.length, error }, 'error');
      return false;
    }
  }

  forget(results: readonly TaskResult[]): void {
    try {
      this.#store.remove(results.map(idOf));
    } catch (error) {
      // The next incarnation sends these results again, and the tracker refuses them as stale.
      this.#log.error('failstore.failed', { kind, count: results.length, error });
    }
  }

  load(afterSeq: number): TaskResult[] {
    const results: TaskResult[] = [];
    const bad: string[] = [];
    let after = afterSeq;
    for (;;) {
      const page = this.#store.pending(after, pageSize);
      for (const entry of page) {
        after = entry.seq;
        if (entry.kind !== kind) continue;
        const result = parseResult(entry.body);
        if (result === undefined) bad.push(entry.id);
        else results.push(withStoredCause(result));
      }
      if (page.length === 0) break;
    }
    for (const id of bad) this.#store.recordTry(id, 'not a result', true);
    return results;
  }
}

function idOf(result: TaskResult): string {
  return `${kind}/${result.instance_id}/${result.attempt}/${result.incarnation}`;
}

function parseResult(body: Buffer): TaskResult | undefined {
  try {
    const result = JSON.parse(body.toString('utf8')) as TaskResult;
    return typeof result.instance_id === 'string' && typeof result.attempt === 'number' ? result : undefined;
  } catch {
    return undefined;
  }
}
