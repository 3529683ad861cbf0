/** Erasure and the retention of groups, judged by what the stores hold and by the effects of jobs. */
import { readdirSync, readFileSync } from 'node:fs';
import { Catalog } from '../../../services/job-tracker/store/catalog/catalog.ts';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { afterAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Runners } from '../../../services/task-tracker/index.ts';
import type { NewJob } from '../../../shared/job/new-job.ts';
import { SharedPostgres } from '../../conformance/store/postgres/fixture.ts';
import { dayMs, Office } from '../../harness/played/office.ts';
import { minuteMs } from '../../harness/played/stage.ts';
import { sized } from '../../kit/sized.ts';

const server = new SharedPostgres();
afterAll(() => server.stop());

const secret = 'ada@example.org';
const long = `${secret} `.repeat(1_000);

const runnersOf = (effects: string[]): Runners => ({
  echo: ({ job }) => (effects.push(job.taskId), Buffer.from(job.payload).toString()),
  fail: async (context) => {
    effects.push(context.job.taskId);
    context.log.info(long);
    await context.save(long);
    await context.save(secret);
    throw new Error(secret);
  },
});

async function open(store: string) {
  const postgres = store === 'postgres' ? await server.prepared() : undefined;
  const office = await Office.open(postgres?.url);
  const { stage } = office;
  const { client } = stage;
  onTestFinished(() => stage.close());
  const effects: string[] = [];
  for (const group of ['a', 'b']) await stage.startWorker(group, () => ({ runners: runnersOf(effects) }));
  const sql = async (text: string): Promise<Record<string, unknown>[]> => {
    if (postgres) return postgres.sql(text);
    const db = new Database(join(stage.dataDir, 'queue.db'));
    const rows = db.prepare<[], Record<string, unknown>>(text.replace('lts.', '')).all();
    db.close();
    return rows;
  };
  return {
    ...{ office, stage, client, effects, sql },
    submit: async (task_id: string, fields: Partial<NewJob> & { delay?: string } = {}): Promise<string> => {
      const job = { task_id, node_group: 'a', type: fields.workflow ? '' : 'echo', payload: secret, ...fields };
      const { instance_id: id } = await stage.during(client.submit(job as NewJob));
      await stage.settle();
      return id;
    },
    erase: (instance_id: string) => stage.during(client.erase({ instance_id })),
    get: (id: string) => stage.during(client.get(id)),
    retry: async (instance_id: string, only_failed = true): Promise<string> => {
      const { jobs } = await stage.during(client.retry({ instance_id, only_failed, force: true }));
      await stage.settle();
      return jobs[0]?.new_instance_id ?? '';
    },
    /** Searches all tables, which include those of the search index. */
    tablesWithSecret: async (): Promise<string[]> => {
      const tables = await sql(
        postgres
          ? "SELECT relname AS name FROM pg_class WHERE relnamespace = 'lts'::regnamespace AND relkind IN ('r', 'p') AND NOT relispartition"
          : "SELECT name FROM sqlite_schema WHERE type = 'table'",
      );
      const hasSecret = (value: unknown): boolean =>
        (Buffer.isBuffer(value) ? value : JSON.stringify(value)).includes(secret);
      const found: string[] = [];
      for (const name of tables.map((table) => String(table['name'])))
        if ((await sql(`SELECT * FROM lts."${name}"`)).flatMap(Object.values).some(hasSecret)) found.push(name);
      return found.toSorted();
    },
  };
}

