import pg from 'pg';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { Connection } from '../../services/job-tracker/queue/stores/postgres/connection.js';
import { Lane } from '../../services/job-tracker/queue/stores/postgres/lane.js';
import { systemClock } from '../../shared/time/clock.js';
import { eventually } from '../kit/eventually.js';
import { type Postgres, startPostgres } from '../kit/postgres.js';

let server: Postgres;
const unhandled: unknown[] = [];
const note = (error: unknown): void => void unhandled.push(error);

beforeAll(async () => {
  server = await startPostgres();
  process.on('unhandledRejection', note);
});

afterAll(async () => {
  process.off('unhandledRejection', note);
  await server.stop();
});

it('a statement fails on a connection that the server has closed, without a rejection that would end the process', async () => {
  const connection = await Connection.make(
    { url: server.url, what: 'test', who: 'me', pooled: false, statementTimeoutMs: 0 },
    systemClock,
  );
  const other = new pg.Client({ connectionString: server.url });
  await other.connect();
  await other.query(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'lts/test/me'`);
  await other.end();
  await eventually(() => connection.isLost);
  await expect(connection.query('SELECT 1', undefined)).rejects.toMatchObject({ code: '57P01' });
  connection.destroy(new Error('given up'));
  await new Promise((resolve) => setImmediate(resolve));
  expect(unhandled).toEqual([]);
});

function newLane(): Lane {
  return new Lane({
    url: server.url,
    what: 'lane',
    who: 'me',
    pooled: false,
    statementTimeoutMs: 0,
    clock: systemClock,
    answerWithinMs: 10_000,
    isPatient: true,
    onReadOnly: () => undefined,
  });
}

it('the outcome is unknown of statements that were sent behind one that found the server read-only', async () => {
  const lane = newLane();
  await lane.query('CREATE TABLE behind (n integer)');
  await new Promise((resolve) => setImmediate(resolve));
  const readOnly = lane
    .query("DO $$ BEGIN RAISE EXCEPTION USING ERRCODE = '25006'; END $$", [], 10_000, { behind: true, repeats: true })
    .catch((error: unknown) => error);
  const behind = lane
    .query('INSERT INTO behind SELECT 1 FROM pg_sleep(0.2)', [], 10_000, { behind: true, repeats: true })
    .catch((error: unknown) => error);
  expect(await readOnly).toMatchObject({ kind: 'read-only', rolledBack: true });
  expect(await behind).toMatchObject({ reason: 'STORE_FAILED', rolledBack: false });
  await eventually(async () => (await lane.query('SELECT n FROM behind')).rows.length === 1, {
    what: 'the server has done it',
  });
  await lane.close();
});

it.each([
  [true, 'succeeds'],
  [false, 'fails'],
])('with repeats %s, a statement that once loses a deadlock %s', async (repeats, outcome) => {
  const lane = newLane();
  await lane.query(`CREATE SEQUENCE tries_${repeats}`);
  const text = `DO $$ BEGIN IF nextval('tries_${repeats}') = 1 THEN RAISE EXCEPTION USING ERRCODE = '40P01'; END IF; END $$`;
  const ended = lane.query(text, [], 10_000, { behind: true, repeats });
  expect(
    await ended.then(
      () => 'succeeds',
      () => 'fails',
    ),
  ).toBe(outcome);
  await lane.close();
});
