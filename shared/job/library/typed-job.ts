import type { NewJob } from '../new-job.js';

/** The member of a job that reads its result. A spread copies it, and copies of the package share it. */
export const resultReader: unique symbol = Symbol.for('light-task-scheduler.result');

/** A job of a type with a `result` schema. */
export type TypedJob<Result> = NewJob & {
  readonly [resultReader]: (run: { state: string; message: string }) => Result;
};