describe.each(['sqlite', 'postgres'])('on %s', (store) => {
  it('no table and no file has the erased text, and a resend runs nothing', async () => {
    const { office, stage, client, effects, submit, get, tablesWithSecret } = await open(store);
    const texts = { title: secret, description: secret, ext_params: { [secret]: secret }, limit_key: secret };
    const job = { ...texts, type: 'fail', payload: long, request_id: secret, max_retry_times: 1, delay: '1s' };
    const id = await submit('plain', { ...job, placement: { order: 'HASH', key: secret } });
    await submit('plain', { type: 'fail' });
    await office.call('JobService/SignalJob', { instance_id: id, node_group: 'a', name: 'paid', value: secret });
    const sharded = { type: 'echo', sharding: { parameters: [secret, secret] } };
    const steps = [
      { name: 'first', job: { type: 'echo', payload: secret } },
      { name: 'here', job: sharded, after: [{ step: 'first', conditions: [{ equals: secret }] }] },
      { name: 'there', job: { ...sharded, node_group: 'b' }, after: ['first'] },
      { name: 'list', job: { type: 'echo', payload: JSON.stringify([secret]) } },
      { name: 'each', job: { type: 'echo', node_group: 'b' }, after: ['list'], for_each: { step: 'list' } },
      { name: 'ask', job: { wait: { approval: true, text: secret, timeout: 1_000 } } },
    ];
    await submit('flow', { workflow: { steps } });
    await submit('alone', { workflow: { steps: [{ name: 'only', job: { type: 'fail', node_group: 'b' } }] } });
    await submit('script', { type: '', script: { program: 'sh', text: secret, environment: { TO: secret } } });
    await stage.during(client.cancel({ node_group: 'a', task_id: 'script' }));
    const other = await submit('other', { node_group: 'b', payload: 'stays' });
    await stage.advance(minuteMs);

    const filter = { node_group: 'a', ended_before: office.now };
    expect((await stage.during(client.erase({ ...filter, dry_run: true }))).jobs).toHaveLength(4);
    expect(await tablesWithSecret()).toEqual(['attempt', 'ended', 'instance', 'log']);
    const { next_page_token: page_token } = await stage.during(client.erase({ ...filter, page_size: 1 }));
    await stage.during(client.erase({ ...filter, page_token }));
    expect(await tablesWithSecret()).toEqual([]);
    expect((await stage.during(client.list({ text: secret, in_payloads: true }))).instances).toEqual([]);
    expect((await stage.during(client.erase(filter))).jobs).toEqual([]);
    const all = (await stage.during(client.list({ with_parts: true, with_steps: true }))).instances;
    expect(all.filter(({ erased }) => !erased)).toMatchObject([{ instance_id: other }]);
    const files: Buffer[] = [];
    await stage.restartTracker(() =>
      files.push(...readdirSync(stage.dataDir).map((name) => readFileSync(join(stage.dataDir, name)))),
    );
    expect([secret, 'stays'].map((text) => Buffer.concat(files).includes(text))).toEqual([false, store === 'sqlite']);

    effects.length = 0;
    expect(await submit('plain', job)).toBe(id);
    await stage.advance(minuteMs);
    expect([effects, await get(id), await get(other)]).toMatchObject([[], { erased: true }, { message: 'stays' }]);
    const { entries } = await office.call('AdminService/ListAudit', {});
    expect(entries.filter(({ method }) => method === 'EraseJobs')).toHaveLength(3);
  });

  it.each(sized([1], [0, 1, 2]))(
    'an erasure of run %i in a chain of retries includes the others, and their handlers',
    async (at) => {
      const { office, stage, client, submit, erase, get, retry, tablesWithSecret } = await open(store);
      const handler = { node_group: 'a', type: 'fail', handler_type: 'echo' };
      await office.call('CatalogService/PutCatalogEntry', { name: 'h', value: { handler } });
      const chain = [await submit('t', { type: 'fail', delay: '1s' })];
      for (const isKept of [true, false]) {
        await stage.advance(minuteMs);
        chain.push(await retry(chain.at(-1) ?? '', isKept));
      }
      await stage.advance(minuteMs);
      const later = await submit('t', { payload: 'other data' });
      const plan = await stage.during(client.erase({ instance_id: chain[at] ?? '', dry_run: true }));
      expect(
        plan.jobs
          .map(({ instance }) => instance?.job?.type ?? '')
          .toSorted()
          .join(),
      ).toBe('echo,echo,echo,fail,fail,fail');
      await erase(chain[at] ?? '');
      expect([await tablesWithSecret(), (await get(later)).message]).toEqual([[], 'other data']);
    },
  );

  it('erase_after erases old runs and duplicates of its group, and owed results after their delivery', async () => {
    const { office, stage, client, submit, get, tablesWithSecret } = await open(store);
    await stage.during(client.limits.setGroup({ node_group: 'a', erase_after: 10 * minuteMs }));
    await stage.restartTracker();
    const old = await submit('old', { delay: '1s' });
    await submit('old');
    const owed = await submit('owed', { need_feedback: true, submit_node_group: 'away' });
    const young = await submit('young', { delay: '5m' });
    const foreign = await submit('foreign', { node_group: 'b', payload: 'stays' });
    const erasedLater = async (): Promise<boolean[]> => {
      await stage.advance(11 * minuteMs);
      await stage.eraseEarly();
      return (await Promise.all([old, owed, young, foreign].map(get))).map(({ erased }) => erased);
    };
    expect(await erasedLater()).toEqual([true, false, false, false]);
    await office.call('FeedbackService/AckFeedback', { submit_node_group: 'away', feedback_id: owed });
    expect(await erasedLater()).toEqual([true, true, true, false]);
    expect(await tablesWithSecret()).toEqual([]);
  });

  it('a failure that is kept longer is not repeated after its repair', async () => {
    const { office, stage, client, retry } = await open(store);
    await stage.during(client.limits.setGroup({ node_group: 'g', keep_failed_for: 30 * dayMs }));
    office.failing.add('bill');
    await office.submit({ cron_expression: '0 1 * * *' });
    await office.until('01-01T01:30');
    office.failing.clear();
    const runs = async () => (await stage.during(client.list({ node_group: 'g' }))).instances;
    await retry((await runs())[0]?.instance_id ?? '');
    await office.until('01-02T12:00');
    await office.purgeUnseen();
    expect(await runs()).toMatchObject([{ state: 'INSTANCE_STATE_SUCCEEDED' }, { repaired: true }]);
    await office.backfill('01-01');
    await office.until('01-02T13:00');
    expect(office.bills).toHaveLength(2);
  });
});

