import { expect, it } from 'vitest';
import { Outcome } from '../../../services/task-tracker/index.ts';
import { type RestartableScene, restartableScene, task } from '../../harness/played/effects.ts';

const key = { node_group: 'g', limit_key: 'k' };

it('the items of a workflow queue behind other jobs', async () => {
  const { lts, client, effects }: RestartableScene = await restartableScene(() => ({
    list: () => Array.from({ length: 50 }, (_, i) => i),
    item: async () => {
      if (effects.push('item') === 1) await client.submit({ node_group: 'g', task_id: 'small', limit_key: 'small' });
    },
  }));
  const each = { name: 'each', after: 'list', for_each: { step: 'list' }, job: { type: 'item' } };
  await client.submit({ ...task, ...key, workflow: { steps: [{ name: 'list', job: { type: 'list' } }, each] } });
  await lts.advance('1m');
  expect([effects.length, effects.indexOf('small')]).toEqual([51, 1]);
});

it('a pause of a key holds the further steps of its workflows, and its limit does not', async () => {
  const { lts, client, effects } = await restartableScene();
  await client.limits.setGroup({ node_group: 'g', key_in_order: true });
  const steps = [
    { name: 'pause', job: { wait: { timeout: 1_000 } } },
    { name: 'call', after: 'pause', job: {} },
  ];
  await client.submit({ ...task, ...key, workflow: { steps: [{ name: 'inner', job: { workflow: { steps } } }] } });
  await lts.settle();
  await client.limits.setKey({ ...key, paused: true });
  await lts.advance('1m');
  expect(effects).toEqual([]);
  expect((await client.limits.listKeys({ node_group: 'g' })).keys).toMatchObject([{ limit_key: 'k', running: 1 }]);
  await client.limits.setKey({ ...key, paused: false });
  await lts.settle();
  expect(effects).toEqual(['call']);
});

it('the key of a step limits it across runs, and separately under a run with a key', async () => {
  const { lts, client, effects } = await restartableScene();
  await client.limits.setKey({ ...key, starts_per_second: 1 / 60, max_running: 1 });
  const job = { type: 'default', limit_key: 'k' };
  const workflow = { steps: [{ name: 'call', job }] };
  await client.submitMany(['a', 'b'].map((task_id) => ({ ...task, task_id, workflow })));
  await lts.advance('59s');
  expect(effects).toHaveLength(1);
  await client.submit({ ...task, ...key, workflow });
  await lts.advance('62s');
  expect(effects).toHaveLength(3);
});

it('a key can be any text, and can have 50 starts a day', async () => {
  const { lts, client, effects } = await restartableScene();
  const keys = ['auth0|123', "o'brien@example.com", '上海', '"#;\\\n', '%7C', '|', '~|', '🙂'.repeat(128)];
  for (const [i, limit_key] of keys.entries()) {
    await client.limits.setKey({ ...key, limit_key, starts_per_second: 50 / 86_400 });
    await client.submitMany(['a', 'b'].map((name) => ({ ...key, limit_key, task_id: `${name}${i}` })));
  }
  await lts.advance('28m');
  expect(effects).toHaveLength(keys.length);
  const listed = (await client.limits.listKeys({ node_group: 'g' })).keys;
  expect(new Map(listed.map(({ limit_key, held }) => [limit_key, held]))).toEqual(new Map(keys.map((k) => [k, 1])));
  await lts.advance('1m');
  expect(effects).toHaveLength(2 * keys.length);
});

it.each([
  ['starts_per_second', undefined, 10],
  ['key_starts_per_second', undefined, 10],
  ['starts_per_second', true, 10],
  ['starts_per_second', false, 19],
  ['key_starts_per_second', false, 19],
])('%s of 10 with even_starts %s starts %i jobs in the second after an idle time', async (rate, even_starts, count) => {
  const { lts, client, effects } = await restartableScene();
  const limits = { node_group: 'g', [rate]: 10, even_starts };
  await client.limits.setGroup(limits);
  await client.submit({ ...task, ...key });
  await lts.advance('1m');
  await client.submitMany(Array.from({ length: 40 }, (_, i) => ({ ...key, task_id: `t${i}` })));
  await lts.advance(999);
  expect(effects).toHaveLength(1 + count);
});

it('max_debounce ends the wait of a job that is replaced again and again', async () => {
  const { lts, client, effects } = await restartableScene((effects) => ({
    default: ({ job }) => void effects.push(job.text()),
  }));
  const job = { ...task, replace_on_exist: true, max_debounce: '50s' };
  for (let i = 0; i < 7; i++) {
    await client.submit({ ...job, payload: `${i}`, trigger_time: +lts.now + 30_000 });
    await lts.advance('20s');
  }
  expect(effects).toEqual(['2', '5']);
});

it.each(['its time', 'a resume'])('a runner rests its whole key until %s', async (end) => {
  const { lts, client, effects } = await restartableScene((effects) => ({
    sync: async ({ job, restKey }) => {
      if (effects.push(job.taskId) > 1) return undefined;
      await restKey('30s');
      return Outcome.sleep(1);
    },
  }));
  await client.submitMany(['a', 'b', 'c'].map((task_id) => ({ ...key, task_id, type: 'sync' })));
  await client.submit({ ...task, limit_key: 'other' });
  await lts.advance('29s');
  expect(effects).toEqual(['a', 't']);
  if (end === 'a resume') await client.limits.setKey({ ...key, paused: false });
  await lts.advance(end === 'a resume' ? 100 : 1_100);
  expect(effects).toEqual(['a', 't', 'a', 'b', 'c']);
});
