import type { SubmitResult__Output } from '../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { flagOf } from '../../../../shared/config/settings.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { environmentTrace } from '../../../../shared/config/environment-trace.ts';
import { joinTrace } from '../../../../shared/trace/trace-context.ts';
import type { ClientCall } from '../../command.ts';
import { exitCodes, type ExitName } from '../../exit-codes.ts';
import { definedFields } from '../../job-input/defined-fields.ts';
import { batchesOf, checkFile } from '../../job-input/job-file.ts';
import type { SubmitOptions } from '../../job-input/job-from-options.ts';
import { rereadable } from '../../job-input/lines.ts';
import type { Output } from '../../output/output.ts';
import { exitOfResults, listSubmitted, printSubmitted, type Submitted } from './submit-results.ts';
import type { Target } from '../../target.ts';
import { UsageError } from '../../usage-error.ts';
import { refuseSchedule, waitForResults } from '../../runs/wait-for-results.ts';

/** lts job submit --file: reads the whole file before it sends anything, then prints the result of each line. */
export async function submitFile(file: string, call: ClientCall<SubmitOptions>): Promise<ExitName> {
  refuseJobOptions(call.options);
  using input = await rereadable(file);
  const { count, schedule } = await checkFile(input.path).catch((error: unknown) => {
    throw error instanceof UsageError ? withFileName(error, file, input.path) : error;
  });
  if (count === 0) throw new UsageError(`${file} holds no job`);
  if (call.options.wait) refuseSchedule(schedule);
  return await submitAll(input.path, count, call);
}

/** Puts the name of the file before each problem that lacks it. `path` is the file, or its copy. */
function withFileName({ message }: UsageError, file: string, path: string): UsageError {
  const name = file === '-' ? 'standard input' : file;
  const problems = message.replaceAll(/^(?=line \d|the (?:job|list) )/gm, () => `${path}: `);
  return new UsageError(problems.replaceAll(path, () => name));
}

/** Refuses the options of a single job, which do not apply to a file. */
function refuseJobOptions({
  file: _file,
  wait: _wait,
  waitTimeout: _timeout,
  failOnDuplicate: _fail,
  ...ofJob
}: SubmitOptions): void {
  const flags = Object.keys(definedFields(ofJob)).map(flagOf);
  if (flags.length > 0)
    throw new UsageError(
      `--file holds whole jobs; leave out ${flags.join(', ')}, and give each job such fields in the file`,
    );
}

async function submitAll(
  path: string,
  count: number,
  { options, target, output }: ClientCall<SubmitOptions>,
): Promise<ExitName> {
  output.surviveClosedOutput();
  const sending = { count, isInterrupted: false };
  const batches = send(path, sending, target, output);
  let exit: ExitName = 'ok';
  if (!options.wait && count > 1) {
    await listSubmitted(output, async (add) => {
      for await (const submitted of batches) {
        exit = exitOfResults(resultsOf(submitted), options.failOnDuplicate, exit);
        await add(submitted);
      }
    });
    return sending.isInterrupted ? 'interrupted' : exit;
  }
  const all: Submitted[] = [];
  try {
    for await (const submitted of batches) all.push(...submitted);
  } catch (error) {
    if (all.length > 0) await printSubmitted(all, output);
    throw error;
  }
  exit = sending.isInterrupted ? 'interrupted' : exitOfResults(resultsOf(all), options.failOnDuplicate);
  if (options.wait && exit === 'ok') return waitForResults(all, options.waitTimeout, target, output);
  await printSubmitted(all, output);
  return exit;
}

const resultsOf = (submitted: readonly Submitted[]): SubmitResult__Output[] => submitted.map(({ result }) => result);

interface SendState {
  /** Number of jobs in the file. */
  count: number;
  /** Whether Ctrl+C was pressed. The current call is then the last one. */
  isInterrupted: boolean;
}

/** Sends the jobs of a file. Reports progress on a terminal, and the position if it ends early. */
async function* send(path: string, sending: SendState, target: Target, output: Output): AsyncGenerator<Submitted[]> {
  const { count } = sending;
  const showsProgress = process.stderr.isTTY && !process.stdout.isTTY;
  const trace = environmentTrace();
  let sent = 0;
  const interrupt = (): void => {
    // A second Ctrl+C does not wait for the answer.
    if (sending.isInterrupted) {
      output.message(`sent ${sent} of ${count} jobs; the outcome of the next ones is not known; ${resendAdvice}`);
      process.exit(exitCodes.interrupted.code);
    }
    sending.isInterrupted = true;
  };
  process.on('SIGINT', interrupt);
  try {
    for await (const { jobs, place } of batchesOf(path)) {
      if (sending.isInterrupted) {
        output.message(`interrupted: sent ${sent} of ${count} jobs; the others, from ${place} on, were not sent`);
        return;
      }
      if (showsProgress) process.stderr.write(`\r${sent} of ${count} jobs sent`);
      let results: SubmitResult__Output[];
      try {
        results = await target.submit(jobs.map((job) => joinTrace(job, trace)));
      } catch (error) {
        output.message(
          neverConnected(error)
            ? `sent ${sent} of ${count} jobs; the others, from ${place} on, were not sent`
            : `sent ${sent} of ${count} jobs; the outcome of the next ${jobs.length} is not known, from ${place} on; ${resendAdvice}`,
        );
        throw error;
      }
      sent += jobs.length;
      yield results.map((result, i) => ({ job: jobs[i] ?? {}, result }));
    }
    if (showsProgress) process.stderr.write(`\r${sent} of ${count} jobs sent\n`);
    if (sending.isInterrupted) output.message(`interrupted when all ${count} jobs were sent`);
  } finally {
    process.off('SIGINT', interrupt);
  }
}

const resendAdvice =
  'look for them with "lts job list" before you send them again: only jobs whose line has a request_id or an instance_id can be sent twice without running twice';

/** Whether the call certainly did not reach a server. A gateway's report about its trackers does not count. */
function neverConnected(error: unknown): boolean {
  return error instanceof LtsError && /^nothing answers at .*No connection established/u.test(error.message);
}