it('spares live runs and their steps, and no retry takes over an erased step', async () => {
  const { stage, client, effects, submit, erase, get, retry } = await open('sqlite');
  const steps = [
    { name: 'there', job: { type: 'fail', node_group: 'b' } },
    { name: 'pause', job: { wait: { timeout: minuteMs } } },
  ];
  const id = await submit('flow', { workflow: { steps } });
  const eraseStep = async () => (await stage.during(client.erase({ node_group: 'b', type: 'fail' }))).jobs;
  await expect(erase(id)).rejects.toMatchObject({ reason: 'NOT_ENDED', message: expect.stringContaining('cancel it') });
  const [part] = (await stage.during(client.list({ parent: id, states: ['FAILED'] }))).instances;
  await expect(erase(part?.instance_id ?? '')).rejects.toThrow(`erase ${id}`);
  expect(await eraseStep()).toMatchObject([
    { spared: expect.stringContaining('not ended'), instance: { erased: false } },
  ]);
  await stage.advance(2 * minuteMs);
  expect(await eraseStep()).toMatchObject([{ spared: '', instance: { erased: true } }]);
  const again = await retry(id);
  await stage.advance(2 * minuteMs);
  expect([(await get(again)).message, effects.length]).toEqual([expect.stringContaining('was erased'), 1]);
  await retry(again, false);
  expect(effects).toHaveLength(2);
});

it('spares a run for its live retry, and refuses the retries that need an erased run', async () => {
  const { stage, client, effects, submit, erase, retry } = await open('sqlite');
  const first = await submit('t', { type: 'fail' });
  await stage.during(client.limits.setGroup({ node_group: 'a', paused: true }));
  const second = await retry(first);
  await expect(erase(first)).rejects.toMatchObject({ reason: 'NOT_ENDED' });
  await stage.during(client.limits.setGroup({ node_group: 'a', paused: false }));
  await stage.settle();
  await erase(first);
  for (const isKept of [true, false])
    await expect(retry(second, isKept)).rejects.toMatchObject({ reason: 'RUN_ERASED' });
  expect((await stage.during(client.retry({ node_group: 'a', task_id: 't' }))).jobs).toMatchObject([
    { reason: 'RUN_ERASED' },
  ]);
  expect(effects).toHaveLength(2);
});

it('spares a failure until its handler has got the payload', async () => {
  const { office, stage, client, submit, erase } = await open('sqlite');
  const handler = { node_group: 'a', type: 'fail', handler_type: 'echo' };
  await office.call('CatalogService/PutCatalogEntry', { name: 'h', value: { handler } });
  const id = await submit('t', { type: 'fail', delay: '1s' });
  await stage.during(client.limits.setGroup({ node_group: 'a', backlog: 0 }));
  await stage.advance(minuteMs);
  await expect(erase(id)).rejects.toThrow('failure handler');
  await stage.during(client.limits.setGroup({ node_group: 'a', backlog: null }));
  await stage.advance(minuteMs);
  expect((await stage.during(client.list({ type: 'echo' }))).instances).toMatchObject([{ message: secret }]);
  await erase(id);
});

it('spares a failure while the search for its handler fails', async () => {
  const { office, stage, client, submit, erase } = await open('sqlite');
  const handler = { node_group: 'a', type: 'fail', handler_type: 'echo' };
  await office.call('CatalogService/PutCatalogEntry', { name: 'h', value: { handler } });
  const id = await submit('t', { type: 'fail', delay: '1s' });
  const fault = vi.spyOn(Catalog.prototype, 'refresh').mockRejectedValue(new Error('statement cancelled'));
  onTestFinished(() => fault.mockRestore());
  await stage.advance(minuteMs);
  await expect(erase(id)).rejects.toThrow('failure handler');
  fault.mockRestore();
  await stage.advance(minuteMs);
  expect((await stage.during(client.list({ type: 'echo' }))).instances).toMatchObject([{ message: secret }]);
  await erase(id);
});

it('erased runs count for their periods: a backfill runs only the one without saved work', async () => {
  const { office, stage, client } = await open('sqlite');
  await office.submit({ cron_expression: '0 1 * * *', data_period: { unit: 'DAY' }, payload: secret });
  await office.until('01-02');
  office.failingLate.add('bill');
  await office.until('01-03');
  office.failing.add('bill');
  await office.until('01-04');
  for (const tasks of [office.failing, office.failingLate]) tasks.clear();
  expect((await stage.during(client.erase({ node_group: 'g', task_id: 'bill' }))).jobs).toHaveLength(3);
  await office.backfill('01-01');
  await office.until('01-04T00:30');
  expect(office.billed()).toEqual(['2090-12-31', '2091-01-01', '2091-01-02']);
});
