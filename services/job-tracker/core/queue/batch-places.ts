/*
 * `max_parallel` of batches. A part has a place from its first start to its end, also while it sleeps or waits for a retry.
 * A ready part that finds no place is parked outside the ready set, so that the rows behind it can start.
 *
 * A parked part keeps its place in its key. So few parts must get that far: `admit/parts/open-parts.ts` lets a worker give further
 * parts only while those that are ready or have begun leave room.
 *
 * The store has no count of places. A new owner reads the live parts of a run before it starts one of them.
 */
import type { ReadyRow, RunPolicy } from '../../store/queue-rows.ts';

/** The members of a policy or a row that place a part in its batch. */
export type BatchPart = Pick<RunPolicy, 'parent' | 'origin' | 'maxParallel' | 'limitKey'>;

/** The parts of a batch that have begun, by id. */
type Begun = Map<string, BatchPart>;

interface Run {
  batches: Map<string, Begun>;
  /** The read of its parts, with the runs that have ended since it began. Undefined once it is complete. */
  loading: { done: Promise<void>; ended: Set<string> } | undefined;
}

/** Reads the live parts of a run. */
export type ReadParts = (runId: string) => AsyncIterable<(BatchPart & Pick<ReadyRow, 'id' | 'attempts'>)[]>;

/** The places of the batches of one group. */
export class BatchPlaces {
  readonly #runs = new Map<string, Run>();
  readonly #loading = new Set<Run>();
  readonly #batchOf = new Map<string, Begun>();
  readonly #waitsForParts: (id: string) => boolean;

  constructor(waitsForParts: (id: string) => boolean) {
    this.#waitsForParts = waitsForParts;
  }

  /** Whether the places of a run are known, or being read. */
  has(runId: string): boolean {
    return this.#runs.has(runId);
  }

  /** Resolves when the places of a run are known. After a rejection, the next call reads again. */
  async load(runId: string, read: ReadParts): Promise<void> {
    const known = this.#runs.get(runId);
    if (known !== undefined) return known.loading?.done;
    const run: Run = { batches: new Map(), loading: undefined };
    const ended = new Set<string>();
    this.#runs.set(runId, run);
    this.#loading.add(run);
    run.loading = { ended, done: this.#read(runId, run, ended, read) };
    return run.loading.done;
  }

  async #read(runId: string, run: Run, ended: ReadonlySet<string>, read: ReadParts): Promise<void> {
    try {
      const parts = (await Array.fromAsync(read(runId))).flat();
      run.loading = undefined;
      for (const part of parts) if (part.attempts > 0 && !ended.has(part.id)) this.take(part.id, part);
    } catch (error) {
      this.#runs.delete(runId);
      throw error;
    } finally {
      this.#loading.delete(run);
    }
  }

  /** Returns the parts of a batch that have a place. */
  begun({ parent = '', origin = '' }: BatchPart): ReadonlyMap<string, BatchPart> {
    return this.#runs.get(parent)?.batches.get(origin) ?? new Map();
  }

  /** Whether a run that has not begun may begin. */
  allows(part: BatchPart): boolean {
    if (part.maxParallel === undefined) return true;
    const run = this.#runs.get(part.parent ?? '');
    if (run === undefined || run.loading !== undefined) return false;
    const begun = this.begun(part);
    if (begun.size < part.maxParallel) return true;
    // The parts of a part without a key may need the key that this one holds, and then neither could ever go on.
    return (
      part.limitKey !== undefined &&
      begun.entries().every(([id, other]) => other.limitKey === undefined && this.#waitsForParts(id))
    );
  }

  /** Gives a place to a part that begins. Returns false if it needs none, or has one. */
  take(id: string, part: BatchPart): boolean {
    if (part.maxParallel === undefined || this.#batchOf.has(id)) return false;
    const begun = this.#runs.get(part.parent ?? '')?.batches.getOrInsertComputed(part.origin ?? '', () => new Map());
    if (begun === undefined) return false;
    this.#batchOf.set(id, begun.set(id, part));
    return true;
  }

  /** Frees the place of a part whose start has failed. */
  free(id: string): void {
    this.#batchOf.get(id)?.delete(id);
    this.#batchOf.delete(id);
  }

  /** Handles the end of any run of the group. */
  ended(id: string): void {
    if (this.#runs.size === 0) return;
    for (const { loading } of this.#loading) loading?.ended.add(id);
    this.free(id);
    for (const begun of this.#runs.get(id)?.batches.values() ?? []) for (const part of begun.keys()) this.free(part);
    this.#runs.delete(id);
  }
}
