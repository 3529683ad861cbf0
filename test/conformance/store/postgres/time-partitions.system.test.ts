import { randomFillSync } from 'node:crypto';
import { chunk, message, saveJournal } from '../journals.ts';
import pg from 'pg';
import { afterAll, afterEach, beforeEach, describe, expect, it } from 'vitest';
import { partIdOf } from '../../../../shared/workflow/part-id.ts';
import { partKey } from '../../../../services/job-tracker/store/task-key.ts';
import { idGenerator } from '../../../../shared/ids.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { Connection } from '../../../../services/job-tracker/store/postgres/connections/connection.ts';
import { dropTimePartition } from '../../../../services/job-tracker/store/postgres/retention/time-partitions.ts';
import { eventually } from '../../../kit/eventually.ts';
import { admit, finish, OpenStore } from '../fixture.ts';
import { type PostgresFixture, SharedPostgres } from './fixture.ts';

const server = new SharedPostgres();
afterAll(() => server.stop());

const dayMs = 86_400_000;
/** Noon of a day in the past, and the name of its partitions. */
const noon = Date.UTC(2023, 10, 14, 12);
const date = '20231114';

describe('the days of the histories', () => {
  let fixture: PostgresFixture;
  let open: OpenStore;
  beforeEach(async () => {
    fixture = await server.fixture();
    open = await OpenStore.of(fixture.connect());
    await fixture.sql('SELECT lts.make_stretches($1, $1, 86400000)', [noon]);
  });
  afterEach(() => fixture.destroy());

  const idAt = idGenerator(randomFillSync);
  const worker = { nodeId: 'w', incarnation: 'w' };
  const job = (taskId: string, values = {}) =>
    admit({
      id: idAt(noon),
      taskId,
      dueAt: noon,
      createdAt: noon,
      needFeedback: true,
      submitNodeGroup: 'clients',
      start: { worker, fence: 1 },
      ...values,
    });
  const tables = async (): Promise<string[]> =>
    (
      await fixture.sql<{ name: string }>(
        `SELECT relname AS name FROM pg_class WHERE relname ~ '_${date}$' AND relkind = 'r' ORDER BY 1`,
      )
    ).map(({ name }) => name);
  const rows = async (table: string): Promise<number> =>
    (await fixture.sql<{ rows: string }>(`SELECT count(*) AS rows FROM lts.${table}`)).map((row) =>
      Number(row.rows),
    )[0] ?? -1;

  /** Runs 300 jobs of that day. All end a minute later, except a live one and one that ends two days later. */
  async function aDay(): Promise<{ live: string; late: string; gone: string }> {
    const jobs = Array.from({ length: 300 }, (_, i) => job(`t${i}`));
    await open.commit(jobs);
    const [live, late, gone] = jobs.map(({ id }) => id) as [string, string, string];
    await open.store.appendLogs(
      'group',
      [live, late, gone].flatMap((id) => {
        const line = { id, attempt: 1, at: noon, level: 'INFO', text: `of ${id}`, truncated: false } as const;
        return [line, { ...line, emitted: 1 }];
      }),
    );
    const { executing } = await open.load(0);
    await open.commit(
      executing
        .filter(({ id }) => id !== live)
        .map(({ id, seq }) => finish(seq, { at: id === late ? noon + 2 * dayMs : noon + 60_000 })),
    );
    return { live, late, gone };
  }

  it('with a fixed schema, loses its old rows and no table is made or dropped', async () => {
    await aDay();
    const all = (): Promise<unknown> =>
      fixture.sql("SELECT oid FROM pg_class WHERE relnamespace = 'lts'::regnamespace ORDER BY 1");
    const before = await all();
    const store = fixture.connect({ isSchemaFixed: true, keeps: { retentionMs: 240_000 }, spareIndexBytes: 0 });
    await store.open();
    expect(await store.purge(noon + dayMs, 1_000)).toBe(298);
    await store.compact?.();
    expect([await rows('instance'), await all()]).toEqual([2, before]);
  });

  /** Ends parts of a run a minute after noon, and returns their ids. */
  async function endParts(runId: string, count: number): Promise<string[]> {
    const parts = Array.from({ length: count }, (_, i) =>
      job(partKey(runId, `${i}`), { id: partIdOf(runId, `${i}`), needFeedback: false, submitNodeGroup: '' }),
    );
    for (let i = 0; i < count; i += 500) {
      const made = await open.commit(parts.slice(i, i + 500));
      await open.commit(made.flatMap((part) => ('seq' in part ? finish(part.seq, { at: noon + 60_000 }) : [])));
    }
    return parts.map(({ id }) => id);
  }

  it('are created in advance when the store is opened', async () => {
    const [now] = await fixture.sql<{ days: string[] }>(
      "SELECT array_agg(to_char(clock_timestamp() AT TIME ZONE 'UTC' + d * interval '1 day', 'YYYYMMDD') ORDER BY d) AS days FROM generate_series(-1, 2) d",
    );
    const made = await fixture.sql<{ name: string }>(
      "SELECT relname AS name FROM pg_class WHERE relname ~ '^instance_2[0-9]{7}$' ORDER BY 1",
    );
    expect(made.map(({ name }) => name)).toEqual(
      expect.arrayContaining((now?.days ?? ['none']).map((day) => `instance_${day}`)),
    );
  });

  it('prevent no tracker from starting while others create or drop them', async () => {
    const fresh = await server.fixture();
    for (const retentionMs of [7 * dayMs, 60_000]) {
      const opened = await Promise.all([1, 2, 3, 4].map(() => fresh.connect({ keeps: { retentionMs } }).open()));
      expect(new Set(opened.map(({ storeId }) => storeId)).size).toBe(1);
    }
    await fresh.destroy();
  });

  it('are as long as the retention wants, without gap or overlap, also after it was changed', async () => {
    const fresh = await server.fixture();
    /** Returns the lengths of the time partitions in minutes after the start of a tracker with this retention. */
    const lengths = async (retentionMs: number): Promise<number[]> => {
      await fresh.connect({ keeps: { retentionMs } }).open();
      const rows = await fresh.sql<{ from: string; to: string }>(
        'SELECT from_at AS "from", to_at AS "to" FROM lts.stretches()',
      );
      expect(rows.slice(1).map(({ from }) => from)).toEqual(rows.slice(0, -1).map(({ to }) => to));
      return rows.map(({ from, to }) => (Number(to) - Number(from)) / 60_000);
    };
    const minutes = await lengths(60_000);
    expect(minutes).toEqual(minutes.map(() => 1));
    expect(minutes.length).toBeGreaterThanOrEqual(7);
    expect((await lengths(7 * dayMs)).slice(-2)).toEqual([24 * 60, 24 * 60]);
    // The time partitions of yesterday, and of today up to the first of those minutes, are kept.
    const again = await lengths(60_000);
    expect(again.slice(2)).toEqual(again.slice(2).map(() => 1));
    await fresh.destroy();
  });

  it.each([
    [1, 0],
    [70, 6],
  ])('keep the messages and %i MB of chunks of a live run, and move only few', async (count, left) => {
    const { live } = await aDay();
    await open.one(message(live, 'a'));
    for (let n = 1; n <= count; n++) await open.one(saveJournal(live, n, 'x', { chunks: [chunk(n, 'x'.repeat(1e6))] }));
    expect(await open.store.purge(noon + 13 * 3_600_000, 1_000)).toBe(298);
    expect([(await tables()).length, await rows('chunk'), await rows('message')]).toEqual([left, count, 1]);
  });

  it('are dropped as a whole with all that belongs to them, except live runs and those that ended later', async () => {
    const { live, late, gone } = await aDay();
    expect(await tables()).toHaveLength(6);
    expect(await open.store.purge(noon + 13 * 3_600_000, 10)).toBe(298);
    expect(await tables()).toEqual([]);
    expect(await open.stateOf(gone)).toBeUndefined();
    expect(await rows('instance')).toBe(2);
    expect(await rows('log')).toBe(4);
    expect(await open.stateOf(live)).toBe('EXECUTING');
    expect(await open.stateOf(late)).toBe('SUCCEEDED');
    expect((await open.store.status.listLogs(live, 0, 0, 10)).rows.map(({ text }) => text)).toEqual([`of ${live}`]);
    expect((await open.store.status.listFeed(live, 1, 0, 9)).rows).toMatchObject([{ emitted: 1 }]);
    expect((await open.store.status.listFeed(gone, 1, 0, 9)).rows).toEqual([]);
    expect((await open.store.status.listFeedback('clients', false, 1_000)).map(({ id }) => id)).toEqual([late]);
    expect(await open.one(job('t0'))).toMatchObject({ result: 'accepted', placement: 'blocked' });
    const [running] = (await open.load(0)).executing;
    expect(await open.one(finish(running?.seq ?? 0, { at: noon + 3 * dayMs }))).toMatchObject({
      applied: true,
      ready: { nodeGroup: 'group' },
    });
    expect(await open.stateOf(live)).toBe('SUCCEEDED');
    // In the default partitions, they are deleted one by one when they are old enough.
    expect(await open.store.purge(noon + 2 * dayMs + 1, 10)).toBe(1);
    expect(await rows('ended')).toBe(1);
    expect(await open.stateOf(live)).toBe('SUCCEEDED');
  });

  it('stay until they are over, even if all their runs have ended', async () => {
    await aDay();
    await open.store.purge(noon + 3_600_000, 10);
    expect(await tables()).toHaveLength(6);
  });

  it('with many live instances lose few ended ones row by row, and many at once', async () => {
    const waiting = Array.from({ length: 5_001 }, (_, i) =>
      job(`w${i}`, { dueAt: noon + 30 * dayMs, start: undefined }),
    );
    for (let i = 0; i < waiting.length; i += 500) await open.commit(waiting.slice(i, i + 500));
    const parts = await endParts((await aDay()).live, 3);
    expect(await open.store.purge(noon + dayMs, 150)).toBe(150);
    expect(await open.store.purge(noon + dayMs, 1_000)).toBe(148);
    expect(await tables()).toHaveLength(6);
    expect(await open.stateOf(waiting[0]?.id ?? '')).toBe('WAITING');
    expect(await open.load(0)).toMatchObject({ groups: [{ waiting: 5_001 }] });

    // Copies an ended instance until most have ended.
    for (const table of ['instance', 'ended'])
      await fixture.sql(
        `INSERT INTO lts.${table} SELECT (jsonb_populate_record(r, jsonb_build_object('id', lts.least_id($1::bigint + n), 'seq', 1e9 + n, 'ended_at', $1::bigint))).*
         FROM lts.${table} r, generate_series(1, 5200) n WHERE r.id = (SELECT id FROM lts.ended ORDER BY id LIMIT 1)`,
        [noon],
      );
    const other = fixture.connect();
    await other.open();
    expect(await other.purge(noon + dayMs, 10)).toBe(5_200);
    expect([await tables(), await rows(`instance_${date}`)]).toEqual([expect.objectContaining({ length: 6 }), 5_006]);
    expect(await open.stateOf(waiting[5_000]?.id ?? '')).toBe('WAITING');
    expect(await open.load(0)).toMatchObject({ groups: [{ waiting: 5_001 }], executing: [{}] });
    expect(await open.store.status.listFeedback('clients', false, 10)).toHaveLength(1);
    for (const id of parts) expect(await open.stateOf(id)).toBe('SUCCEEDED');
  });

  it('with very many parts of a live run lose all others row by row, and are dropped after its end', async () => {
    const { live, gone } = await aDay();
    const parts = await endParts(live, 5_100);
    expect(await open.store.purge(noon + dayMs, 10_000)).toBe(298);
    expect(await open.stateOf(gone)).toBeUndefined();
    expect(await rows(`ended_${date}`)).toBe(5_101);
    expect(await open.stateOf(parts.at(-1) ?? '')).toBe('SUCCEEDED');
    const running = (await open.load(0)).executing[0]?.seq ?? 0;
    await open.one(finish(running, { at: noon + 3 * dayMs }));
    const other = fixture.connect();
    await other.open();
    expect(await other.purge(noon + 4 * dayMs, 10)).toBe(5_102);
    expect(await tables()).toEqual([]);
  });

  it('are not dropped while somebody reads them, and commits do not wait for that', async () => {
    await aDay();
    const reader = new pg.Client({ connectionString: fixture.url });
    await reader.connect();
    reader.on('error', () => undefined);
    await reader.query(`BEGIN; SELECT * FROM lts.instance_${date} LIMIT 1`);
    const [deleted] = await Promise.all([open.store.purge(noon + dayMs, 10), open.admitted({ taskId: 'meanwhile' })]);
    expect(deleted).toBe(0);
    expect(await tables()).toHaveLength(6);
    await reader.end();
    // Another tracker, or this one at its next check, drops the time partition.
    const other = fixture.connect();
    await other.open();
    expect(await other.purge(noon + dayMs, 10)).toBe(298);
    expect(await tables()).toEqual([]);
  });

  it('stay when one of their jobs arrives between the check and the lock', async () => {
    await aDay();
    const connection = await Connection.make(
      { url: fixture.url, what: 'test', who: 'days', pooled: false, statementTimeoutMs: 0 },
      systemClock,
    );
    const late = job('late arrival');
    const meddled: Pick<Connection, 'query' | 'isLost'> = {
      isLost: false,
      query: async (text, values) => {
        if (text.startsWith('BEGIN')) await open.one(late);
        return connection.query(text, values);
      },
    };
    const day = { name: date, from: noon - dayMs / 2, to: noon + dayMs / 2 };
    expect(await dropTimePartition(meddled, day, noon + dayMs)).toBe('busy');
    await connection.close();
    expect(await tables()).toHaveLength(6);
    expect(await open.stateOf(late.id)).toBe('EXECUTING');
  });

  it('are dropped once when two trackers drop them at the same time', async () => {
    await aDay();
    const other = fixture.connect();
    await other.open();
    const gone = await Promise.all([open.store.purge(noon + dayMs, 1), other.purge(noon + dayMs, 1)]);
    expect(gone.toSorted((a, b) => b - a)[0]).toBeGreaterThanOrEqual(297);
    expect(await tables()).toEqual([]);
    expect(await rows('instance')).toBe(2);
  });
});

it('a tracker waits for the migration of another, also for longer than it would wait for a table', async () => {
  const fixture = await server.fixture();
  const migrating = new pg.Client({ connectionString: fixture.url });
  await migrating.connect();
  await migrating.query("SELECT pg_advisory_lock(x'6c7473'::int)");
  const opened = fixture.connect().open();
  const waitsLong =
    "SELECT FROM pg_locks WHERE locktype = 'advisory' AND waitstart < clock_timestamp() - interval '2.5s'";
  await Promise.race([opened, eventually(async () => (await fixture.sql(waitsLong)).length > 0)]);
  await migrating.end();
  expect(await opened).toMatchObject({ cluster: 'test' });
  await fixture.destroy();
});
