import { expect, it } from 'vitest';
import { durable, type DurableContext, type ReceivedMessage } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { type Call, job, saga, task } from './saga.ts';
import { scene, step as flowStep } from '../../harness/played/scene.ts';

async function cart({ receive }: DurableContext, call: Call): Promise<void> {
  for (let n = 0; ; n++) {
    const got = await receive(`message ${n}`, ['item', 'checkout'], '2h');
    if (got?.name !== 'item') return;
    await call(got.value);
  }
}

it('a run receives in order and once; after its end it refuses new messages, and shows unread ones', async () => {
  const { lts, effects, after } = await saga(cart);
  const { messages } = lts.client;
  await lts.client.signal(task, 'item', 'signal');
  await messages.send(task, 'other', { a: 1 });
  for (const id of ['tea', 'jam', 'tea']) await messages.send(task, 'item', id, { id });
  expect(await after('1h')).toBe('WAITING waits at message 2');
  expect(await messages.send(task, 'item', 'again', { id: 'jam' })).toMatchObject({ duplicate: true });
  await messages.send(task, 'checkout', '', { id: 'last' });
  expect([await after('1s'), effects]).toEqual(['SUCCEEDED', ['tea', 'jam']]);
  expect(await messages.send(task, 'checkout', '', { id: 'last' })).toMatchObject({ duplicate: true });
  await expect(messages.send(task, 'item', 'late')).rejects.toMatchObject({ reason: 'NOT_CHANGEABLE' });
  expect(await messages.unread(task)).toMatchObject([{ name: 'other', value: '{"a":1}' }]);
});

it('a retry that keeps work gets the unread messages, and knows the ids of the others', async () => {
  const { lts, effects, after, retry } = await saga(cart, 'jam');
  const send = async (...ids: string[]): Promise<void> => {
    for (const id of ids) await lts.client.messages.send(task, 'item', id, { id });
  };
  await send('tea', 'jam', 'rye');
  expect(await after('1h')).toMatch(/^FAILED step jam/);
  await retry();
  await send('tea', 'fig');
  expect([await after('30d'), effects]).toEqual(['SUCCEEDED', ['tea', 'jam', 'rye', 'fig']]);
});

it('a message after the deadline stays unread, although no worker has seen the deadline pass', async () => {
  const { lts, effects, worker, startWorker, after } = await saga(cart);
  await after('1s');
  await worker.drain();
  await lts.advance('3h');
  await lts.client.messages.send(task, 'item', 'late');
  await startWorker();
  expect([await after('1s'), effects, (await lts.client.messages.unread(task)).length]).toEqual(['SUCCEEDED', [], 1]);
});

it.each<[string, (context: DurableContext, n: number) => Promise<ReceivedMessage | void>]>([
  ['a sleep', ({ receive, sleep }, n) => Promise.race([receive(`r${n}`, ['a', 'b']), sleep(`s${n}`, '25m')])],
  ['another receive', ({ receive }, n) => Promise.race([receive(`first ${n}`, 'a'), receive(`second ${n}`, 'b')])],
])('a receive that loses a race with %s takes no message', async (_, next) => {
  const { lts, effects, worker, startWorker, after } = await saga(async (context, call) => {
    for (let [n, left] = [0, 4]; left > 0; n++) {
      const got = await next(context, n);
      if (got) await call(got.value).then(() => left--);
    }
  });
  await after('1h');
  await worker.drain();
  await after('1h');
  for (const value of ['a1', 'b1', 'a2', 'b2']) await lts.client.messages.send(task, value.charAt(0), value);
  await startWorker();
  expect([await after('1s'), effects.toSorted()]).toEqual(['SUCCEEDED', ['a1', 'a2', 'b1', 'b2']]);
});

it('1,000 messages can wait, and concurrent receives get one each', async () => {
  const all = Array.from({ length: 1_000 }, (_, n) => String(n));
  const { lts, after } = await saga(async ({ receive, waitFor }) => {
    await waitFor('go', ['go']);
    return (await Promise.all(all.slice(0, 150).map((n) => receive(n, 'item')))).map(({ value }) => value).join();
  });
  for (const value of all) await lts.client.messages.send(task, 'item', value);
  await expect(lts.client.messages.send(task, 'item')).rejects.toMatchObject({ reason: 'BACKLOG_FULL' });
  await lts.client.signal(task, 'go');
  expect(await after('1s')).toBe(`SUCCEEDED ${all.slice(0, 150).join()}`);
});

