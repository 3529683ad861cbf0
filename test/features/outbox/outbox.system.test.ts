// System parts: none.
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import {
  type DuplicateRow,
  JobClient,
  type JobInput,
  newId,
  type RefusedRow,
  type Relay,
  outboxSchema,
} from '../../../services/job-client/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { eventually } from '../../kit/eventually.ts';
import { insertOf, openDatabase, type OutboxDatabase } from '../../kit/outbox-database.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { sized, storesFor } from '../../kit/sized.ts';
import { group, stateOf, Suite } from '../../harness/one-process/suite.ts';

const echo = jobType({ type: 'echo', node_group: group, payload: z.object({ order: z.number(), note: z.string() }) });
const dayMs = 86_400_000;

describe.each(storesFor('sqlite'))('the outbox of an application on %s', (dialect) => {
  const suite = new Suite();
  let postgres: Postgres | undefined;
  let db: OutboxDatabase;
  let relay: Relay;
  let reports: (RefusedRow | DuplicateRow)[];

  beforeAll(async () => {
    await suite.start('sqlite');
    postgres = dialect === 'postgres' ? await startPostgres() : undefined;
    db = openDatabase(postgres?.url ?? join(suite.folder, 'shop.db'));
    await db.exec(outboxSchema(dialect));
  });
  afterAll(async () => {
    await db.close();
    await postgres?.stop();
    await suite.stop();
  });
  beforeEach(async () => {
    await db.exec(`${outboxSchema(dialect)} DELETE FROM lts_submit`);
    reports = [];
    const report = (row: RefusedRow | DuplicateRow): number => reports.push(row);
    relay = suite.client.relay({ dialect, query: db.query, onRefused: report, onDuplicate: report });
    return () => relay.close();
  });

  /** Commits jobs, waits for their submit, and returns their ids. */
  async function enqueue(...jobs: JobInput[]): Promise<string[]> {
    const insert = insertOf(dialect, jobs);
    await db.commit(insert);
    expect(await relay.flush()).toMatchObject({ postponed: [] });
    return insert.ids;
  }
  const unserved = (task: string, more = {}): JobInput => ({ task_id: task, node_group: 'unserved', ...more });

  it('runs the job of a commit, and not that of a rollback', async () => {
    const payload = { order: 2, note: "'); DROP TABLE lts_submit; -- $1 ? \u0000 订单" };
    const undone = insertOf(dialect, [echo.job({ order: 1, note: '' })]);
    const end = await db.begin(undone);
    await relay.flush();
    await end('ROLLBACK');
    const done = insertOf(dialect, [echo.job(payload)]);
    await db.commit(done);
    await eventually(async () => (await relay.status()).waiting === 0);
    expect(JSON.parse((await suite.ended(done.ids[0] ?? '')).message)).toEqual(payload);
    await expect(suite.client.get({ instance_id: undone.ids[0] ?? '' })).rejects.toThrow(/not found|no /);
    expect(await relay.status()).toEqual({ waiting: 0, oldestAgeMs: 0, refused: 0, refusedRows: [] });
  });

  it('has refused rows and a failing relay in the metrics of its client', async () => {
    const shows = (line: string): Promise<boolean> =>
      eventually(() => suite.client.metrics().split('\n').includes(line), { what: line });
    await db.commit(insertOf(dialect, [unserved('damaged')]), {
      sql: "UPDATE lts_submit SET job = '[]'",
      values: [],
    });
    await shows('lts_outbox_rows{state="refused"} 1');
    expect(suite.client.metrics()).toContain('lts_outbox_failing 0');
    await db.exec('DROP TABLE lts_submit');
    await shows('lts_outbox_failing 1');
  });

  it('takes delayed jobs, workflows and schedules', async () => {
    const delayed = echo.job({ order: 3, note: '' }, { delay: '1h' });
    const steps = [{ name: 'only', job: echo.step({ order: 4, note: '' }) }];
    const [later = '', flow = '', nightly] = await enqueue(
      delayed,
      { task_id: 'flow', node_group: group, workflow: { steps } },
      unserved('nightly', { cron_expression: '0 4 * * *' }),
    );
    const waiting = await suite.client.get({ instance_id: later });
    expect([stateOf(waiting), waiting.due_at]).toEqual(['WAITING', delayed.trigger_time]);
    expect(stateOf(await suite.ended(flow))).toBe('SUCCEEDED');
    const schedule = await suite.client.schedules.get({ node_group: 'unserved', task_id: 'nightly' });
    expect(schedule.schedule_id).toBe(nightly);
  });

  it('reports a duplicate of a task, and lets the later row replace whatever the clocks said', async () => {
    const older = newId(Date.now() - 60_000);
    const [first, second, third] = await enqueue(
      unserved('twice'),
      unserved('twice'),
      unserved('twice', { replace_on_exist: true, instance_id: older }),
    );
    const names = { node_group: 'unserved', task_id: 'twice' };
    expect(reports).toEqual([{ ...names, instance_id: second, existing_instance_id: first }]);
    expect((await suite.client.get(names)).instance_id).toBe(third);
  });

  it('keeps and reports refused rows, which hold up nothing and get a new id only by resend', async () => {
    const old = newId(Date.now() - 8 * dayMs);
    const { instance_id: used } = await suite.client.submit(unserved('other'));
    const [, , early = '', behind] = await enqueue(
      unserved('old', { instance_id: old, limit_key: 'k' }),
      unserved('conflict', { instance_id: used }),
      unserved('early', { cron_expression: '0 4 * * *', time_zone: 'UTC', calendar: { name: 'missing' } }),
      unserved('behind', { limit_key: 'k' }),
    );
    expect((await suite.client.get({ instance_id: behind ?? '' })).job?.task_id).toBe('behind');
    expect(reports).toMatchObject([
      { instance_id: old, error: expect.stringMatching(/^INVALID_ARGUMENT: .*older than the retention/) as string },
      { instance_id: used, error: expect.stringMatching(/^INSTANCE_ID_CONFLICT: /) as string },
      { instance_id: early, error: expect.stringContaining('missing') as string },
    ]);
    expect(await relay.status()).toEqual({ waiting: 0, oldestAgeMs: 0, refused: 3, refusedRows: reports });

    const resent = await relay.resend([old, used, early, newId()]);
    await relay.flush();
    expect([...resent].map(([before, after]) => before === after)).toEqual([false, false, true]);
    expect((await suite.client.get({ instance_id: resent.get(old) ?? '' })).job?.task_id).toBe('old');
    expect((await suite.client.get({ instance_id: resent.get(used) ?? '' })).job?.task_id).toBe('conflict');
    expect(await relay.status()).toMatchObject({ waiting: 0, refusedRows: [{ instance_id: early }] });
  });

  it('takes more jobs than a statement has parameters, and more bytes than a call has', async () => {
    const count = sized(1_200, 70_000);
    const jobs = Array.from({ length: count }, (_, index) => ({ task_id: `many-${index}`, node_group: 'many' }));
    const large = Array.from({ length: 5 }, (_, index) =>
      unserved(`large-${index}`, { payload: Buffer.alloc(2 ** 20) }),
    );
    await relay.close();
    await db.commit(insertOf(dialect, jobs), insertOf(dialect, []), insertOf(dialect, large));
    const queries: string[] = [];
    relay = suite.client.relay({ dialect, query: (sql, values) => (queries.push(sql), db.query(sql, values)) });
    expect(await relay.flush()).toEqual({ submitted: count + 5, duplicates: 0, refused: 0, postponed: [] });
    expect(queries.length).toBeLessThan(count / 50);
    expect(await suite.client.get(jobs.at(-1) ?? {})).toMatchObject({ job: jobs.at(-1) });
  });

  it('puts jobs into its namespace, and submits no row of another', async () => {
    await relay.close();
    const client = new JobClient({ trackers: [suite.trackerAddress], namespace: 'test', submitTimeout: 120_000 });
    onTestFinished(() => client.close());
    await db.commit(
      insertOf(dialect, [unserved('own')], { namespace: 'test' }),
      insertOf(dialect, [unserved('foreign')]),
    );
    relay = client.relay({ dialect, query: db.query });
    expect(await relay.flush()).toMatchObject({ submitted: 1, refused: 1 });
    expect((await client.get(unserved('own'))).job?.node_group).toBe('test:unserved');
    expect((await relay.status()).refusedRows).toMatchObject([{ task_id: 'foreign' }]);
  });
});
