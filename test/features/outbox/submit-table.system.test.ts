// System parts: postgres, mariadb.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createPool } from 'mysql2/promise';
import pg from 'pg';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { JobClient, newId, outboxRow, type SubmittedTypedJob } from '../../../services/job-client/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { sized } from '../../kit/sized.ts';
import { type Recorder, startRecorder } from './recorder.ts';
import {
  createTables,
  type DatabaseKind,
  insertSql,
  openSession,
  type Session,
  type ShopDatabase,
  startShopDatabase,
} from './shop-database.ts';

const dayMs = 86_400_000;
const kinds = sized<DatabaseKind[]>(['sqlite', 'postgres', 'mariadb'], ['sqlite', 'postgres', 'mariadb', 'mysql']);
let cluster: Cluster;
let client: JobClient;

beforeAll(async () => {
  cluster = await Cluster.start();
  client = new JobClient({ trackers: cluster.addresses, submitTimeout: 120_000 });
});
afterAll(async () => {
  await client.close();
  await cluster.stop();
});

it('a submit in a transaction throws at once for a pool, a missing transaction and an invalid job', () => {
  const job = { task_id: 'mail', node_group: 'shop' };
  for (const db of [new pg.Pool(), createPool({}), undefined])
    expect(() => client.submit(job, { db: db as never })).toThrow('db is no transaction');
  expect(() => client.submit({ ...job, priority: 0.5 }, { db: () => undefined })).toThrow('priority');
});

