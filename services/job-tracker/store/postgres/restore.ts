import { isPausedSql, pauseAllSql } from '../group-limits.ts';
import { heldUntil } from '../schedule-store.ts';
import { afterRewind, authorityEntry, epochSteps, rewindEntry } from '../rewinds.ts';
import type { AdoptedStore, AdoptOptions } from '../store-tools.ts';
import { PostgresCatalog } from './catalog.ts';
import type { RunStatement } from './connections/ordered-calls.ts';
import { adoptText } from './connections/promotion-note.ts';
import { sqlCodes } from './sql-codes.ts';
import { acceptRewind } from './write-marks.ts';
import { adoptionBody } from '../catalog/adoption.ts';

const { WAITING, READY, EXECUTING } = sqlCodes;

/** A dump of a release before 0.23.0 has no marks, so the times of its rows count. */
const factsText = `SELECT (SELECT max(epoch) FROM lts.ownership) AS epoch,
  coalesce((SELECT max(at) FROM lts.write_mark), greatest(0,
    (SELECT max(taken_at) FROM lts.ownership),
    (SELECT created_at FROM lts.instance ORDER BY seq DESC LIMIT 1),
    (SELECT max(assigned_at) FROM lts.live),
    (SELECT max(ended_at) FROM lts.ended),
    (SELECT max(updated_at) FROM lts.schedule))) AS "lastCommitAt",
  (SELECT count(*) FROM lts.live WHERE state >= ${EXECUTING}) AS executing,
  (SELECT count(*) FROM lts.live WHERE state IN (${WAITING}, ${READY}) AND (due_at <= $1 OR due_at >= ${heldUntil})) AS "dueRuns",
  (SELECT count(*) FROM lts.schedule_next WHERE next_at <= $1) AS "dueSchedules"`;

/** Records that the database is a restored one. Runs inside a transaction. */
export async function recordRestore(query: RunStatement, options: AdoptOptions): Promise<AdoptedStore> {
  const { seenEpoch, paused, now } = options;
  const before = await new PostgresCatalog(query, query).findEntry(rewindEntry.kind, rewindEntry.name);
  const facts = (await query(factsText, [now])).rows[0] as Omit<AdoptedStore, 'pausedGroups' | 'pausedBefore'>;
  const epoch = Math.max(facts.epoch, seenEpoch) + epochSteps.restore;
  const record = afterRewind(before, { noticedAt: now, lastCommitAt: facts.lastCommitAt, epoch, loss: 'certain' });
  if (!(await acceptRewind(query, record, epoch))) return recordRestore(query, options);
  await query(adoptText, [now, adoptionBody(now)]);
  await query('DELETE FROM lts.catalog WHERE kind = $1', [authorityEntry.kind]);
  const { rows } = await query<{ name: string }>(`SELECT name FROM lts.node_group WHERE ${isPausedSql}`);
  const groups = paused ? (await query<{ name: string }>(`UPDATE lts.node_group ${pauseAllSql}`)).rows : [];
  return { ...facts, epoch, pausedBefore: rows.map(({ name }) => name), pausedGroups: groups.map(({ name }) => name) };
}
