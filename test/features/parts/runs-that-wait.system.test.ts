import { describe, expect, it } from 'vitest';
import type { TestScheduler } from '../../../services/embedded/testing.ts';
import type { JobInput } from '../../../services/job-client/index.ts';
import type { NamedPart, Runners } from '../../../services/task-tracker/index.ts';
import { played } from '../../kit/played.ts';

const group = 'g';
const busily = { whileRunning: true };

/** Starts a worker with one slot. `goOn` ends the run of the type `busy` that has it. */
async function start(): Promise<{ lts: TestScheduler; goOn: () => void }> {
  const started: string[] = [];
  let release = (): void => undefined;
  const runners: Runners = {
    parent: async ({ job, runParts }) => {
      const parts = job.json<NamedPart[]>();
      return `${(await runParts('all', parts)).failed} of ${parts.length} failed`;
    },
    good: () => undefined,
    bad: () => new Error('no'),
    slow: ({ signal }) => new Promise((_, reject) => (signal.onabort = reject)),
    note: ({ job }) => (started.push(job.taskId), started.join()),
    busy: ({ job, signal }) => {
      started.push(job.taskId);
      return new Promise<void>((resolve) => (signal.onabort = release = () => resolve()));
    },
  };
  return { lts: await played({ workers: [{ nodeGroup: group, workThreads: 1, runners }] }), goOn: () => release() };
}

const parent = (parts: NamedPart[]): JobInput => ({
  task_id: 't',
  node_group: group,
  type: 'parent',
  payload_json: parts,
});

/** Cases that users of other systems have met: runs that wait for others, and never continue. */
describe('a run that waits for others', () => {
  it('goes on after each way in which a part can end', async () => {
    const { lts } = await start();
    const { instance_id } = await lts.client.submit(
      parent([
        { name: 'cancelled', type: 'slow', trigger_time: lts.now.getTime() + 3_600_000 },
        { name: 'good', type: 'good' },
        { name: 'bad', type: 'bad' },
        { name: 'again', type: 'bad', max_retry_times: 1, retry_policy: { delay: 10 } },
        { name: 'too-slow', type: 'slow', execution_timeout: 50 },
      ]),
    );
    await lts.advance('1m', busily);
    const { instances } = await lts.client.list({ parent: instance_id, states: ['WAITING'] });
    expect(instances.map(({ job }) => job?.task_id)).toEqual(['cancelled']);
    await lts.client.cancel({ instance_id: instances[0]?.instance_id ?? '', node_group: group });
    await lts.settle();
    expect((await lts.client.get({ instance_id })).message).toBe('4 of 5 failed');
  });

  it('has many short parts', async () => {
    const { lts } = await start();
    const many = Array.from({ length: 300 }, (_, at) => ({ name: `good-${at}`, type: 'good' }));
    expect((await lts.client.run(parent(many))).message).toBe('0 of 300 failed');
  });

  it('does not queue again behind what has come since it began', async () => {
    const { lts, goOn } = await start();
    const steps = [
      { name: 'first', job: { type: 'busy' } },
      { name: 'second', job: { type: 'note' }, after: ['first'] },
    ];
    const { instance_id } = await lts.client.submit({ task_id: 'flow', node_group: group, workflow: { steps } });
    await lts.advance('1s', busily);
    await lts.client.submitMany(
      Array.from({ length: 20 }, (_, i) => ({ task_id: `later-${i}`, node_group: group, type: 'busy' })),
    );
    // The slot is free until it is decided what follows, so one later job comes in between.
    for (let ended = 0; ended < 2; ended++) {
      goOn();
      await lts.advance('1s', busily);
    }
    expect((await lts.client.get({ instance_id })).message).toBe('first,later-0,second');
  });
});
