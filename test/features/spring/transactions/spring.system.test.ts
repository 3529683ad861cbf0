// System parts: javac, maven, postgres.
// Ordinary Spring runners under interrupts and in transactions, judged by the rows that they leave in PostgreSQL.
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import pg from 'pg';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { NewJob } from '../../../../services/job-client/index.ts';
import { packageRoot } from '../../../../shared/package-root.ts';
import { Server } from '../../../harness/libraries/conformance/server.ts';
import { buildTimeoutMs, compileJava, javaWith } from '../../../harness/libraries/jars.ts';
import { fieldCases, fieldVerdicts, outboxSchema, startRelay } from '../../../harness/libraries/outbox.ts';
import { Program } from '../../../harness/libraries/programs.ts';
import { eventually } from '../../../kit/eventually.ts';
import { type Postgres, startPostgres } from '../../../kit/postgres.ts';

const server = new Server();
const classes = join(server.folder, 'classes');
const group = 'spring';
const retry = { max_retry_times: 1, retry_policy: { delay: 1 } };
const allRows = 'SUCCEEDED [1,2,3,4,5]';
let postgres: Postgres;
let sql: pg.Client;

beforeAll(async () => {
  cpSync(join(packageRoot, 'test/features/spring/transactions'), classes, { recursive: true });
  await compileJava(classes, 'spring-boot-starter');
  await server.start();
  postgres = await startPostgres();
  sql = new pg.Client(postgres.url);
  await sql.connect();
  await sql.query('create table work (task text, number int)');
}, buildTimeoutMs);
afterAll(async () => {
  await sql.end();
  await Promise.all([server.close(), postgres.stop()]);
});

function startApplication(): Program {
  const { host, pathname, username } = new URL(postgres.url);
  const settings = [
    `database=jdbc:postgresql://${host}${pathname}?user=${username}`,
    `lts.gateway=${server.addresses.grpc}`,
    `lts.group=${group}`,
    'lts.timeout=3m',
    'lts.worker.grace=0',
    'lts.worker.slots=20',
  ];
  const [command, ...flags] = javaWith(classes, 'spring-boot-starter');
  return new Program(command, [...flags, 'Application', ...settings.map((setting) => `--${setting}`)]);
}

const nameOf = (task: string): { node_group: string; task_id: string } => ({ node_group: group, task_id: task });

async function submit(task: string, fields: Partial<NewJob> = {}): Promise<void> {
  await server.client.submit({ ...nameOf(task), type: task, ...fields });
}

async function rowsOf(task: string): Promise<number[]> {
  const { rows } = await sql.query<{ number: number }>('select number from work where task = $1 order by 1', [task]);
  return rows.map(({ number }) => number);
}

/** Waits for the end of a run, and returns its state and its rows. */
async function outcomeOf(task: string): Promise<string> {
  const { state } = await eventually(async () => {
    const run = await server.client.get(nameOf(task));
    return run.ended_at > 0 && run;
  });
  return `${state.replace('INSTANCE_STATE_', '')} ${JSON.stringify(await rowsOf(task))}`;
}

async function run(task: string, fields: Partial<NewJob> = {}): Promise<string> {
  await submit(task, fields);
  return outcomeOf(task);
}

const messageOf = async (task: string): Promise<string> => (await server.client.get(nameOf(task))).message;

it('no checkpoint is stored ahead of its transaction, and a Sleep commits', async () => {
  const application = startApplication();
  expect.soft(await run('no-transaction')).toBe(allRows);
  expect.soft(await run('saves-now', retry)).toBe('SUCCEEDED []');
  expect.soft(await messageOf('saves-now')).toBe('1');
  expect.soft(application.output).not.toContain('saveNow(value)');

  for (const place of ['in-runner', 'in-service', 'in-template', 'after-own-template'])
    expect.soft(await run(`sleeps-${place}`), place).toBe(allRows);
  for (const task of ['fails-once', 'fails-once-in-page', 'sleeps-after-sql-error'])
    expect.soft(await run(task, retry), task).toBe(allRows);
  expect.soft(await run('inner-after-outer', retry)).toBe('SUCCEEDED [2]');
  expect.soft(await messageOf('inner-after-outer')).toBe('0');
  expect.soft(await run('reads-back', retry)).toBe('SUCCEEDED [5]');
  await application.says('checkpoints [');
  expect.soft(application.output).toContain('checkpoints [1, 2, 1, 4, 5, 6, 5]');
  for (const type of ['sleeps-in-runner', 'reads-back'])
    expect.soft(application.output.match(new RegExp(`WARN.*\\(${type}\\).*saveNow`, 'g')), type).toHaveLength(1);

  for (const task of ['sleeps-in-own-template', 'sleep-rolls-back']) {
    expect.soft(await run(task, retry), task).toBe('FAILED []');
    expect.soft(await messageOf(task)).toContain('a rollback has dropped its last checkpoint');
  }
  expect.soft(await run('refused-save')).toBe('FAILED [1]');
  expect.soft(await messageOf('refused-save')).toMatch(/is not stored.*INVALID_ARGUMENT/);
  expect.soft(await run('writes-in-own-template')).toBe('FAILED []');
  expect.soft(await messageOf('writes-in-own-template')).toContain('cannot sleep, because that has rolled back');
  for (const task of ['asks-for-rollback', 'declares-rollback'])
    expect.soft(await run(task), task).toBe('SUCCEEDED [2]');
  for (const task of ['polls-in-own-template', 'locks-in-own-template'])
    expect.soft(await run(task), task).toBe('SUCCEEDED [1]');
  application.child.kill('SIGTERM');
  await application.exited;
});

