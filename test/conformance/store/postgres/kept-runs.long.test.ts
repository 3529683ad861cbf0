import { afterAll, expect, it, onTestFinished } from 'vitest';
import { stateCodes } from '../../../../services/job-tracker/store/common/codes.ts';
import { limit, OpenStore } from '../fixture.ts';
import { SharedPostgres } from './fixture.ts';

const server = new SharedPostgres();
afterAll(() => server.stop());

const dayMs = 86_400_000;
const noon = Date.UTC(2023, 10, 14, 12);

const fillSql = `WITH runs AS (SELECT seq, (left(lts.least_id(${noon})::text, 24) || lpad(to_hex(seq), 12, '0'))::uuid AS id FROM generate_series(1, $1::int) seq),
  instances AS (INSERT INTO lts.instance (seq, id, created_at, due_at, group_id, priority, answer, task_id, type, job)
    SELECT seq, id, ${noon}, ${noon}, group_id, 100, 0, 't' || seq, 'default', '' FROM runs, lts.node_group)
  INSERT INTO lts.ended (seq, id, ended_at, state, attempts, retry_times, lost_times, message)
    SELECT seq, id, ${noon}, CASE WHEN seq % $2 = 0 THEN ${stateCodes.FAILED} ELSE ${stateCodes.SUCCEEDED} END, 1, 0, 0, '' FROM runs`;

it.each([
  { runs: 1_000_000, failed: 10_000, isDropped: true },
  { runs: 60_000, failed: 30_000, isDropped: false },
])(
  'with $failed of $runs runs kept, the time partition is dropped: $isDropped',
  async ({ runs, failed, isDropped }) => {
    const fixture = await server.fixture();
    onTestFinished(() => fixture.destroy());
    await (await OpenStore.of(fixture.connect())).one(limit({ keepFailedMs: 30 * dayMs }));
    await fixture.sql('SELECT lts.make_stretches($1, $1, 86400000)', [noon]);
    await fixture.sql(fillSql, [runs, runs / failed]);
    await fixture.sql('ANALYZE');
    const leftOn = async (day: number): Promise<unknown> => {
      const { store } = await OpenStore.of(fixture.connect());
      for (let gone = 1; gone > 0;) gone = await store.purge(noon + (day - 7) * dayMs, 10_000, 0, 7 * dayMs);
      return fixture.sql(
        `SELECT count(*)::int AS runs, to_regclass('lts.instance_20231114') IS NULL AS "isDropped" FROM lts.instance`,
      );
    };
    expect(await leftOn(9)).toEqual([{ runs: failed, isDropped }]);
    expect(await leftOn(31)).toEqual([{ runs: 0, isDropped: true }]);
  },
  600_000,
);
