import { describe, expect, it } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import { Outcome } from '../../../services/task-tracker/index.ts';
import type { NewStepJob } from '../../../shared/job/new-fields.ts';
import { type RestartableScene, restartableScene, task } from '../../harness/played/effects.ts';

function shop(): Promise<RestartableScene> {
  return restartableScene((effects) => ({
    order: ({ signals }) => (signals.paid === undefined ? Outcome.sleep('3d') : void effects.push('ship')),
    parent: async ({ job, runParts }) => {
      await runParts('parts', [{ ...job.json<object>(), name: 'part' }]);
      if (effects.length === 0) effects.push('ship');
    },
  }));
}

const wait = { signal: 'paid', timeout: 600_000 };
const inStep = (job: NewStepJob): NewStepJob => ({ workflow: { steps: [{ name: 's', job }] } });
const waitThenShip = [
  { name: 'w', job: { wait } },
  { name: 'ship', after: 'w', job: {} },
];

describe.each(['before', 'after'])('a signal that comes %s the start of a run', (when) => {
  it.each<[string, Partial<JobInput>]>([
    ['a sleeper in a step', inStep({ type: 'order' })],
    ['a sleeper in an inner workflow', inStep(inStep({ type: 'order' }))],
    ['a sleeper in a shard', { type: 'order', sharding: { count: 1 } }],
    ['a sleeper in a part', { type: 'parent', payload_json: { type: 'order' } }],
    ['a part that waits', { type: 'parent', payload_json: { wait } }],
    ['a sleeper in another group', inStep({ type: 'order', node_group: 'other' })],
    ['a wait in another group', inStep({ workflow: { steps: waitThenShip }, node_group: 'other' })],
  ])('reaches %s', async (_, job) => {
    const { lts, client, effects } = await shop();
    await client.submit({ ...task, ...job, trigger_time: +lts.now + 1_000 });
    if (when === 'after') await lts.advance('2s');
    await client.signal(task, 'paid', '7');
    await lts.advance('5s');
    expect(effects).toEqual(['ship']);
    expect(await client.get(task)).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', run_state: null });
  });
});

it('an ended workflow shows a misspelt signal, and one that came after the deadline, as unseen', async () => {
  const { lts, client } = await shop();
  const steps = [...waitThenShip, { name: 'pause', job: { wait: { timeout: 3_600_000 } } }];
  await client.submit({ ...task, workflow: { steps } });
  await client.signal(task, 'payed', '7');
  await lts.advance('20m');
  await client.signal(task, 'paid', '7');
  await lts.advance('1h');
  expect((await client.get(task)).run_state).toMatchObject({ unseen_signals: ['payed', 'paid'] });
});

it('a run shows a signal that came during its last attempt as unseen', async () => {
  const { client }: RestartableScene = await restartableScene(() => ({
    default: () => client.signal(task, 'paid', '7'),
  }));
  await client.run(task);
  expect((await client.get(task)).run_state).toMatchObject({ signals: { paid: '7' }, unseen_signals: ['paid'] });
});

it('a workflow takes more than 16 signals for steps that wait for them', async () => {
  const { lts, client } = await shop();
  const steps = Array.from({ length: 20 }, (_, i) => ({ name: `s${i}`, job: { wait: { signal: `s${i}` } } }));
  await client.submit({ ...task, workflow: { steps } });
  await lts.settle();
  for (const { name } of steps.slice(1)) await client.signal(task, name, '');
  await expect(client.signal(task, 'other', '')).rejects.toThrow('has no room');
  await client.signal(task, 's0', '');
  await lts.settle();
  expect((await client.get(task)).state).toBe('INSTANCE_STATE_SUCCEEDED');
});