describe.each(kinds)('the table lts_submit on %s', (kind) => {
  const group = `shop-${kind}`;
  const password = 'p@ss/w0rd #1';
  let database: ShopDatabase;
  let db: Session;
  let relay: ServiceProcess;
  let recorder: Recorder;
  let from: string[];

  beforeAll(async () => {
    database = await startShopDatabase(kind);
    db = await openSession(database.url);
    from = ['--from', database.url];
    if (kind === 'mariadb' || kind === 'mysql') {
      // Of the test servers, only these check passwords.
      await db.script(
        `CREATE USER relay@'127.0.0.1' IDENTIFIED BY '${password}'; GRANT SELECT, INSERT, UPDATE, DELETE ON shop.* TO relay@'127.0.0.1'`,
      );
      writeFileSync(join(cluster.folder, 'password'), `${password}\n`);
      from = [
        '--from',
        database.url.replace('root@', 'relay:outdated@'),
        '--from-password-file',
        join(cluster.folder, 'password'),
      ];
    }
    relay = new ServiceProcess([
      'relay',
      ...from,
      '--trackers',
      cluster.addresses.join(),
      '--data-dir',
      cluster.folder,
    ]);
    // The application's migration comes after the start of the relay.
    await relay.says('has no table lts_submit');
    await createTables(db, kind);
    recorder = await startRecorder(cluster.addresses, group);
  });
  afterAll(async () => {
    await relay.stop();
    await recorder.stop();
    await db.close();
    await database.stop();
  });
  beforeEach(async () => {
    await db.run('DELETE FROM lts_submit');
    recorder.payloads.length = 0;
  });

  const insert = (job: object | string, session = db): Promise<unknown> =>
    session.run(insertSql, group, typeof job === 'string' ? job : JSON.stringify(job));
  const hasRun = (payload: string): Promise<boolean> =>
    eventually(() => recorder.payloads.includes(payload), { what: payload });
  const relayed = (): Promise<boolean> =>
    eventually(async () => (await db.run('SELECT seq FROM lts_submit WHERE error IS NULL')).length === 0);
  const outbox = (...words: string[]): ReturnType<typeof lts> => lts(['outbox', ...words, ...from]);

  it('runs the job of a commit with its payload unchanged, and not that of a rollback', async () => {
    await db.run('BEGIN');
    await insert({ payload_text: 'undone' });
    await db.run('ROLLBACK');
    const payload = `{"z":1.0,"10":9007199254740993,"note":"'); DROP TABLE lts_submit; -- $1 ? \\\\ 订单 👍"}`;
    await insert(`{"type":"mail","payload_json":${payload}}`);
    await hasRun(payload);
    await relayed();
    expect(recorder.payloads).toEqual([payload]);
  });

  it('runs the job that a submit has put into a transaction which commits, and its reply waits for the run', async () => {
    const submit = async (payload: string, end: string): Promise<SubmittedTypedJob> => {
      await db.run('BEGIN');
      const run = await client.submit({ task_id: end, node_group: group, payload }, { db: db.driver });
      await db.run(end);
      return run;
    };
    await submit('undone', 'ROLLBACK');
    const payload = "O'Brien \\ 订单 $1 ?";
    await (await submit(payload, 'COMMIT')).result();
    await relayed();
    expect(recorder.payloads).toEqual([payload]);
  });

  it('runs the job that a trigger inserts', async () => {
    const statement = (json: string): string => `INSERT INTO lts_submit (node_group, job) VALUES ('${group}', ${json})`;
    const ofOthers = statement("json_object('payload_json', json_object('order', NEW.id))");
    const trigger = 'CREATE TRIGGER mail AFTER INSERT ON orders FOR EACH ROW';
    await db.run('CREATE TABLE orders (id integer PRIMARY KEY)');
    await db.run(
      kind === 'postgres'
        ? `CREATE FUNCTION mail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
           ${statement("json_build_object('payload_json', json_build_object('order', NEW.id))")}; RETURN NULL; END $$`
        : `${trigger} BEGIN ${ofOthers}; END`,
    );
    if (kind === 'postgres') await db.run(`${trigger} EXECUTE FUNCTION mail()`);
    await db.run('INSERT INTO orders VALUES (7)');
    await eventually(() => recorder.payloads.length > 0);
    expect(recorder.payloads).toEqual(['{"order":7}']);
  });

  it.runIf(kind === 'postgres')('needs no right on lts_outbox, except to move its rows', async () => {
    await db.script(`CREATE TABLE lts_outbox (seq bigint, instance_id text, node_group text, job text, created_at bigint, error text, size integer); CREATE ROLE narrow LOGIN;
      GRANT SELECT, INSERT, UPDATE, DELETE ON lts_submit, lts_outbox_relay TO narrow`);
    onTestFinished(async () => {
      await db.script('DROP TABLE lts_outbox');
    });
    const narrow = ['--from', database.url.replace('//postgres@', '//narrow@')];
    expect(await lts(['outbox', 'status', ...narrow])).toMatchObject({ code: 0 });
    expect((await lts(['outbox', 'move', ...narrow])).err).toContain('permission denied for table lts_outbox');
  });

  it('refuses a job that is not JSON inside the transaction', async () => {
    await expect(insert('{"type":')).rejects.toThrow(/json|constraint/i);
  });

  it('counts a delay from the insert, by a clock in UTC', async () => {
    const before = Date.now();
    await db.run('BEGIN');
    await insert({ task_id: 'close', delay: '2h' });
    await db.run('UPDATE lts_submit SET created_at = created_at - 3600000');
    const [row] = await db.run('SELECT created_at FROM lts_submit');
    await db.run('COMMIT');
    await relayed();
    const insertedAt = Number(row?.['created_at']);
    // The clock of SQLite is rounded.
    expect(insertedAt + 3_600_000).toBeGreaterThanOrEqual(before - 1);
    expect(insertedAt + 3_600_000).toBeLessThanOrEqual(Date.now() + 1);
    expect((await client.get({ node_group: group, task_id: 'close' })).due_at).toBe(insertedAt + 7_200_000);
  });

  it('takes numbers as names, and a time with a fraction', async () => {
    const names = '"task_id":9007199254740993,"limit_key":42,"ext_params":{"order":7,"gift":true}';
    await insert(`{${names},"trigger_time":4102444800000.602000}`);
    await relayed();
    expect(await client.get({ node_group: group, task_id: '9007199254740993' })).toMatchObject({
      due_at: 4_102_444_800_001,
      job: { limit_key: '42', ext_params: { order: '7', gift: 'true' } },
    });
  });

  it('counts start_within from the insert', async () => {
    await db.run('BEGIN');
    await insert({ task_id: 'code', start_within: '30m', payload_text: 'expired' });
    await insert({ start_within: '2h', payload_text: 'in time' });
    await db.run('UPDATE lts_submit SET created_at = created_at - 3600000');
    await db.run('COMMIT');
    await hasRun('in time');
    await expect(client.wait({ node_group: group, task_id: 'code' })).rejects.toThrow('start_within');
    expect(recorder.payloads).toEqual(['in time']);
  });

  it.skipIf(kind !== 'sqlite')('lets the row of another group pass many rows of one key', async () => {
    await db.run('BEGIN');
    for (let at = 0; at < 1_100; at++) await db.run(insertSql, 'news', `{"task_id":"news-${at}","limit_key":"tenant"}`);
    await insert({ task_id: 'urgent' });
    await db.run('COMMIT');
    await relayed();
    const urgent = await client.get({ node_group: group, task_id: 'urgent' });
    const later = await client.get({ node_group: 'news', task_id: 'news-600' });
    expect(urgent.created_at).toBeLessThan(later.created_at);
  });

  it('lets other keys pass those that a full backlog refuses, and keeps the order of keys and tasks', async () => {
    const full = `full-${kind}`;
    const limit = (backlog: number): Promise<unknown> =>
      lts([
        'queue',
        'limit',
        full,
        '--backlog',
        String(backlog),
        '--key-in-order',
        '--target',
        cluster.addresses.join(),
      ]);
    await limit(100);
    await client.submitMany(
      Array.from({ length: 100 }, (_, at) => ({ node_group: full, task_id: `old-${at}`, limit_key: 'big' })),
    );
    const add = (job: object): Promise<unknown> => db.run(insertSql, full, JSON.stringify(job));
    // More rows than a page has.
    const texts = Array.from({ length: 520 }, (_, at) => `big ${at}`);
    await db.run('BEGIN');
    for (const text of texts) await add({ task_id: text.replace(' ', '-'), limit_key: 'big', payload_text: text });
    await add({ payload_text: 'no key' });
    await add({ task_id: 'big-519', limit_key: 'same task' });
    await add({ task_id: 'small', limit_key: 'small' });
    await db.run('COMMIT');
    const waiting = async (): Promise<number> => (await db.run('SELECT seq FROM lts_submit')).length;
    await eventually(async () => (await waiting()) === texts.length + 2);
    expect((await client.get({ node_group: full, task_id: 'small' })).job?.limit_key).toBe('small');

    await limit(1_000);
    await relayed();
    const { payloads, stop } = await startRecorder(cluster.addresses, full);
    onTestFinished(stop);
    await eventually(() => payloads.includes('big 519') && payloads.includes('no key'));
    expect(payloads.filter((text) => text.startsWith('big'))).toEqual(texts);
  });

  it.skipIf(kind !== 'postgres')(
    'deletes the other rows while a transaction locks one, and runs each once',
    async () => {
      const open = await openSession(database.url);
      onTestFinished(async () => {
        await open.close();
      });
      // No row is relayed while another relay has the lease.
      await db.run(`INSERT INTO lts_outbox_relay VALUES (2, 'another relay', ${Date.now() + 29_000})
      ON CONFLICT (id) DO UPDATE SET holder = excluded.holder, until = excluded.until`);
      await insert({ payload_text: 'locked' });
      await open.run('BEGIN');
      await open.run('UPDATE lts_submit SET job = job');
      await insert({ payload_text: 'free' });
      await db.run('DELETE FROM lts_outbox_relay');
      await eventually(async () => (await db.run("SELECT seq FROM lts_submit WHERE job LIKE '%free%'")).length === 0);
      await open.run('COMMIT');
      await relayed();
      await Promise.all([hasRun('locked'), hasRun('free')]);
      expect(recorder.payloads.toSorted()).toEqual(['free', 'locked']);
    },
  );

  it.skipIf(kind === 'sqlite')(
    'relays other rows while a transaction is open, and its row only after its commit',
    async () => {
      const open = await openSession(database.url);
      onTestFinished(async () => {
        await open.close();
      });
      await open.run('BEGIN');
      await insert({ payload_text: 'slow' }, open);
      await db.run('BEGIN');
      for (const text of ['one', 'two', 'three']) await insert({ payload_text: text });
      await db.run('COMMIT');
      await hasRun('three');
      await eventually(
        async () => (await db.run("SELECT seq FROM lts_submit WHERE job NOT LIKE '%slow%'")).length === 0,
      );
      expect(recorder.payloads).not.toContain('slow');
      await open.run('COMMIT');
      await hasRun('slow');
      expect(recorder.payloads.toSorted()).toEqual(['one', 'slow', 'three', 'two']);
    },
  );

  it('keeps rows that are no valid jobs with their errors, and runs those behind them', async () => {
    const invalid: [object | string, RegExp][] = [
      [{ tpye: 'mail', limit_key: 'k' }, /^INVALID_ARGUMENT: .*tpye/],
      ['[1]', /no JSON object/],
      [{ payload: { order: 7 } }, /give JSON as payload_json/],
      [{ node_group: 'other' }, /the column node_group has another one/],
      [{ delay: 'soon' }, /delay/],
      [{ task_id: 'x'.repeat(5_000) }, /task_id/],
      [{ payload_text: 'x'.repeat(2 * 1024 * 1024) }, /payload/],
      [{ payload_text: 'x'.repeat(7 * 1024 * 1024) }, /too long/],
    ];
    for (const [job] of invalid) await insert(job);
    await insert({ payload_text: 'behind', limit_key: 'k', nodeGroup: group });
    await hasRun('behind');
    await relayed();
    expect(JSON.parse((await outbox('status', '--output', 'json')).out)).toMatchObject({
      waiting: 0,
      refused: invalid.length,
      refused_rows: invalid.map(([, error]) => ({ node_group: group, error: expect.stringMatching(error) as string })),
    });
    expect((await outbox('status')).out).toContain('"tpye":"mail"');
    expect(recorder.payloads).toEqual(['behind']);
  });

  it('resends a corrected row, and one that may have run before only on request', async () => {
    await insert({ payload_txet: 'corrected' });
    await insert({ payload_text: 'old', instance_id: newId(Date.now() - 30 * dayMs) });
    await relayed();
    await db.run("UPDATE lts_submit SET job = replace(job, 'txet', 'text')");
    expect(await outbox('resend')).toMatchObject({
      out: '1 row waits for a relay again\n',
      err: expect.stringContaining('add --new-ids') as string,
    });
    await hasRun('corrected');
    await relayed();
    const [old] = await db.run('SELECT seq FROM lts_submit');
    expect((await outbox('resend', '999999')).err).toContain('no refused row has the number 999999');
    expect(await outbox('resend', String(old?.['seq']), '--new-ids')).toMatchObject({ code: 0 });
    await hasRun('old');
    await relayed();
    expect((await outbox('status')).out).toBe('0 waiting; 0 refused\n');
    expect(recorder.payloads).toEqual(['corrected', 'old']);
  });

  it('runs the typed job of outboxRow, which throws for an invalid one', async () => {
    const mail = jobType({ type: 'mail', node_group: group, payload: z.object({ order: z.number() }) });
    expect(() => outboxRow(mail.job({ order: 8 }, { priority: 0.5 }))).toThrow('priority');
    const row = outboxRow(mail.job({ order: 8 }));
    await db.run(insertSql, row.node_group, row.job);
    await hasRun('{"order":8}');
  });

  it('stops at SIGTERM, and has logged no password', async () => {
    expect(await relay.stop()).toBe(0);
    expect(relay.output).not.toMatch(/w0rd|outdated/);
  });
});
