/** The facts that a store of 0.25.0 has only in the text of `policy` decide what the migrated store does. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { demandOf } from '../../services/job-tracker/store/demand.ts';
import { createPostgresStore } from '../../services/job-tracker/store/postgres/postgres-store.ts';
import { endOfOrder, startOfOrder } from '../../services/job-tracker/store/ready-key.ts';
import { createSqliteStore } from '../../services/job-tracker/store/sqlite/sqlite-store.ts';
import type { InstanceRow } from '../../services/job-tracker/store/status-store.ts';
import { runKey } from '../../services/job-tracker/store/task-key.ts';
import { partitionOf } from '../../shared/partition.ts';
import { admit, fire, fireRun, OpenStore, promote } from '../conformance/store/fixture.ts';
import { unpack } from './fixtures.ts';
import { restored } from './restore.ts';

type Kind = 'sqlite' | 'postgres';

const scheduleTask = '____-b722fb2becdc8d5c8a0ecf41';
/** The rule of the schedule. Its node has the characters with which a rule begins inside a policy. */
const scheduleRule = JSON.stringify({ nodes: ['a,"{b'], onlyNodes: true });

/** Adds the forms that the fixture lacks: a keyed schedule, a deadline, an erased run, ended chunks and rows without a type. */
function furtherForms(kind: Kind): string {
  const set = (table: string, task: string, ...more: unknown[]): string =>
    `UPDATE ${table} SET policy = '${JSON.stringify([0, 0, 3, 0, null, ...more])}' WHERE task_id = '${task}';`;
  const run = kind === 'sqlite' ? 'seq' : 'id';
  return [
    set(kind === 'sqlite' ? 'instance' : 'schedule', scheduleTask, { limitKey: 'reports' }, scheduleRule),
    set('instance', 'behind-retrying', { limitKey: 'retrying' }, { startWithinMs: 50 }),
    set('instance', 'unnamed-failed', { erased: true }),
    set('instance', 'wait-failed', '{"tags":["lts.can:journal-chunks"]}'),
    `INSERT INTO chunk (${run}, number, records, results) SELECT ${run}, 1, '[]', '[]' FROM instance WHERE task_id = 'wait-failed';`,
    kind === 'sqlite'
      ? "UPDATE ready SET job_type = '';"
      : "UPDATE live SET job_type = ''; UPDATE meta SET lineage = NULL;",
  ].join('\n');
}

async function migrated(kind: Kind): Promise<OpenStore> {
  const { folder } = unpack('3089d245', `marks-${kind}`);
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const url = (await restored(kind, folder, furtherForms(kind))).at(-1);
  const store =
    url === undefined
      ? createSqliteStore({ file: join(folder, 'queue.db'), cluster: 'default', partitions: 1 })
      : createPostgresStore({ url, cluster: 'default', partitions: 64 });
  onTestFinished(() => store.close());
  return OpenStore.of(store);
}

async function runOf({ store }: OpenStore, taskId: string, nodeGroup = 'work'): Promise<InstanceRow> {
  const { rows } = await store.status.listInstances({ nodeGroup, taskId, states: [], before: undefined, limit: 1 });
  if (rows[0] === undefined) throw new Error(`the fixture has no run of ${taskId}`);
  return rows[0];
}

function inWork(open: OpenStore): { nodeGroup: string; partition: number } {
  return { nodeGroup: 'work', partition: partitionOf('work', open.held.length) };
}

async function expectMarks(open: OpenStore): Promise<void> {
  const ready = await open.store.readReady('work', undefined, 99);
  const marked = ready.filter(({ policy }) => policy.marks).map(({ policy }) => [policy.marks, policy.placement?.text]);
  expect(marked).toHaveLength(3);
  for (const further of [{}, { hasChunks: true }, { isLastWait: true }])
    expect(marked).toContainEqual([{ onlyWaits: true, ...further }, '{"tags":["billing"]}']);
  const [unread] = await open.store.readReady('bank', undefined, 1);
  expect([unread?.policy.marks, unread?.policy.placement]).toEqual([{ unreadBy: [expect.any(String)] }, undefined]);
  expect((await runOf(open, 'waits-executing')).marks).toEqual({ onlyWaits: true });
  for (const task of ['chunks', 'wait-failed']) expect((await runOf(open, task)).marks).toEqual({ hasChunks: true });
}

/** A worker gets a job from behind a backlog only if the store finds the job by its demand. */
async function expectFoundByDemands({ store }: OpenStore, group: string): Promise<void> {
  const rows = await store.readReady(group, undefined, 99);
  expect(new Set((await store.readDemands(group, undefined, 99)).demands)).toEqual(new Set(rows.map(demandOf)));
  for (const row of rows) {
    expect(await store.readReady(group, undefined, 99, { demands: [demandOf(row)], upTo: endOfOrder })).toContainEqual(
      row,
    );
    expect(await store.seekReady(group, startOfOrder, [row.type])).toBeDefined();
  }
}

async function expectScheduleKeyedAndPlaced(open: OpenStore): Promise<void> {
  const schedule = await open.store.status.findSchedule('work', scheduleTask);
  if (schedule === undefined) throw new Error('the fixture has no schedule');
  const at = Date.now();
  const run = fireRun(at, { taskKey: runKey(scheduleTask, true, at), counts: false });
  const fired = await open.one(fire(schedule, { ...inWork(open), from: undefined, at, runs: [run] }));
  expect(fired.runs).toMatchObject([{ placement: 'heldByKey' }]);
  const { ready } = await open.one(promote(at, { partition: inWork(open).partition }));
  expect(ready.find(({ id }) => id === run.id)?.policy.placement?.text).toBe(scheduleRule);
}

async function expectTooLateReplaced(open: OpenStore): Promise<void> {
  const { taskId, dueAt } = await runOf(open, 'behind-retrying');
  const after = (ms: number) => admit({ ...inWork(open), taskId, createdAt: dueAt + ms });
  expect(await open.commit([after(50), after(51)])).toMatchObject([{ result: 'duplicate' }, { result: 'replaced' }]);
}

it.each(['sqlite', 'postgres'] as const)('on %s, marks, demands, keys, deadlines and erasures hold', async (kind) => {
  const open = await migrated(kind);
  await expectMarks(open);
  await expectScheduleKeyedAndPlaced(open);
  for (const group of ['work', 'bank']) await expectFoundByDemands(open, group);
  await expectTooLateReplaced(open);

  // An erased run takes no text that comes late.
  const { id } = await runOf(open, 'unnamed-failed');
  await open.store.appendLogs('work', [{ id, attempt: 1, at: 1, level: 'INFO', text: 'secret', truncated: false }]);
  await open.one({ kind: 'late', ...inWork(open), id, attempt: 1, outcome: 'SUCCESS', message: 'secret' });
  expect(await open.store.status.listAttempts(id)).toMatchObject([{ lateOutcome: 'SUCCESS', lateMessage: '' }]);
  expect((await open.store.status.listLogs(id, 0, 0, 99)).rows.map(({ text }) => text)).not.toContain('secret');
});
