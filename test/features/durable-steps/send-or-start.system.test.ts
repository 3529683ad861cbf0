import { randomUUID } from 'node:crypto';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import type { JobClient } from '../../../services/job-client/index.ts';
import { DoNotRetry, durable } from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { scene } from '../../harness/played/scene.ts';
import { minuteMs, Stage } from '../../harness/played/stage.ts';

const task = { task_id: 'ann', node_group: 'shop' };
const job = { ...task, type: 'digest' };

interface Digest {
  stage: Stage;
  client: JobClient;
  /** The batches that were mailed. */
  mails: string[];
  /** Events whose mail fails. */
  broken: Set<string>;
  /** Sends each letter as an event, with itself as its id. */
  send: (letters: string) => Promise<void>;
  /** Returns the states of all runs, oldest first. */
  states: () => Promise<string[]>;
}

/** Starts a runner that takes up to two events, and needs a minute to mail them. */
async function open(): Promise<Digest> {
  const stage = await Stage.start();
  onTestFinished(() => stage.close());
  const { client } = stage;
  const mails: string[] = [];
  const broken = new Set<string>();
  await stage.startWorker('shop', (host) => ({
    runners: durable(async ({ receive, step }) => {
      const first = await receive('first', 'event', '1s');
      const second = await receive('second', 'event', '1s');
      await step('mail', async () => {
        await host.spend(minuteMs);
        if (broken.has(first?.value ?? '')) throw new DoNotRetry('bounced');
        mails.push([first?.value, second?.value].join(''));
      });
    }),
  }));
  const send = async (letters: string): Promise<void> => {
    for (const id of letters) await stage.during(client.messages.sendOrStart(job, 'event', id, { id }));
    await stage.settle();
  };
  const states = async (): Promise<string[]> =>
    (await stage.during(client.list(task))).instances.map(({ state }) => state.slice(15)).toReversed();
  return { stage, client, mails, broken, send, states };
}

it('starts a run, passes unread messages on in order without a warning, and starts anew after the last', async () => {
  const { stage, client, mails, send, states } = await open();
  await send('abcde');
  const first = await stage.during(client.get(task));
  await stage.advance(1.5 * minuteMs);
  await send('f');
  await stage.advance(5 * minuteMs);
  await send('g');
  await stage.advance(5 * minuteMs);
  expect(mails).toEqual(['ab', 'cd', 'ef', 'g']);
  expect(await states()).toEqual(['SUCCEEDED', 'SUCCEEDED', 'SUCCEEDED', 'SUCCEEDED']);
  expect(await stage.during(client.messages.unread(first))).toEqual([]);
  expect((await stage.during(client.logs(first))).filter(({ level }) => level === 'LOG_LEVEL_WARN')).toEqual([]);
});

it('ignores a message that is sent again to a later run, or after the last one', async () => {
  const { stage, mails, send } = await open();
  await send('abcdef');
  await stage.advance(2.5 * minuteMs);
  await send('ace');
  await stage.advance(5 * minuteMs);
  await send('af');
  await stage.advance(5 * minuteMs);
  expect(mails).toEqual(['ab', 'cd', 'ef']);
});

it('loses no message that comes while a run ends', async () => {
  const { stage, client, mails, send } = await open();
  for (let turns = 0; turns < 26; turns++) {
    await send(`${String.fromCodePoint(97 + turns)}${String.fromCodePoint(65 + turns)}`);
    stage.clock.moveTo(stage.clock.now() + minuteMs);
    for (let turn = 0; turn < turns; turn++) await new Promise<void>((resolve) => stage.clock.soon(resolve));
    await stage.during(client.messages.sendOrStart(job, 'event', `${turns}`));
    await stage.advance(3 * minuteMs);
    expect(mails.slice(2 * turns + 1)).toEqual([`${turns}`]);
  }
});

it.each(['failure', 'cancel'])('keeps unread messages with the run after a %s, for its retry', async (end) => {
  const { stage, client, mails, broken, send } = await open();
  broken.add('a');
  await send('abc');
  if (end === 'cancel') await stage.during(client.cancel(task));
  await stage.advance(5 * minuteMs);
  expect(await stage.during(client.messages.unread(task))).toMatchObject([{ value: 'c' }]);
  const { instance_id } = await stage.during(client.get(task));
  await send('cd');
  await stage.advance(5 * minuteMs);
  broken.clear();
  await stage.during(client.retry({ node_group: 'shop', instance_id, only_failed: true }));
  await stage.advance(5 * minuteMs);
  expect(mails).toEqual(['d', 'ab', 'c']);
});

it('refuses a retry from the start, which would get none of the messages, unless it is forced', async () => {
  const { stage, client, mails, broken, send } = await open();
  broken.add('a');
  await send('abc');
  await stage.advance(5 * minuteMs);
  const run = { node_group: 'shop', instance_id: (await stage.during(client.get(task))).instance_id };
  broken.clear();
  await expect(stage.during(client.retry({ ...run, from_start: true }))).rejects.toThrow(/none of its 3 messages/);
  await stage.during(client.retry({ ...run, from_start: true, force: true }));
  await stage.advance(5 * minuteMs);
  expect(mails).toEqual(['']);
});

