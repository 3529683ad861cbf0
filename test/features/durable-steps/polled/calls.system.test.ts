// System parts: postgres, python.
// OpenJournal and RecordSteps as JSON, by a worker without a library.
import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { exampleOf, python } from '../../../harness/libraries/programs.ts';
import { Site } from '../../../harness/programs/site.ts';
import { eventually } from '../../../kit/eventually.ts';
import { type Postgres, startPostgres } from '../../../kit/postgres.ts';
import { startSite } from '../long-runs/long-runs.ts';
import { stateOf, StepCaller } from './step-caller.ts';

const result = (name: string, json = '"ok"'): object => ({ name, result: { json } });
const failure = (name: string, more: object = {}): object => ({ name, error: { error: { message: 'boom' }, ...more } });
const nap = { name: 'nap', wait: { duration: '7d' } };

describe.each(['sqlite', 'postgres'])('on %s', (store) => {
  const site = new Site(packageRoot);
  let postgres: Postgres | undefined;
  beforeAll(async () => {
    postgres = store === 'postgres' ? await startPostgres() : undefined;
    await site.start(postgres?.url);
  });
  afterAll(async () => {
    await site.close();
    await postgres?.stop();
  });

  it('results come back as they were sent, page by page, after a kill of the tracker and a sleep', async () => {
    const me = await StepCaller.begin(site, 'exact');
    const exact = ['1234567890123456789', '{"b": 1.10, "a": [1e400]}', '"茶"', 'null', '', `"${'x'.repeat(900_000)}"`];
    const texts = [...exact, ...Array.from({ length: 2_500 }, (_, at) => `{"row":${at}}`)];
    const items = texts.map((json, at) => result(`step ${at}`, json));
    await me.record(...items.slice(0, 1_000));
    await site.restart();
    await me.record(...items.slice(1_000, 2_000));
    await me.obey(await me.record(...items.slice(2_000), nap));
    expect(await me.job('get', '-o', 'json')).toContain('1234567890123456789');
    await me.job('run-now');
    await me.take();
    const { steps, pages } = await me.open();
    expect(pages).toBeGreaterThan(1);
    expect(steps.slice(0, -1).map((step) => step.result ?? '')).toEqual(texts);
    expect(stateOf(await me.recordOne(nap))).toBe('SUCCEEDED');
    expect((await me.recordOne({ name: 'step 5', begin: true })).result).toBe(exact[5]);
  });

  it('a repeated report uses no further try and receives no further message, also at a new owner', async () => {
    const me = await StepCaller.begin(site, 'resent');
    for (const id of ['m1', 'm2']) await site.client.messages.send(me.run, 'item', id, { id });
    const receive = { name: 'first', wait: { messages: ['item'] } };
    const items = [receive, failure('ship', { max_retry_times: 1, retry_policy: { delay: '1h' } })];
    const reply = await me.record(...items);
    expect(reply.steps?.[0]?.received).toMatchObject({ value: 'm1' });
    expect(reply.ending).toMatchObject({ outcome: 'ATTEMPT_OUTCOME_SLEEPS', end_cause: 'END_CAUSE_STEP_BACKOFF' });
    expect(await me.record(...items)).toEqual(reply);
    await site.restart();
    expect(await me.record(...items)).toEqual(reply);
    expect((await site.client.messages.unread(me.run)).map(({ value }) => value)).toEqual(['m2']);
    await me.obey(reply);
    // The messages have come during the attempt, so they wake the run before the backoff is over.
    await me.take();
    await me.obey(await me.record({ name: 'ship', begin: true }));
    const { instances } = await site.client.list({ node_group: 'resent', in_backoff: true });
    expect(instances).toHaveLength(1);
    await me.job('run-now');
    await me.take();
    expect(stateOf(await me.recordOne({ name: 'ship', begin: true }))).toBe('MAY_RUN');
    expect(await me.record(items[1] ?? {})).toMatchObject({
      steps: [{ error: { message: 'boom' } }],
      begin_first: true,
    });
  });

  it('a signal that comes between a wait and the end of its attempt wakes the run', async () => {
    const me = await StepCaller.begin(site, 'raced');
    const wait = { name: 'approval', wait: { signals: ['yes', 'no'] } };
    const reply = await me.record(wait);
    await me.job('signal', 'no', '--value', 'too dear');
    await me.obey(reply);
    await me.take();
    expect((await me.recordOne(wait)).received).toEqual({ name: 'no', value: 'too dear' });
    const { ending } = await me.record({ name: 'again', wait: { signals: ['no'] } });
    expect(ending?.outcome).toBe('ATTEMPT_OUTCOME_FAILED');
  });

  it('parallel branches are all recorded, and the run wakes for the earliest', async () => {
    const me = await StepCaller.begin(site, 'branches');
    const approval = { name: 'approval', wait: { signals: ['yes'], duration: '3d' } };
    const reply = await me.record(approval, failure('mail', { retry_policy: { delay: '1h' } }), nap);
    expect(reply.steps?.map(stateOf)).toEqual(['PENDING', 'PENDING', 'PENDING']);
    expect(reply.ending?.message).toContain('mail');
    await me.obey(reply);
    await me.job('signal', 'other');
    await me.take();
    // The branch of the mail has not been reached in this attempt, and must not wait for three days.
    expect((await me.record(approval)).ending?.retry_at).toBe(reply.ending?.retry_at);
    expect(stateOf(await me.recordOne({ name: 'nap', wait: { duration: -45 } }))).toBe('PENDING');
  });

  it('an attempt that is over, and another worker, can neither read nor record', async () => {
    const me = await StepCaller.begin(site, 'fenced');
    const first = me.task;
    await me.poller.end(first, 'INTERRUPTED');
    await me.take();
    const second = me.task;
    me.task = first;
    await expect(me.record(result('late'))).rejects.toThrow('ATTEMPT_OVER');
    await expect(me.open()).rejects.toThrow('ATTEMPT_OVER');
    me.task = { ...second, fencing_token: first.fencing_token };
    await expect(me.record(result('forged'))).rejects.toThrow('ATTEMPT_FOREIGN');
    me.task = second;
    const stranger = { ...me.poller.named(second), node_id: 'stranger' };
    await expect(me.poller.call('TaskService/OpenJournal', stranger)).rejects.toThrow('ATTEMPT_FOREIGN');
    expect((await me.open()).steps).toEqual([]);
    const withoutGroup = { ...me.poller.named(second), node_group: '' };
    expect(await me.poller.call('TaskService/OpenJournal', withoutGroup)).toEqual({ journal_key: second.instance_id });
  });

  it('a cancel keeps the result of a running step, and lets no further step begin', async () => {
    const me = await StepCaller.begin(site, 'cancelled');
    await site.client.cancel(me.run);
    const reply = await me.record(result('charge', '"paid"'), { name: 'ship', begin: true });
    expect([reply.steps?.map(stateOf), reply.ending?.outcome]).toEqual([
      ['SUCCEEDED', ''],
      'ATTEMPT_OUTCOME_CANCELLED',
    ]);
    await me.obey(reply);
    expect(await me.job('get')).toMatch(/CANCELLED.*charge.*paid/s);
  });

  it('a run of sendOrStart passes on the messages that it has not received', async () => {
    const me = new StepCaller(site, 'digest');
    for (const id of ['m1', 'm2'])
      await site.client.messages.sendOrStart({ ...me.run, type: 'resize' }, 'event', id, { id });
    const received = [];
    for (let run = 0; run < 2; run++) {
      await me.take();
      received.push((await me.recordOne({ name: 'first', wait: { messages: ['event'] } })).received?.value);
      await me.poller.end(me.task, 'SUCCESS');
    }
    expect(received).toEqual(['m1', 'm2']);
    expect((await site.client.wait({ ...me.run, instance_id: me.task.instance_id })).state).toBe(
      'INSTANCE_STATE_SUCCEEDED',
    );
  });

  it('the program of the guide charges once, sleeps, and goes on in another process', async () => {
    const me = new StepCaller(site, 'plain');
    const program = exampleOf('without_library.py', site.consoleUrl);
    await site.client.submit({ ...me.run, type: 'order' });
    const first = python('-c', program);
    await eventually(async () => (await site.client.get(me.run)).message.includes('delivery'));
    const [, key] = /"receipt": "([\da-f-]{36})"/.exec(await me.job('get')) ?? [];
    await me.poller.call('TaskService/LeaveGroup', { node_group: 'plain', node_id: `plain-${first.child.pid}` });
    first.child.kill('SIGKILL');
    await me.job('run-now');
    await python('-c', program).says(`asked for a review of {'receipt': '${key}'}`);
    await eventually(async () => (await site.client.get(me.run)).ended_at > 0);
    expect((await site.client.get(me.run)).state).toBe('INSTANCE_STATE_SUCCEEDED');
  });

  it('erasure removes the results, also those in chunks', async () => {
    const me = await StepCaller.begin(site, 'erased');
    await me.record(result('customer', `"${'Zoë Müller '.repeat(9_000)}"`), result('mail', '"zoe@example.com"'));
    await me.poller.end(me.task, 'SUCCESS');
    expect(await me.job('get', '-o', 'json')).toMatch(/Zoë.*zoe@/s);
    await site.client.erase({ instance_id: me.task.instance_id });
    expect(await me.job('get', '-o', 'json')).not.toMatch(/Zoë|zoe@/);
  });
});

