import { createHash } from 'node:crypto';

/** Key of `ext_params` with the id that a job had in XXL-JOB. */
const jobIdParam = 'xxl.job_id';
const firstSpareId = 1_000_000_000;
const firstHandlerId = 1_500_000_000;
const maxJobId = 2 ** 31 - 1;
const maxRetiredIds = 1_000;

/** Returns the id that a job had in XXL-JOB, if it has one. */
export function ownIdOf(params: Readonly<Record<string, string>>): number | undefined {
  const text = params[jobIdParam] ?? '';
  return /^\d+$/.test(text) && Number(text) <= maxJobId ? Number(text) : undefined;
}

/** Returns a fixed id for a handler, by which a restarted bridge finds that the handler is still busy. */
export function handlerIdOf(handler: string): number {
  return firstHandlerId + (createHash('sha256').update(handler).digest().readUInt32BE() % (maxJobId - firstHandlerId));
}

/** A run's place in the queue of an executor. */
export interface Turn {
  /** Whether all earlier runs with one of its ids have ended. */
  isDue(): boolean;
  end(): void;
}

/**
 * The job ids in use on one executor. An executor has one thread for each id, and a kill ends all runs of its id. So no
 * two runs share an id: those with a fixed id take turns, and spare ids are reused.
 */
export class JobIds {
  readonly #used = new Set<number>();
  /** Ids of killed runs, whose code may go on and report its end for a later run of the id. */
  readonly #retired = new Set<number>();
  readonly #queue: { ids: readonly number[]; onChange: () => void }[] = [];

  /** Queues a run behind those that share one of its ids. Calls `onChange` when such a run ends. */
  enqueue(ids: readonly number[], onChange: () => void): Turn {
    const entry = { ids, onChange };
    const conflicts = (other: typeof entry): boolean => other.ids.some((id) => ids.includes(id));
    this.#queue.push(entry);
    return {
      isDue: () => (this.#queue.find(conflicts) ?? entry) === entry,
      end: () => {
        this.#queue.splice(this.#queue.indexOf(entry), 1);
        for (const other of this.#queue.filter(conflicts)) other.onChange();
      },
    };
  }

  /** Takes the lowest id from `first` on that is neither used nor retired. */
  takeSpare(first = firstSpareId): number {
    let id = first;
    while (!this.take(id)) id++;
    return id;
  }

  /** Takes an id. Returns false if it is used or retired. */
  take(id: number): boolean {
    if (this.#used.has(id) || this.#retired.has(id)) return false;
    this.#used.add(id);
    return true;
  }

  release(id: number, retires = false): void {
    this.#used.delete(id);
    if (!retires) return;
    const [oldest = 0] = this.#retired.add(id);
    if (this.#retired.size > maxRetiredIds) this.#retired.delete(oldest);
  }
}