it('retries the failed runs of a busy task behind its live run, and mails each event once', async () => {
  const { stage, client, mails, broken, send } = await open();
  for (const events of ['ab', 'cd']) {
    broken.add(events[0] ?? '');
    await send(events);
    await stage.advance(2 * minuteMs);
  }
  broken.clear();
  await send('efg');
  const { jobs } = await stage.during(client.retry({ node_group: 'shop', states: ['FAILED'] }));
  expect(jobs.map(({ outcome }) => outcome)).toEqual(['RETRY_OUTCOME_ACCEPTED', 'RETRY_OUTCOME_ACCEPTED']);
  await stage.advance(1.5 * minuteMs);
  await send('h');
  await stage.advance(10 * minuteMs);
  expect(mails.slice(0, 3)).toEqual(['ef', 'ab', 'cd']);
  expect(mails.join('').split('').toSorted().join('')).toBe('abcdefgh');
});

it('fails a next run that receives nothing, so that an unknown name starts no further one', async () => {
  const { stage, client, send, states } = await open();
  await stage.during(client.messages.sendOrStart(job, 'typo', 'x'));
  await send('a');
  await stage.advance(10 * minuteMs);
  expect(await states()).toEqual(['SUCCEEDED', 'FAILED']);
  expect((await stage.during(client.get(task))).message).toContain('has received none of those that started it');
  expect(await stage.during(client.messages.unread(task))).toMatchObject([{ name: 'typo' }]);
});

it('gives the messages to a duplicate that waits behind the run, which passes them on in turn', async () => {
  const { stage, client, mails, send } = await open();
  await send('abcde');
  await stage.during(client.submit(job));
  await send('f');
  await stage.advance(1.5 * minuteMs);
  await send('g');
  await stage.advance(10 * minuteMs);
  expect(mails).toEqual(['ab', 'cd', 'ef', 'g']);
});

it('fails a run with unread messages if a job of another type waits behind it', async () => {
  const { stage, client, send } = await open();
  await send('abc');
  const run = await stage.during(client.get(task));
  await stage.during(client.submit({ ...job, type: 'other' }));
  await stage.advance(10 * minuteMs);
  expect((await stage.during(client.get(run))).state).toBe('INSTANCE_STATE_FAILED');
  expect(await stage.during(client.messages.unread(run))).toMatchObject([{ value: 'c' }]);
});

it('starts the next run although the backlog is full, and without the delay of the first', async () => {
  const { stage, client, mails, send } = await open();
  await stage.during(client.messages.sendOrStart({ ...job, delay: '10m' }, 'event', 'a'));
  await send('bc');
  await stage.during(client.submit({ ...job, task_id: 'later', delay: '1d' }));
  await stage.during(client.limits.setGroup({ node_group: 'shop', backlog: 1 }));
  await stage.advance(9 * minuteMs);
  expect(mails).toEqual([]);
  await stage.advance(4 * minuteMs);
  expect(mails).toEqual(['ab', 'c']);
});

it('refuses a live run that was started otherwise, whose warning names sendOrStart', async () => {
  const { stage, client, mails, send } = await open();
  await stage.during(client.submit(job));
  await expect(send('a')).rejects.toThrow('was not started by sendOrStart');
  for (const value of 'xyz') await stage.during(client.messages.send(task, 'event', value));
  await stage.advance(5 * minuteMs);
  expect((await stage.during(client.logs(task))).map(({ text }) => text).join()).toContain('sendOrStart');
  await send('ab');
  const other = client.messages.sendOrStart({ ...job, type: 'other' }, 'event');
  await expect(stage.during(other)).rejects.toThrow('of type digest');
  await stage.advance(5 * minuteMs);
  expect(mails).toEqual(['xy', 'ab']);
});

it.each([
  { cron_expression: '@daily' },
  { sharding: { count: 2 } },
  { type: '', workflow: { steps: [{ name: 'a', job: {} }] } },
  { type: '', script: { program: 'sh', text: 'true' } },
  { parent: { instance_id: '0198c5e0-0000-7000-8000-000000000000', fencing_token: 1 } },
  { request_id: 'once' },
  { replace_on_exist: true },
  { task_id: '' },
])('refuses a job with %j, and starts nothing', async (fields) => {
  const { stage, client } = await open();
  const sent = client.messages.sendOrStart({ ...job, ...fields }, 'event');
  await expect(stage.during(sent)).rejects.toMatchObject({ reason: 'INVALID_ARGUMENT' });
  expect((await stage.during(client.list())).instances).toEqual([]);
});

const invoicePayload = z.object({ invoice: z.string().default(() => randomUUID()) });

it('each run has its own generated value, and keeps it through a sleep', async () => {
  const bill = jobType({ type: 'bill', node_group: 'g', task_id: 'ann', payload: invoicePayload });
  const { lts, effects } = await scene((done) =>
    bill.runner(
      durable(async ({ invoice }, { receive, sleep, step }) => {
        await receive('order', 'event', '1m');
        await step('open', () => done.push(invoice));
        await sleep('pause', '1s');
        await step('bill', () => done.push(invoice));
      }),
    ),
  );
  for (const order of 'abc') await lts.client.messages.sendOrStart(bill.job({}), 'event', order);
  await lts.advance('5m');
  expect(effects.map((invoice) => effects.indexOf(invoice))).toEqual([0, 0, 2, 2, 4, 4]);
});

it.each(['task_id', 'limit_key'])('refuses a %s that is computed from a generated value', async (field) => {
  const computed = { task_id: 'ann', [field]: ({ invoice }: { invoice: string }) => invoice };
  const bill = jobType({ type: 'bill', node_group: 'g', payload: invoicePayload, ...computed });
  const { messages } = (await scene()).lts.client;
  await expect(messages.sendOrStart(bill.job({}), 'event')).rejects.toThrow(`${field} of bill is computed from`);
  await messages.sendOrStart(bill.job({}, { [field]: 'given' }), 'event');
  await messages.sendOrStart(bill.job({ invoice: 'given' }), 'event');
});
