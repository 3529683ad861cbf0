import { existsSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { DoNotRetry, RetryLater, type RunnerContext, type Runners } from '../../../services/task-tracker/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { resultLength } from '../../checker/history.ts';

/** The field of `ext_params` that names the folder of the history. */
const folderParam = 'history';

const files = new Map<string, number>();

/**
 * Adds a line to the witness file. Lines of several processes do not mix, because each is one small write to a file
 * that is open for appending.
 */
function witness(
  kind: 'start' | 'end',
  { job, instanceId, attempt, fencingToken }: RunnerContext,
  result?: string,
): void {
  const folder = job.extParams[folderParam];
  if (folder === undefined) throw new DoNotRetry(`the job has no ext_params.${folderParam}`);
  let file = files.get(folder);
  if (file === undefined) files.set(folder, (file = openSync(join(folder, 'witness.jsonl'), 'a')));
  const line = {
    kind,
    id: instanceId,
    attempt,
    fence: fencingToken,
    pid: process.pid,
    task: job.taskId,
    at: systemClock.now(),
    result: result?.slice(0, resultLength),
  };
  writeSync(file, `${JSON.stringify(line)}\n`);
}

/**
 * Records the start and, unless its process dies, the end of a run. The message has at least ext_params.message_length
 * characters.
 */
function witnessed(run: (context: RunnerContext) => Promise<void> | void) {
  return async (context: RunnerContext): Promise<string> => {
    witness('start', context);
    let result: string | undefined;
    try {
      await run(context);
      const length = Number(context.job.extParams['message_length'] ?? 0);
      result = `attempt ${context.attempt} on ${process.pid}`.padEnd(length, '.');
      return result;
    } finally {
      witness('end', context, result);
    }
  };
}

/** The runs that the whole-system tests need, by job type. */
export const runners: Runners = {
  quick: witnessed(() => undefined),
  /** Records nothing. */
  silent: () => undefined,
  /** Takes as many milliseconds as the payload says. */
  slow: witnessed(({ job, signal }) => systemClock.sleep(Number(job.text()), signal)),
  /** Runs until the file in the payload exists. */
  hold: witnessed(async ({ job, signal }) => {
    while (!existsSync(job.text())) await systemClock.sleep(20, signal);
  }),
  /** Blocks the thread for as many milliseconds as the payload says. */
  block: witnessed(({ job }) => {
    const until = systemClock.monotonic() + Number(job.text());
    while (systemClock.monotonic() < until);
  }),
  /** Blocks the thread until the file in the payload exists. */
  freeze: witnessed(({ job }) => {
    while (!existsSync(job.text())) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20);
  }),
  /** Runs until its worker dies in the first two attempts, and for a second in later ones. */
  bystander: witnessed(({ attempt, signal }) => systemClock.sleep(attempt < 3 ? 3_600_000 : 1_000, signal)),
  /** Kills its worker, after as many milliseconds as the payload says. */
  crash: async (context) => {
    witness('start', context);
    if (context.job.text() !== '') await systemClock.sleep(Number(context.job.text()));
    process.kill(process.pid, 'SIGKILL');
    return new Promise(() => undefined);
  },
  fail: witnessed(() => {
    throw new Error('it fails each time');
  }),
  /** Asks once to run again in half a second. */
  later: witnessed(({ attempt }) => {
    if (attempt === 1) throw new RetryLater(500);
  }),
};
