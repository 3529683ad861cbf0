import type { NewJob } from '../new-job.js';

/** The member of a job that reads its result. A spread copies it, and copies of the package share it. */
export const resultReader: unique symbol = Symbol.for('light-task-scheduler.result');

/** A job of a type with a `result` schema. */
export type TypedJob<Result> = NewJob & {
  /** Type of the result. It exists only for the compiler, which could not name a symbol in an application's declarations. */
  readonly '~result': Result;
};

/** A job as it is at run time. */
export interface WithResultReader {
  readonly [resultReader]?: (run: { state: string; message: string }) => unknown;
}
