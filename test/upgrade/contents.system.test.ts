// System parts: none.
/** Reads the fixtures of 0.25.0 with SQL alone, to show that they have the forms of data for which they were made. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { openDatabase } from '../kit/outbox-database.ts';
import { storesFor } from '../kit/sized.ts';
import { unpack } from './fixtures.ts';
import { restored } from './restore.ts';

type Row = Record<string, string | null>;
type Select = (sql: string) => Promise<Row[]>;
type Kind = 'sqlite' | 'postgres';

/** The SHA-256 of 北京科技 begins with the first digits, and that of 上海科技 with the second. */
const hashed = { beijing: '____-b94eb5e2962003fbf3fd9e20', shanghai: '____-b722fb2becdc8d5c8a0ecf41' };

/** Opens a file of a fixture, or its PostgreSQL. The SQL names tables of the scheduler with `lts.`. */
async function open(
  kind: Kind,
  scenario: '' | 'durable-' | 'marks-' | 'outboxes-',
  file = 'queue.db',
): Promise<Select> {
  const { folder } = unpack('3089d245', `${scenario}${kind}`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const url = file.endsWith('entries.db') ? undefined : (await restored(kind, folder)).at(-1);
  const database = openDatabase(url ?? join(folder, file));
  onTestFinished(() => database.close());
  return async (sql) => (await database.query(url === undefined ? sql.replaceAll('lts.', '') : sql, [])) as Row[];
}

const isLive = 'NOT EXISTS (SELECT 1 FROM lts.ended e WHERE e.seq = i.seq)';

/** Returns the first column of the rows by their second. */
function byKey(rows: readonly Row[]): Row {
  return Object.fromEntries(rows.map((row) => Object.values(row).toReversed()));
}

/** Returns the checkpoints of live and of ended runs, by their tasks. */
async function checkpoints(select: Select, kind: Kind): Promise<Row> {
  const of = (table: string): string =>
    `SELECT c.checkpoint, i.task_id FROM lts.${table} c JOIN lts.instance i ON i.seq = c.seq WHERE c.checkpoint IS NOT NULL`;
  const rows = await select(`${of(kind === 'sqlite' ? 'run_state' : 'live')} UNION ALL ${of('ended')}`);
  return byKey(rows.map((row) => ({ ...row, checkpoint: String(row['checkpoint']) })));
}

async function expectPlacementMarks(select: Select): Promise<void> {
  const rows = await select(`SELECT task_id, policy FROM lts.instance i WHERE ${isLive} AND policy LIKE '%"]'`);
  // The key of a schedule's run has the task id between two #.
  const rules = Object.fromEntries(
    rows.map(({ task_id, policy }) => [
      task_id?.replace(/^#(.*)#\d+$/, '$1'),
      JSON.parse((JSON.parse(policy ?? '') as string[]).at(-1) ?? ''),
    ]),
  );
  const [keptEndings, chunks] = ['lts.can:kept-endings', 'lts.can:journal-chunks'];
  expect(rules).toMatchObject({
    'waits-executing': { onlyWaits: true, tags: [keptEndings] },
    'waits-ready': { onlyWaits: true, tags: ['billing', keptEndings] },
    'waits-with-chunks': { onlyWaits: true, tags: [chunks, 'billing', keptEndings] },
    'waits-last': { onlyWaits: true, isLastWait: true },
    chunks: { tags: [chunks] },
    unread: { notNodes: [], unreadBy: [expect.stringMatching(/^[\da-f-]{36}$/)] },
  });
  expect(await select('SELECT number FROM lts.chunk')).toHaveLength(2);
}

async function expectKeyHolds(select: Select): Promise<void> {
  const holds = await select(
    `SELECT CASE WHEN ${isLive} THEN 'live' ELSE 'ended' END AS run, h.name FROM lts.key_hold h JOIN lts.instance i ON i.id = h.id`,
  );
  expect(byKey(holds)).toEqual({ cancelled: 'ended', retrying: 'live' });
}

/** Parts without names are stored under their positions. */
async function expectUnnamedParts(select: Select): Promise<void> {
  const runs = await select(
    `SELECT id, task_id, CASE WHEN ${isLive} THEN 'live' ELSE 'ended' END AS run FROM lts.instance i WHERE type = 'unnamed' ORDER BY seq`,
  );
  const parts = await select(
    `SELECT task_id, policy FROM lts.instance WHERE policy LIKE '%"parent"%' ORDER BY task_id`,
  );
  const partsOf = (id: unknown): string[] =>
    parts.flatMap(({ task_id, policy }) => {
      const { parent, occurrence } = (JSON.parse(policy ?? '') as { parent: string; occurrence?: number }[])[5] ?? {};
      const hex = Buffer.isBuffer(id) ? id.toString('hex') : String(id).replaceAll('-', '');
      return parent?.replaceAll('-', '') === hex
        ? `${task_id?.split('#m')[1]}${occurrence ? ` occurrence ${occurrence}` : ''}`
        : [];
    });
  expect(runs.map(({ id, task_id, run }) => [task_id, run, ...partsOf(id)])).toEqual([
    ['unnamed-live', 'live', '1', '2', '3'],
    ['unnamed-failed', 'ended', '1', '2', '3'],
    ['unnamed-retried', 'ended', '1', '2', '3'],
    ['unnamed-retried', 'ended', '1 occurrence 1', '2 occurrence 2', '3 occurrence 1'],
  ]);
}

async function expectHashedTaskIds(select: Select): Promise<void> {
  expect(await select('SELECT task_id FROM lts.schedule')).toContainEqual({ task_id: hashed.shanghai });
  const live = await select(`SELECT task_id FROM lts.instance i WHERE ${isLive}`);
  expect(live).toContainEqual({ task_id: hashed.beijing });
  expect(live).toContainEqual({ task_id: expect.stringContaining(`#${hashed.shanghai}#`) });
}

describe.each(storesFor('sqlite'))('the fixtures of 0.25.0 on %s', (kind) => {
  it('have each mark of a placement, holds on keys, parts without names, hashed ids and stored waits', async () => {
    const select = await open(kind, 'marks-');
    await expectPlacementMarks(select);
    await expectKeyHolds(select);
    await expectUnnamedParts(select);
    await expectHashedTaskIds(select);
    const storedWait = expect.stringMatching(/^{"lts\.durable":1,.*"name":"waitForParts #1"/);
    expect(await checkpoints(select, kind)).toMatchObject({ 'wait-live': storedWait, 'wait-failed': storedWait });
  });

  it('have replay marks, and the stored wait of a run that was cut off', async () => {
    expect(await checkpoints(await open(kind, 'durable-'), kind)).toMatchObject({
      replays: '\nlts.replay 2',
      skips: '\nlts.replay 2',
      phases: expect.stringContaining('"name":"waitForParts #1"'),
    });
  });

  it('have refused and waiting rows in both outboxes, whose ids do not tell their order', async () => {
    const select = await open(kind, 'outboxes-', 'application.db');
    const outbox = await select('SELECT task_id, instance_id, error FROM lts_outbox ORDER BY seq');
    const submit = (await select('SELECT job, error FROM lts_submit ORDER BY seq')).map(({ job, error }): Row => ({
      ...(JSON.parse(job ?? '') as Row),
      error: error ?? null,
    }));
    for (const [table, rows] of Object.entries({ lts_outbox: outbox, lts_submit: submit.slice(0, 4) })) {
      expect(rows).toMatchObject([
        { task_id: `${table}-refused`, error: expect.stringMatching(/^INSTANCE_ID_CONFLICT: /) },
        ...[1, 2, 3].map((n) => ({ task_id: `${table}-${n}`, error: null })),
      ]);
      const ids = rows.slice(1).map(({ instance_id }) => String(instance_id));
      expect(ids).toEqual(ids.toSorted().toReversed());
    }
    expect(submit.slice(4)).toMatchObject([{ task_id: 'lts_submit-4', error: null }]);
    expect(submit[4]).not.toHaveProperty('instance_id');
  });

  it('have submits in the FailStore of a gateway, and a result in that of a worker', async () => {
    const entries = 'SELECT kind, key FROM entries ORDER BY seq';
    const ofGateway = await open(kind, '', 'failstore/job-client/gateway-1/entries.db');
    expect(await ofGateway(entries)).toEqual([
      { kind: 'SUBMIT', key: 'work\ngateway-kept' },
      { kind: 'SUBMIT', key: 'work\ngateway-kept-schedule' },
    ]);
    const ofWorker = await open(kind, '', 'task-tracker/work/worker-1/entries.db');
    expect(await ofWorker(entries)).toContainEqual(expect.objectContaining({ kind: 'result' }));
  });
});