it('the limits of a run fail its steps with a code, and leave room for a refund', async () => {
  const site = await startSite(packageRoot);
  const large = await StepCaller.begin(site, 'large');
  const mebibyte = `"${'x'.repeat(2 ** 20 - 2)}"`;
  expect((await large.recordOne(result('huge', `${mebibyte} `))).error?.code).toBe('RESULT_TOO_LARGE');
  const codes = [];
  for (let at = 0; at < 33; at++) codes.push((await large.recordOne(result(`part ${at}`, mebibyte))).error?.code);
  expect(codes).toEqual([...Array<undefined>(32), 'RUN_TOO_LARGE']);
  expect(stateOf(await large.recordOne(result('refund')))).toBe('SUCCEEDED');

  const long = await StepCaller.begin(site, 'long');
  const thousand = (round: number): object[] => Array.from({ length: 1_000 }, (_, at) => result(`${round}/${at}`));
  const asksFirst = [];
  for (let round = 0; round < 10; round++) asksFirst.push((await long.record(...thousand(round))).begin_first);
  expect([asksFirst[0], asksFirst[9]]).toEqual([undefined, true]);
  expect((await long.recordOne({ name: 'one more', begin: true })).error?.code).toBe('RUN_TOO_LARGE');
  expect(stateOf(await long.recordOne({ name: 'refund', begin: true }))).toBe('MAY_RUN');
});

