// Cases for the rules and limits of job types.
import { expect } from 'vitest';
import type { Case } from './case.ts';
import type { Stage } from './stage.ts';

const throws = { do: 'throw', text: 'down', count: 1 };

async function triesOf(stage: Stage, tasks: readonly string[]): Promise<Record<string, number>> {
  for (const task of tasks) expect(await stage.ended(task)).toMatch(/^FAILED/);
  return Object.fromEntries(tasks.map((task) => [task, stage.count('start', task)]));
}

/** Returns the entry of the group in the list of queues. */
async function queueOf(stage: Stage): Promise<{ limits?: { types?: object }; declared_limits?: object } | undefined> {
  const queues = JSON.parse(await stage.server.lts('queue', 'list', '-o', 'json')) as { node_group: string }[];
  return queues.find(({ node_group }) => node_group === stage.group) as Awaited<ReturnType<typeof queueOf>>;
}

/** Each worker has one slot, so the job of another type shows that the second worker is free. */
async function limitAcrossWorkers(stage: Stage): Promise<void> {
  const limited = { type: 'limited' };
  stage.startWorker();
  await stage.begin('first', { do: 'hold' }, limited);
  await stage.submit('second', { do: 'hold' }, limited);
  expect(await stage.run('passes', { do: 'return', text: 'ok' })).toBe('SUCCEEDED: ok');
  await stage.ticks('first', 5);
  expect(stage.count('start', 'second')).toBe(0);
  expect((await queueOf(stage))?.declared_limits).toEqual({ limited: { max_running: 1, starts_per_second: 50 } });

  expect(await stage.run('pauses', { do: 'edit', text: 'limited', count: 2 })).toBe('SUCCEEDED: edited');
  expect((await queueOf(stage))?.limits?.types).toEqual({ limited: { max_running: 2, paused: true } });
  expect(await stage.run('resumes', { do: 'edit', text: 'limited', count: 0 })).toBe('SUCCEEDED: edited');
  expect((await queueOf(stage))?.limits?.types ?? {}).toEqual({});
  expect(stage.count('start', 'second')).toBe(0);
  for (const task of ['first', 'second']) stage.release(task);
  expect(await stage.ended('second')).toBe('SUCCEEDED: released');

  await stage.run('mistypes', { do: 'edit', text: 'limted', count: 2 });
  await stage.until(() => stage.output.includes('runs the type limted'));
}

async function resumeKey(stage: Stage): Promise<void> {
  const pause = (paused: boolean): Promise<unknown> =>
    stage.client.limits.setKey({ node_group: stage.group, limit_key: 'late', paused });
  const starts = (): number => stage.count('start', 'keyed-0') + stage.count('start', 'keyed-1');
  await pause(true);
  await stage.submit('batch', { do: 'keyed', text: 'late\nlate\nfree\nfree', count: 2 });
  for (const part of ['keyed-2', 'keyed-3']) await stage.ticks(part, 1);
  await pause(false);
  await stage.ticks('keyed-3', 5);
  expect(starts()).toBe(0);
  stage.release('keyed-2');
  await stage.until(() => starts() > 0);
  await stage.ticks('keyed-3', 5);
  expect(starts()).toBe(1);
  for (const part of ['keyed-0', 'keyed-1', 'keyed-3']) stage.release(part);
  expect([await stage.ended('batch'), starts()]).toEqual(['SUCCEEDED: ended', 2]);
}

export const typeCases: Case[] = [
  {
    name: 'a job by name gets the rules of its type, and no others',
    play: async (stage) => {
      await stage.submit('by-name', throws, { type: 'retried' });
      await stage.submit('by-name-once', throws, { type: 'once' });
      expect(await triesOf(stage, ['by-name', 'by-name-once'])).toEqual({ 'by-name': 3, 'by-name-once': 1 });
      const rules = { retry_policy: { delay: 1 }, execution_timeout: 3_600_000, max_lost: 5 };
      expect((await stage.get('by-name')).type_rules).toMatchObject(rules);
      const { max_retry_times, retry_policy, execution_timeout, max_lost } =
        (await stage.get('by-name-once')).type_rules ?? {};
      expect(
        [max_retry_times, retry_policy, execution_timeout, max_lost].filter(
          (rule) => rule !== undefined && rule !== null,
        ),
      ).toEqual([]);
    },
  },
  {
    name: "an explicit 0 wins over the rules of the type, and a job's own at-most-once drops its retries",
    needs: ['batches'],
    play: async (stage) => {
      expect(await stage.run('overrides', { do: 'overrides' })).toBe('SUCCEEDED: submitted');
      const tries = { 'own-zero': 1, 'own-once': 1, 'own-both': 3, 'own-none': 3 };
      expect(await triesOf(stage, Object.keys(tries))).toEqual(tries);
      expect(stage.count('start', 'own-part')).toBe(1);
      expect((await stage.get('own-zero')).job).toMatchObject({ max_retry_times: 0, execution_timeout: 0 });
    },
  },
  {
    name: 'a job by name is at-most-once if its type is, and needs the key of its type where keys have limits',
    needs: ['grace'],
    setup: { grace: 0 },
    play: async (stage) => {
      await stage.begin('payment', { do: 'hold' }, { type: 'once' });
      await stage.client.limits.setGroup({ node_group: stage.group, key_max_running: 1 });
      await expect(stage.submit('keyless', throws, { type: 'once' })).rejects.toThrow('limit_key is missing');
      await stage.stopWorker('SIGTERM');
      stage.startWorker();
      expect(await stage.ended('payment')).toMatch(/^LOST/);
      expect(stage.count('start', 'payment')).toBe(1);
    },
  },
  {
    name: "a type's max_running holds across two workers while another type passes, and the library edits it",
    setup: { slots: 1 },
    play: limitAcrossWorkers,
  },
  {
    name: 'max_parallel lets parts pass those of a paused key, and holds when that is resumed',
    needs: ['batches', 'slots'],
    setup: { slots: 5 },
    play: resumeKey,
  },
];
