import type { JobInput, NewJob } from '../new-job.ts';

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

/** The member of a job whose payload has generated values. It returns the job without them. */
export const generatedRemover: unique symbol = Symbol.for('light-task-scheduler.without-generated');

/** Returns a job for many runs, which must not share the values that its schema has generated. Throws INVALID_ARGUMENT. */
export function withoutGenerated(job: JobInput & { [generatedRemover]?: (job: JobInput) => JobInput }): JobInput {
  return job[generatedRemover]?.(job) ?? job;
}

/** Carries the type of a result for the compiler. It is a method, so that a spread drops it as it drops the reader. */
export declare class ResultType<Result> {
  '~result'?(): Result;
}

/** Lets the reply to a submit read the result of its job. The reply still compares and prints as before. */
export function withReaderOf<Reply extends object>(job: unknown, reply: Reply): Reply {
  const value = (job as WithResultReader | undefined)?.[resultReader];
  return value === undefined ? reply : Object.defineProperty(reply, resultReader, { value });
}

/** Adds `result` to a run. It is read on use, so that a caller who does not need it gets no error from it. */
export function withResultOf<Run extends { state: string; message: string }>(reply: unknown, run: Run): Run {
  const read = (reply as WithResultReader)[resultReader];
  if (read === undefined) return run;
  const copy = { ...run };
  const set = (value: unknown): void =>
    void Object.defineProperty(copy, 'result', { value, writable: true, enumerable: true });
  return Object.defineProperty(copy, 'result', { get: () => read(run), set, configurable: true });
}
