import { appendFileSync, existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

// Workers of every release load these runners, so they import nothing of LTS and use only features of the first
// release, except those for workflows and shards.

interface Context {
  instanceId: string;
  scheduledTime: Date;
  attempt: number;
  signal: AbortSignal;
  job: { taskId: string; nodeGroup: string; text(): string };
  log: { info(text: string): void; warn(text: string): void };
  progress: (fraction: number, text: string) => void;
  inputs: Record<string, string>;
  shard: { index: number; parameter: string };
}

/** A start of the runner `witness`: a line in the file that UPGRADE_WITNESS names. */
export interface Witnessed {
  id: string;
  task: string;
  group: string;
  scheduledAt: number;
  payload: string;
}

/** Waits until the folder has a file with the name of the task. Does not wait without the variable. */
async function gate(taskId: string, signal: AbortSignal): Promise<void> {
  const folder = process.env['UPGRADE_GATES'];
  while (folder !== undefined && !existsSync(join(folder, taskId))) {
    signal.throwIfAborted();
    await sleep(20);
  }
}

/** Makes an error without a stack trace, which would be stored with the job. */
function fault(message: string): Error {
  return Object.assign(new Error(message), { stack: `Error: ${message}` });
}

export const runners = {
  done: ({ job, log, progress }: Context): string => {
    log.info(`${job.taskId} begins`);
    progress(0.5, 'half way');
    log.warn('naïve 日本語 🚀\nsecond line');
    return job.text();
  },
  fail: (): never => {
    throw fault('always');
  },
  'fail-once': ({ attempt }: Context): string => {
    if (attempt === 1) throw fault('the first time');
    return 'the second time';
  },
  gated: async ({ job, log, progress, signal }: Context): Promise<string> => {
    log.info('it waits');
    progress(0.25, 'a quarter');
    await gate(job.taskId, signal);
    return 'through';
  },
  witness: async ({ instanceId: id, job, scheduledTime }: Context): Promise<void> => {
    const run = { id, task: job.taskId, group: job.nodeGroup, scheduledAt: +scheduledTime, payload: job.text() };
    appendFileSync(process.env['UPGRADE_WITNESS'] ?? '', `${JSON.stringify(run satisfies Witnessed)}\n`);
    // Long enough for each stop of a node to meet running jobs.
    await sleep(200);
  },
  inputs: ({ inputs }: Context): string => Object.entries(inputs).flat().join(' '),
  'first-shard-ends': async ({ shard, signal }: Context): Promise<string> => {
    if (shard.index > 0) await gate('shards', signal);
    return shard.parameter;
  },
};
