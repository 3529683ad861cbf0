import type { WorkerIdentity } from '../../queue-rows.ts';
import type { Row } from './row-bytes.ts';
import type { workerNameRow } from './rows.ts';

/** Collects the names that a batch uses, so that the server looks each up only once. Rows have their indexes, from 1. */
export class BatchNames {
  readonly groups: Map<string, number> = new Map();
  /** The partition in which each group is created if it is missing, or -1 if it is not created. */
  readonly groupPartitions: number[] = [];
  readonly clients: Map<string, number> = new Map();
  readonly workers: Row<typeof workerNameRow>[] = [];
  /** Latest time at which one of the workers got an attempt. */
  workersUsedAt = 0;
  readonly #workersByName = new Map<string, number>();
  /** Most attempts go to few workers, so this saves making a name for each. */
  readonly #workersByIdentity = new Map<WorkerIdentity, number>();

  /** With a partition, the server creates the group if it is missing. */
  group(name: string, partition?: number): number {
    const index = indexIn(this.groups, name);
    this.groupPartitions[index - 1] = partition ?? this.groupPartitions[index - 1] ?? -1;
    return index;
  }

  client(name: string): number {
    return indexIn(this.clients, name);
  }

  worker(worker: WorkerIdentity, usedAt: number): number {
    if (usedAt > this.workersUsedAt) this.workersUsedAt = usedAt;
    const known = this.#workersByIdentity.get(worker);
    if (known !== undefined) return known;
    const { nodeId, incarnation } = worker;
    const index = indexIn(this.#workersByName, `${nodeId}\0${incarnation}`);
    this.#workersByIdentity.set(worker, index);
    this.workers[index - 1] = { node_id: nodeId, incarnation };
    return index;
  }
}

/** Returns the index of a name. A new name gets the next one. */
function indexIn(indexes: Map<string, number>, name: string): number {
  const known = indexes.get(name);
  if (known !== undefined) return known;
  indexes.set(name, indexes.size + 1);
  return indexes.size;
}
