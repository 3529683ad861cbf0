// System parts: none.
import { AsyncLocalStorage } from 'node:async_hooks';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { Scheduler } from '../../../services/embedded/index.ts';
import { JobClient, type JobInput, type RefusedRow, outboxSchema } from '../../../services/job-client/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { eventually } from '../../kit/eventually.ts';
import { insertOf } from '../../kit/outbox-database.ts';
import { lastingPort } from '../../kit/ports.ts';

const fields = { node_group: 'shop', task_id: (order: number) => `order-${order}` };
const mail = jobType<number>({ type: 'mail', ...fields });
const pdf = jobType<number>({ type: 'pdf', ...fields });
const namesBothTypes = /^(?=.*\bmail\b)(?=.*\bpdf\b)/;

let folder: string;
let db: Database.Database;
let lts: Scheduler;
let mailed: number[];

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'outbox-'));
  db = new Database(':memory:').exec(outboxSchema('sqlite'));
  mailed = [];
  const workers = { shop: mail.runner((order) => mailed.push(order)) };
  lts = await Scheduler.start({ dataDir: join(folder, 'data'), workers });
  return async () => {
    await lts.drain();
    db.close();
    rmSync(folder, { recursive: true });
  };
});

const query = (sql: string, values: string[]): object[] => db.prepare<unknown[], object>(sql).all(values);

function enqueue(...jobs: JobInput[]): void {
  const { sql, values } = insertOf('sqlite', jobs);
  db.prepare(sql).run(values);
}

/** Returns a function that lists the process warnings with a code, from now on. */
function watchWarnings(code: string): () => string[] {
  const emit = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => emit.mockRestore());
  return () => emit.mock.calls.filter(([, options]) => options?.code === code).map(([text]) => String(text));
}

it('a relay calls the application outside the context of its creator, its callers and earlier queries', async () => {
  const transaction = new AsyncLocalStorage<string>();
  onTestFinished(() => transaction.disable());
  const seen = new Set<string | undefined>();
  const note = (): void => {
    seen.add(transaction.getStore());
    transaction.enterWith('query');
  };
  const lazyQuery = (sql: string, values: string[]): PromiseLike<object[]> => ({
    // oxlint-disable-next-line unicorn/no-thenable -- Query builders start when they are awaited.
    then(...handlers) {
      note();
      return Promise.resolve(query(sql, values)).then(...handlers);
    },
  });
  const onDuplicate = vi.fn<() => void>(note);
  await transaction.run('caller', async () => {
    const relay = lts.client.relay({ dialect: 'sqlite', query: lazyQuery, onDuplicate });
    enqueue(mail.job(1));
    await eventually(() => mailed.length === 1);
    enqueue(mail.job(2, { delay: '1h' }), mail.job(2));
    await relay.flush();
    await relay.status();
    await relay.resend([]);
    await relay.close();
    expect(transaction.getStore()).toBe('caller');
  });
  expect(onDuplicate).toHaveBeenCalled();
  expect([...seen]).toEqual([undefined]);
});

const renamed = (rename: (name: string) => string) => (rows: object[]) =>
  rows.map((row) => Object.fromEntries(Object.entries(row).map(([name, value]) => [rename(name), value])));

it.each<[string, (rows: object[]) => unknown[]]>([
  ['as they are', (rows) => rows],
  ['in camel case', renamed((name) => name.replaceAll(/_(.)/g, (_, letter: string) => letter.toUpperCase()))],
  ['in upper kebab case', renamed((name) => name.replaceAll('_', '-').toUpperCase())],
  ['with their count', (rows) => [rows, rows.length]],
])('a relay reads rows %s, and keeps a job with the task id of another type as refused', async (_, shape) => {
  const refused: RefusedRow[] = [];
  const relay = lts.client.relay({
    dialect: 'sqlite',
    query: (sql, values) => shape(query(sql, values)),
    onRefused: (row) => refused.push(row),
  });
  const warnings = watchWarnings('outbox.refused');
  enqueue(mail.job(1, { delay: '1h' }), pdf.job(1), mail.job(2));
  await relay.flush();
  await eventually(() => mailed.includes(2));
  expect(refused).toMatchObject([{ task_id: 'order-1', error: expect.stringMatching(namesBothTypes) }]);
  expect(await relay.status()).toEqual({ waiting: 0, oldestAgeMs: 0, refused: 1, refusedRows: refused });
  expect(warnings()).toHaveLength(1);
});

it('a relay that cannot read its rows emits one process warning, and has no status', async () => {
  const warnings = watchWarnings('outbox.failed');
  const asArrays = vi.fn<typeof query>((sql, values) => query(sql, values).map(Object.values));
  const relay = lts.client.relay({ dialect: 'sqlite', query: asArrays });
  await eventually(() => asArrays.mock.calls.length >= 3);
  expect(warnings()).toEqual([expect.stringContaining('return objects')]);
  await expect(relay.status()).rejects.toThrow('return objects');
});

it('a FailStore keeps a job with the task id of another type as a dead entry, with a warning', async () => {
  const warnings = watchWarnings('failstore.dead');
  const options = { dataDir: join(folder, 'client'), nodeGroup: 'web', nodeId: 'web-1' };
  const cutOff = new JobClient({ ...options, trackers: [`127.0.0.1:${await lastingPort()}`], submitTimeout: 100 });
  for (const job of [mail.job(1, { delay: '1h' }), pdf.job(1), mail.job(2)]) await cutOff.submit(job);
  await cutOff.close();
  const client = new JobClient({ ...options, trackers: [lts.address] });
  try {
    await eventually(() => mailed.includes(2) && warnings().length > 0);
    expect(warnings()).toEqual([expect.stringMatching(namesBothTypes)]);
    await eventually(() => /^lts_\S*dead\S* 1$/m.test(client.metrics()));
  } finally {
    await client.close();
  }
});
