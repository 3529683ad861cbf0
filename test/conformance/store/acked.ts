import Database from 'better-sqlite3';
import type { QueueStore } from '../../../services/job-tracker/store/queue-store.ts';
import type { InstanceRow } from '../../../services/job-tracker/store/status-store.ts';
import { allPartitions, OpenStore } from './fixture.ts';
import type { StoreProcess } from './process.ts';
import type { SqliteFixture } from './sqlite/fixture.ts';

async function allInstances(store: QueueStore): Promise<InstanceRow[]> {
  const all: InstanceRow[] = [];
  for (let before: number | undefined = Number.MAX_SAFE_INTEGER; before !== undefined;) {
    const page: Awaited<ReturnType<QueueStore['status']['listInstances']>> = await store.status.listInstances({
      nodeGroup: '',
      taskId: '',
      states: [],
      before,
      limit: 1_000,
    });
    all.push(...page.rows);
    before = page.nextBefore;
  }
  return all;
}

/** Checks that the file is sound, and returns acked data that are missing. */
export async function missing(
  fixture: SqliteFixture,
  acked: StoreProcess['acked'],
): Promise<{ lost: string[]; unfinished: string[]; unowed: string[] }> {
  const open = await OpenStore.of(fixture.connect());
  const rows = await allInstances(open.store);
  const states = new Map(rows.map((row) => [row.id, row.state]));
  const lost = acked.flatMap(({ admitted }) => admitted).filter((id) => !states.has(id));
  const unfinished = acked.flatMap(({ finished }) => finished).filter((id) => states.get(id) !== 'SUCCEEDED');
  const owed = new Set(
    (await open.store.readFeedback('clients', allPartitions, 0, Number.MAX_SAFE_INTEGER, 1_000_000)).map(
      ({ id }) => id,
    ),
  );
  const unowed = rows.filter(({ id, state }) => (state === 'SUCCEEDED') !== owed.has(id)).map(({ id }) => id);
  await open.store.close();
  const raw = new Database(fixture.file);
  const sound = raw.pragma('integrity_check', { simple: true });
  raw.close();
  if (sound !== 'ok') throw new Error(`integrity_check: ${String(sound)}`);
  return { lost, unfinished, unowed };
}
