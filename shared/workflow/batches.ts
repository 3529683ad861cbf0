/* A batch is the parts that a run has given to `runParts` under one name. Each has that name in its `Parent.origin`. */

const prefix = 'batch:';

export function originOfBatch(name: string): string {
  return prefix + name;
}

/** Returns the batch of a part, from its row, its policy or its `parent`. Undefined if it is in none. */
export function batchOf(part: { origin?: string | undefined } | null | undefined): string | undefined {
  return part?.origin?.startsWith(prefix) ? part.origin.slice(prefix.length) : undefined;
}

/** Whether a part of a batch is a job of its own, like a step: it has its key, and owns the parts that it adds. */
export function isJobPart(
  part: { origin?: string | undefined; step?: boolean | undefined } | null | undefined,
): boolean {
  return part?.step === true && batchOf(part) !== undefined;
}

export const maxParallelParts = 1_000;

/** The origin of shards and of the parts of `addParts`. It tells a name such as 3 from the position of an unnamed part. */
export const namedOrigin = '1';

/** The origin with which a part on a worker of 0.25.0 adds a part that has no name. The tracker replaces it by that of the adder. */
export const unnamedOrigin = '0';

/** Returns the error of a part whose name another batch has. */
export function takenBy(batch: string): string {
  return `its name belongs to batch ${batch}; give the same work to the same batch, and other work another name`;
}