it('a runner that returns after its interrupt has not succeeded, unless it says so', async () => {
  const styles = ['reads', 'reads-elsewhere', 'clears', 'sleeps', 'takes', 'restores', 'asks', 'saves'];
  const finishing = ['marks-done', 'future', 'saves-after-commit'];
  const timed = { type: 'leaves', payload: 'sleeps', execution_timeout: 100 };
  const old = startApplication();
  await sql.query('select pg_advisory_lock(1)');
  for (const style of styles) await submit(style, { type: 'leaves', payload: style });
  for (const task of [...finishing, 'deployed', 'halfway']) await submit(task);
  for (const task of ['ignores', 'queries']) await submit(task, { on_worker_loss: 'FAIL' });
  await submit('cancelled', { type: 'leaves', payload: 'sleeps' });
  for (const task of [...styles, 'marks-done', 'ignores', 'cancelled'])
    await eventually(async () => (await rowsOf(task)).length === 2);
  await eventually(async () => (await rowsOf('saves-after-commit')).length === 3);
  await eventually(async () => (await sql.query('select from pg_locks where not granted')).rowCount === 2);
  await old.says('deployed waits');
  await old.says('halfway waits');

  await server.client.cancel(nameOf('cancelled'));
  expect.soft(await outcomeOf('cancelled')).toBe('CANCELLED [1,2]');
  expect.soft(await run('timed-out', timed)).toMatch(/^FAILED/);
  expect.soft(await messageOf('timed-out')).toMatch(/timed out.*markDone/);

  old.child.kill('SIGTERM');
  await outcomeOf('marks-done');
  expect.soft(await outcomeOf('queries')).toBe('LOST [1,2]');
  await sql.query('select pg_advisory_unlock(1)');
  await old.exited;
  startApplication();
  for (const task of [...styles, ...finishing, 'deployed', 'halfway'])
    expect.soft(await outcomeOf(task), task).toBe(allRows);
  expect.soft(await outcomeOf('ignores')).toBe('LOST [1,2,3,4,5]');
});

it('a transaction inside a durable step commits once, and one around a step or wait is refused', async () => {
  startApplication();
  expect.soft(await run('transactions-in-steps')).toBe('SUCCEEDED [1,2,3]');
  expect.soft(await run('durable-behind-proxy')).toBe('SUCCEEDED [1,2]');
  for (const task of ['step-in-transaction', 'sleep-in-transaction']) {
    expect.soft(await run(task, retry), task).toBe('FAILED []');
    expect.soft(await messageOf(task)).toMatch(/is called inside a transaction.*remove @Transactional/);
  }
});

it('submitInTransaction checks a job as the scheduler does, and the job runs only after a commit', async () => {
  await sql.query(await outboxSchema('postgres'));
  const application = startApplication();
  await submit('submits', { payload: JSON.stringify(fieldCases) });
  await application.says('before the relay: DEADLINE_PASSED');
  startRelay(postgres.url, server.addresses.stream, server.folder);
  expect(await outcomeOf('submits')).toBe('SUCCEEDED []');
  expect(JSON.parse(await messageOf('submits'))).toEqual([
    ...fieldVerdicts,
    'the size of the payload',
    expect.stringContaining('needs a transaction'),
    expect.stringContaining('is not part of the current transaction'),
  ]);
  expect(await rowsOf('订单1')).toEqual([2]);
  expect((await server.client.get(nameOf('订单1'))).job).toMatchObject({
    ext_params: { customer: '阿达' },
    retry_policy: { law: 'RETRY_LAW_LIST', delays: [5, 7] },
  });
  await eventually(async () => (await sql.query('select from lts_submit where error is null')).rowCount === 0);
  expect((await sql.query('select error from lts_submit')).rows).toEqual([]);

  await submit('late-submits');
  expect(await outcomeOf('late-submits')).toBe('SUCCEEDED []');
  expect(JSON.parse(await messageOf('late-submits'))).toEqual({
    'after-commit': expect.stringContaining('has ended'),
    'joins-after-completion': expect.stringContaining('has ended'),
    'other-source': expect.stringContaining('is not part of the current transaction'),
    'before-commit': 'ok',
    'new-after-commit': 'ok',
    'after-inner': 'ok',
  });
  for (const task of ['before-commit', 'new-after-commit', 'after-inner'])
    expect.soft(await outcomeOf(task), task).toBe('SUCCEEDED [1]');
});