it('a message that comes during a step goes before the next one', async () => {
  let isSent = false;
  const { lts, effects, after } = await saga(async ({ receive, step }, call, done) => {
    const work = step('slow', () => done.push('slow') && eventually(() => isSent)).then(() => 'worked');
    const stop = receive('stop', 'stop').then(({ value }) => value);
    await Promise.race([stop, work]);
    const given = new AbortController();
    const first = await Promise.race([stop, step('charge', () => call('never'), { signal: given.signal })]);
    given.abort();
    return first;
  });
  await eventually(() => effects.length > 0);
  await lts.client.messages.send(task, 'stop', 'withdrawn');
  isSent = true;
  expect([await after('1s'), effects]).toEqual(['SUCCEEDED withdrawn', ['slow']]);
});

it('parts and steps get only the messages that name them', async () => {
  const { lts, submit, effects } = await scene((done) => ({
    saga: durable(({ runParts }) => runParts('all', [{ name: 'part', type: 'child' }])),
    child: durable(async ({ receive }) => void done.push((await receive('one', 'item')).value)),
  }));
  const runs = [
    await submit(job),
    await submit({ task_id: 'flow', workflow: { steps: [flowStep('s', [], { job: { type: 'child' } })] } }),
  ];
  await lts.client.messages.send(task, 'item', 'outer');
  await expect(lts.client.messages.send({ ...task, task_id: 'flow' }, 'item')).rejects.toThrow('receives no messages');
  await lts.settle();
  for (const { instance_id: parent } of runs)
    for (const { instance_id } of (await lts.client.list({ node_group: 'g', parent })).instances)
      await lts.client.messages.send({ instance_id }, 'item', 'own');
  await lts.settle();
  expect(effects).toEqual(['own', 'own']);
});

it('a retry keeps a timeout after which a message was received', async () => {
  let isFixed = false;
  const { lts, after, retry } = await saga(async ({ receive }) => {
    const got = (await receive('first', 'item', '1m')) ?? (await receive('second', 'item'));
    return isFixed ? got.value : Promise.reject(new Error('a bug'));
  });
  await after('1h');
  await lts.client.messages.send(task, 'item', 'tea');
  await after('1s');
  isFixed = true;
  await retry();
  expect(await after('1s')).toBe('SUCCEEDED tea');
});

it('raced receives get the messages of an attempt in their order, and none after its deadline', async () => {
  let isSent = false;
  const { lts, effects, after } = await saga(async ({ receive, step, now }, _, done) => {
    const end = await step('end', () => new Date(now() + 1_000));
    await step('slow', () => done.push('slow') && eventually(() => isSent));
    const got = [(await receive('bid', 'a', end))?.name ?? 'none'];
    for (const n of [1, 2, 3]) got.push((await Promise.race([receive(`b${n}`, 'b'), receive(`a${n}`, 'a')])).name);
    return got.join();
  });
  await eventually(() => effects.length > 0);
  await lts.advance('2s', { whileRunning: true });
  for (const name of 'abab') await lts.client.messages.send(task, name);
  isSent = true;
  expect(await after('1s')).toBe('SUCCEEDED none,a,b,a');
  expect((await lts.client.logs(task)).map(({ text }) => text)).toEqual([expect.stringContaining('unread messages')]);
});

it.each(['message', 'sleep'])('a %s wins a race with a running step', async (winner) => {
  const { lts, effects, after } = await saga(async ({ receive, sleep, step }, call, done) => {
    const slow = step('slow', () => done.push('slow') && eventually(() => done.length > 1)).then(() => 'step');
    await call(
      await Promise.race([
        slow,
        receive('stop', 'stop').then(() => 'message'),
        sleep('limit', '1m').then(() => 'sleep'),
      ]),
    );
  });
  await eventually(() => effects.length > 0);
  await (winner === 'sleep' ? lts.advance('2m', { whileRunning: true }) : lts.client.messages.send(task, 'stop'));
  await eventually(() => effects.length > 1);
  expect([await after('1s'), effects, await lts.client.logs(task)]).toEqual(['SUCCEEDED', ['slow', winner], []]);
});
