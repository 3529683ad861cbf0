import type { Database } from 'better-sqlite3';
import { isPausedSql, pauseAllSql } from '../group-limits.ts';
import { heldUntil } from '../schedule-store.ts';
import {
  acknowledged,
  afterRewind,
  epochSteps,
  type Loss,
  rewindEntry,
  type RewindEvent,
  rewindRecordOf,
} from '../rewinds.ts';
import type { AdoptedStore, AdoptOptions } from '../store-tools.ts';
import { catalogReads, catalogWrites } from './catalog.ts';
import { adoptionBody, adoptionEntry } from '../catalog/adoption.ts';

/** Commits store no time of their own, so this finds the newest time that any has written. */
const factsSql = `SELECT (SELECT max(epoch) FROM ownership) AS epoch,
  (SELECT coalesce(max(at), 0) FROM (
    SELECT max(taken_at) AS at FROM ownership
    UNION ALL SELECT created_at FROM instance WHERE seq = (SELECT max(seq) FROM instance)
    UNION ALL SELECT max(assigned_at) FROM executing
    UNION ALL SELECT max(ended_at) FROM attempt
    UNION ALL SELECT max(ended_at) FROM ended
    UNION ALL SELECT max(updated_at) FROM schedule
    UNION ALL SELECT max(changed_at) FROM catalog WHERE kind NOT IN ('${rewindEntry.kind}', '${adoptionEntry.kind}'))) AS lastCommitAt,
  (SELECT count(*) FROM executing) AS executing,
  (SELECT count(*) FROM ready) + (SELECT count(*) FROM waiting WHERE due_at <= @now OR due_at >= ${heldUntil}) AS dueRuns,
  (SELECT count(*) FROM schedule WHERE next_at <= @now) AS dueSchedules`;

export function raiseEpochs(db: Database, epoch: number): void {
  db.prepare('UPDATE ownership SET epoch = max(epoch, ?)').run(epoch);
}

type Facts = Omit<AdoptedStore, 'pausedGroups' | 'pausedBefore'>;

/** Records that the file is a restored one. Runs inside a transaction. */
export function recordRestore(db: Database, { seenEpoch, paused, now }: AdoptOptions): AdoptedStore {
  const facts = record(db, now, 'certain', (epoch) => Math.max(epoch, seenEpoch) + epochSteps.restore);
  const revision = (catalogReads.findEntry(db, adoptionEntry.kind, adoptionEntry.name)?.revision ?? 0) + 1;
  catalogWrites.putEntry(db, { ...adoptionEntry, revision, changedAt: now, body: adoptionBody(now) }, null);
  const pausedBefore = db.prepare<[], string>(`SELECT name FROM node_group WHERE ${isPausedSql}`).pluck().all();
  const pausedGroups = paused ? db.prepare<[], string>(`UPDATE node_group ${pauseAllSql}`).pluck().all() : [];
  return { ...facts, pausedBefore, pausedGroups };
}

/**
 * Records that the file is a backup which nobody has adopted. One without an owner is no problem: users shrink the file
 * of a stopped tracker that way. Runs inside a transaction.
 */
export function recordUnadopted(db: Database, now: number): void {
  const wasInUse = db.prepare("SELECT 1 FROM ownership WHERE node_id <> ''").get() !== undefined;
  record(db, now, wasInUse ? 'likely' : 'possible', (epoch) => epoch + (wasInUse ? epochSteps.failover : 1));
}

function record(db: Database, now: number, loss: RewindEvent['loss'], raised: (epoch: number) => number): Facts {
  const facts = db.prepare(factsSql).get({ now }) as Facts;
  const epoch = raised(facts.epoch);
  const before = catalogReads.findEntry(db, rewindEntry.kind, rewindEntry.name);
  catalogWrites.putEntry(
    db,
    afterRewind(before, { noticedAt: now, lastCommitAt: facts.lastCommitAt, epoch, loss }),
    null,
  );
  raiseEpochs(db, epoch);
  return { ...facts, epoch };
}

/** Removes the open losses, and returns them. Runs inside a transaction. */
export function acknowledgeLosses(db: Database): Loss[] {
  const row = catalogReads.findEntry(db, rewindEntry.kind, rewindEntry.name);
  if (row !== undefined) catalogWrites.putEntry(db, acknowledged(row), null);
  return rewindRecordOf(row).losses;
}
