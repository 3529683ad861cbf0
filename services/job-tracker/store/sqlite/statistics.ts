import type { Database } from 'better-sqlite3';
import type { GroupChoice } from '../group-choice.ts';
import {
  type CountedRuns,
  type CountsFilter,
  hourMs,
  type SeenRelease,
  statisticsStep,
  type Bucket,
  typeKey,
  typeOfKey,
} from '../statistics-store.ts';
import { hasChosen, patternsOf } from './reads/chosen-groups.ts';
import type { BackgroundWork } from './background-writes.ts';
import type { Writer } from './threads/writer.ts';

export function* writeCounts(writer: Writer, process: number, rows: readonly CountedRuns[]): BackgroundWork<void> {
  for (let from = 0; from < rows.length; from += statisticsStep) {
    writer.transact(({ db }) => {
      const use = db
        .prepare<[string, string, number], number>(
          `INSERT INTO counted (node_group, type, used_at) VALUES (?, ?, ?)
           ON CONFLICT (node_group, type) DO UPDATE SET used_at = max(used_at, excluded.used_at) RETURNING counted_id`,
        )
        .pluck();
      const add = db.prepare(
        'INSERT OR REPLACE INTO run_count (counted_id, stretch, at, process, counts) VALUES (?, ?, ?, ?, ?)',
      );
      for (const { nodeGroup, type, bucket, at, counts } of rows.slice(from, from + statisticsStep))
        add.run(use.get(nodeGroup, typeKey(type), at), bucket, at, process, counts);
    });
    yield;
  }
}

export function* forgetCounts(writer: Writer, bucket: Bucket, before: number): BackgroundWork<number> {
  const forgotten = writer.transact(({ db }) => {
    const old = `SELECT n.counted_id, n.stretch, n.at, n.process FROM counted c CROSS JOIN run_count n
      ON n.counted_id = c.counted_id AND n.stretch = ? AND n.at < ? LIMIT ${statisticsStep}`;
    const text = `DELETE FROM run_count WHERE (counted_id, stretch, at, process) IN (${old})`;
    const { changes } = db.prepare(text).run(bucket, before);
    // Its last numbers were those of an hour, so none are left.
    if (changes === 0 && bucket === hourMs) db.prepare('DELETE FROM counted WHERE used_at < ?').run(before - hourMs);
    return changes;
  });
  yield;
  return forgotten;
}

export function* saveRelease(writer: Writer, { nodeGroup, name, firstAt }: SeenRelease): BackgroundWork<void> {
  const text = 'INSERT OR IGNORE INTO release (node_group, name, first_at) VALUES (?, ?, ?)';
  writer.transact(({ db }) => db.prepare(text).run(nodeGroup, name, firstAt));
  yield;
}

export function readCounts(db: Database, { of, nodeGroup, type, bucket, from, until }: CountsFilter): CountedRuns[] {
  const which = {
    everything: "c.node_group = '' AND c.type = ''",
    groups: `c.node_group <> '' AND c.type = '' AND ${hasChosen('c.node_group')}`,
    types: `c.node_group <> '' AND c.type <> '' AND (@type = '' OR c.type = @type) AND ${hasChosen('c.node_group')}`,
  }[of];
  const text = `SELECT c.node_group AS nodeGroup, c.type, n.stretch AS bucket, n.at, n.counts FROM counted c CROSS JOIN run_count n
    ON n.counted_id = c.counted_id AND n.stretch = @bucket AND n.at >= @from AND n.at < @until WHERE ${which} ORDER BY n.at`;
  const values = { nodeGroup, groups: patternsOf(nodeGroup), type: typeKey(type), bucket, from, until };
  return db
    .prepare<[object], Omit<CountedRuns, 'type'> & { type: string }>(text)
    .all(values)
    .map((row) => ({ ...row, type: typeOfKey(row.type) }));
}

export function listReleases(db: Database, nodeGroup: GroupChoice, until: number, limit: number): SeenRelease[] {
  const text = `SELECT node_group AS nodeGroup, name, first_at AS firstAt FROM release
    WHERE first_at < @until AND ${hasChosen('node_group')} ORDER BY first_at DESC, node_group, name LIMIT @limit`;
  return db.prepare<[object], SeenRelease>(text).all({ nodeGroup, groups: patternsOf(nodeGroup), until, limit });
}
