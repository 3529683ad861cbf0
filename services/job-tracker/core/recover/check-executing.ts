import type { Dispatcher } from '../dispatch/dispatcher.ts';
import type { WorkerDirectory } from '../dispatch/worker-directory.ts';
import type { Execution, OwnedGroups } from '../queue/owned-groups.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import type { Repairs } from './repairs.ts';
import { RepeatedFindings } from './repeated-findings.ts';

/** Number of rows that one step reads. */
const pageRows = 500;

/**
 * Compares the attempts on workers between store and memory, one page of one partition per step. An attempt that only
 * the store has is adopted: its worker is asked, or its grace time begins. An attempt that only memory has is dropped.
 */
export class ExecutingCheck {
  readonly #groups: OwnedGroups;
  readonly #workers: WorkerDirectory;
  readonly #dispatcher: Dispatcher;
  readonly #store: Pick<QueueStore, 'readExecuting'>;
  readonly #repairs: Repairs;
  readonly #findings = new RepeatedFindings();
  #after = 0;

  constructor(
    groups: OwnedGroups,
    workers: WorkerDirectory,
    dispatcher: Dispatcher,
    store: Pick<QueueStore, 'readExecuting'>,
    repairs: Repairs,
  ) {
    this.#groups = groups;
    this.#workers = workers;
    this.#dispatcher = dispatcher;
    this.#store = store;
    this.#repairs = repairs;
  }

  /** Checks one page. Returns true when the partition is complete. */
  async check(partition: number): Promise<boolean> {
    const epoch = this.#groups.partitions.get(partition)?.epoch;
    const rows = await this.#store.readExecuting(partition, this.#after, pageRows);
    // The partition was loaded again, so memory is newer than this read.
    if (epoch === undefined || this.#groups.partitions.get(partition)?.epoch !== epoch) return this.#through();
    const last = rows.length < pageRows ? Number.POSITIVE_INFINITY : (rows.at(-1)?.seq ?? 0);
    const stored = new Map(rows.map((row) => [row.id, row]));
    for (const execution of this.#groups.executions.values()) {
      const { id, seq, attempt } = execution;
      if (execution.partition !== partition || seq <= this.#after || seq > last || stored.get(id)?.attempt === attempt)
        continue;
      this.#findings.add(`drop ${id} ${attempt}`, () => {
        this.#drop(execution);
        this.#repairs.count('EXECUTION_DROPPED', { instanceId: id, attempt, worker: execution.worker.nodeId });
      });
    }
    for (const row of rows) {
      if (this.#groups.executions.get(row.id)?.attempt === row.attempt) continue;
      this.#findings.add(`adopt ${row.id} ${row.attempt}`, () => {
        this.#workers.adopt(row, partition);
        this.#repairs.count('EXECUTION_ADOPTED', {
          instanceId: row.id,
          attempt: row.attempt,
          worker: row.worker.nodeId,
        });
      });
    }
    // Findings are confirmed by another step before the next page.
    if (this.#findings.repair()) return false;
    if (last === Number.POSITIVE_INFINITY) return this.#through();
    this.#after = last;
    return false;
  }

  #drop(execution: Execution): void {
    const { nodeGroup, partition } = execution;
    const group = this.#groups.group(nodeGroup, partition);
    this.#groups.end(execution);
    this.#workers.cancel(execution);
    this.#workers.ended(execution);
    this.#dispatcher.dispatch(group);
  }

  #through(): boolean {
    this.#after = 0;
    this.#findings.clear();
    return true;
  }
}