it('a worker that has not asked for chunks is told so before its first step', async () => {
  const me = await StepCaller.begin(await startSite(packageRoot), 'plain', { journal_chunks: false });
  await expect(me.open()).rejects.toThrow('set journal_chunks in TakeTasks');
});

it('after a restore the attempt is interrupted, and the lost step runs again with its key', async () => {
  const site = await startSite(packageRoot);
  const [data, backup] = [join(site.folder, 'data'), join(site.folder, 'backup.db')];
  const store = async (...words: string[]): Promise<void> =>
    expect(await site.release.lts('store', ...words, '--data-dir', data)).toMatchObject({ code: 0 });
  const me = await StepCaller.begin(site, 'restored');
  await me.record(result('reserve'));
  await store('backup', '--file', backup);
  const { key } = await me.recordOne({ name: 'charge', begin: true });
  await me.record(result('charge'));
  const meanwhile = (): Promise<void> => {
    for (const end of ['', '-wal', '-shm']) rmSync(join(data, `queue.db${end}`), { force: true });
    copyFileSync(backup, join(data, 'queue.db'));
    return store('adopt');
  };
  await site.restart({ meanwhile });
  const reply = await me.record(result('ship'));
  expect(reply.ending?.outcome).toBe('ATTEMPT_OUTCOME_INTERRUPTED');
  await me.obey(reply);
  await me.take();
  expect((await me.open()).steps.map(({ name }) => name)).toEqual(['reserve']);
  expect(await me.recordOne({ name: 'charge', begin: true })).toMatchObject({ key });
});
