import { join } from 'node:path';
import { systemClock } from '../../shared/time/clock.ts';
import { RetryLater, type RunnerContext, type Runners } from '../../services/task-tracker/index.ts';
import { addUp, countByPieces, type FileCount, type Totals } from './count.ts';

/** Payload of the job that counts the repository. */
export interface CountTask {
  root: string;
  paths: readonly string[];
  /** Makes each part so long that a killed worker certainly has some. */
  pauseMs: number;
}

/** Payload of one of its parts. */
interface FileTask extends Omit<CountTask, 'paths'> {
  path: string;
}

/** Result of a part. */
export interface FileResult extends FileCount {
  path: string;
}

/** Result of the timed job, in milliseconds since 1970 UTC. */
export interface TimedResult {
  dueAt: number;
  startedAt: number;
}

/** Maps: one part for each file, on any worker. Reduces: their results become the totals. */
async function countAll({ job, runParts }: RunnerContext): Promise<Totals> {
  const { root, paths, pauseMs } = job.json<CountTask>();
  const parts = await runParts(
    'files',
    paths.map((path) => ({ name: path, type: 'file', payload: JSON.stringify({ root, path, pauseMs }) })),
  );
  if (parts.failed > 0) throw new Error(`${parts.failed} parts did not succeed`);
  const counted = new Map<string, FileCount>();
  for await (const { result } of parts.results()) {
    const { path, ...count } = JSON.parse(result) as FileResult;
    counted.set(path, count);
  }
  return addUp(counted);
}

async function countFile({ job, signal, log }: RunnerContext): Promise<FileResult> {
  const task = job.json<FileTask>();
  const count = await countByPieces(join(task.root, task.path), signal);
  await systemClock.sleep(task.pauseMs, signal);
  log.info(`${task.path}: ${count.lines} lines`);
  return { path: task.path, ...count };
}

function poison({ attempt }: RunnerContext): never {
  throw new Error(`poison, attempt ${attempt}`);
}

function later({ retryTimes }: RunnerContext): string {
  if (retryTimes === 0) throw new RetryLater('1s', 'not yet');
  return 'now';
}

function timed({ scheduledTime }: RunnerContext): TimedResult {
  return { dueAt: scheduledTime.getTime(), startedAt: systemClock.now() };
}

/** The runners of the demonstration's workers. */
export const runners: Runners = { count: countAll, file: countFile, poison, later, timed };
