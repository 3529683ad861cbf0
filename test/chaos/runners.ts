import { openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { DoNotRetry, RetryLater, type RunnerContext, type Runners } from '../../services/task-tracker/index.ts';
import { systemClock } from '../../shared/time/clock.ts';
import type { Ended, Started } from '../checker/history.ts';
import { hostMs } from './host-clock.ts';

/** Runners that record their starts and ends in the witness file of a folder. */
export function witnessRunners(folder: string): Runners {
  // Lines of several processes do not mix, because each is one small write to a file that is open for appending.
  const file = openSync(join(folder, 'witness.jsonl'), 'a');
  const tell = (
    kind: 'start' | 'end',
    { job, instanceId, attempt, fencingToken }: RunnerContext,
    waits: boolean,
    more: Pick<Started, 'kills'> & Pick<Ended, 'result'> = {},
  ): void => {
    const event: Started | (Ended & { fence: number }) = {
      kind,
      id: instanceId,
      attempt,
      fence: fencingToken,
      pid: process.pid,
      group: job.nodeGroup,
      at: Math.round(hostMs()),
      waits,
      ...more,
    };
    writeSync(file, `${JSON.stringify(event)}\n`);
  };
  const witnessed =
    (run: (context: RunnerContext) => Promise<void> | void, waits = false) =>
    async (context: RunnerContext): Promise<string> => {
      tell('start', context, waits);
      let result: string | undefined;
      try {
        await run(context);
        result = `${context.instanceId} attempt ${context.attempt}`;
        return result;
      } finally {
        tell('end', context, waits, { result });
      }
    };
  return {
    quick: witnessed(() => undefined),
    /** Takes as many milliseconds as the payload says. */
    slow: witnessed(({ job, signal }) => systemClock.sleep(Number(job.text()), signal)),
    /** Kills its worker. */
    deadly: async (context) => {
      tell('start', context, false, { kills: true });
      await systemClock.sleep(500);
      process.kill(process.pid, 'SIGKILL');
    },
    /** Fails in as many attempts as the payload says. */
    fail: witnessed(({ job, attempt }) => {
      if (attempt <= Number(job.text())) throw new Error(`attempt ${attempt} fails`);
    }),
    /** Asks once to run again later. */
    later: witnessed(({ attempt }) => {
      if (attempt === 1) throw new RetryLater(500);
    }),
    /** Adds as many quick parts as the payload says, and fails unless each has succeeded. */
    map: witnessed(async ({ job, runParts }) => {
      const added = Number(job.text());
      const parts = await runParts(
        'quick',
        Array.from({ length: added }, (_, at) => ({ name: `part-${at}`, type: 'quick', max_lost: 1_000 })),
      );
      let succeeded = 0;
      for await (const part of parts.results()) if (part.succeeded) succeeded++;
      if (succeeded !== added) throw new DoNotRetry(`${succeeded} of ${added} parts succeeded`);
    }, true),
    /** For jobs with shards. Fails unless all shards have succeeded, if the payload is "all". */
    cut: {
      before: (context) => tell('start', context, true),
      run: witnessed(() => undefined),
      after: async (context, shards) => {
        let succeeded = 0;
        for await (const shard of shards.results()) if (shard.succeeded) succeeded++;
        const hasFailed = shards.failed > 0 && context.job.text() === 'all';
        const result = `${context.instanceId} has ${succeeded} shards`;
        tell('end', context, true, hasFailed ? {} : { result });
        if (hasFailed) throw new DoNotRetry(`${shards.failed} shards failed`);
        return result;
      },
    },
  };
}
