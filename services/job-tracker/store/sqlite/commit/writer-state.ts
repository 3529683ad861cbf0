import type { Database } from 'better-sqlite3';
import type { NewlyReady } from '../../queue-rows.ts';
import { idFromBytes } from '../../../../../shared/ids.ts';
import type { BulkSql } from './bulk-sql.ts';
import type { Facts, FactsCache } from './facts-cache.ts';
import { keyPhases } from '../../common/key-limit-columns.ts';
import { heldByKeyUntil, type KeyLimits } from '../../key-store.ts';
import type { QueuedPlacement } from '../../transitions.ts';
import type { KeySql, NotedKey } from './key-sql.ts';
import type { LateEnds } from '../search/late-ends.ts';
import type { Names } from './names.ts';
import { policyOf } from '../../common/policy-text.ts';
import type { RunFlags, RunStateSql } from './run-state-sql.ts';
import type { ScheduleSql } from './schedule-sql.ts';
import type { Counts, WriterSql } from './writer-sql.ts';
import { rankInKey } from '../../common/key-turn.ts';

/** A connection with its statements and caches, on which transitions work. */
export interface WriterState {
  db: Database;
  sql: WriterSql;
  bulk: BulkSql;
  names: Names;
  facts: FactsCache;
  schedules: ScheduleSql;
  keys: KeySql;
  states: RunStateSql;
  /** 0 if no run has a state, so that starts and ends need not look for one. Read again in every transaction. */
  hasStates: number;
  /** Keys that need a turn, in this transaction. */
  notedKeys: Map<string, NotedKey>;
  /** Limits for all keys by group, as far as this transaction has read them. */
  limitsOfAllKeys: Map<number, KeyLimits>;
  /** Groups that may have live schedules; others have none. */
  scheduled: Set<number>;
  /** The last arrival number. Read again in every transaction, like lastOwed. */
  lastSeq: number;
  /** The last number of an owed result. */
  lastOwed: number;
  /** The last purged arrival. */
  purgedSeq: number;
  /** All blocks before this one are indexed. See blocks.ts. */
  nextBlock: number;
  /** The block that is being indexed. */
  indexing: number | undefined;
  late: LateEnds;
  /** Ids that were made before this time and are not stored are refused. */
  knownSince: number;
}

/** Returns the facts of an instance, or undefined if the partition has no such instance. */
export function factsOf(w: WriterState, seq: number, partition: number): Facts | undefined {
  let facts = w.facts.get(seq);
  if (facts === undefined) {
    const row = w.sql.facts.get(seq);
    if (row === undefined) return undefined;
    const { groupId, taskId, priority, dueAt, clientId } = row;
    facts = {
      partition: row.partition,
      groupId,
      taskId,
      priority,
      dueAt,
      clientId,
      limitKey: policyOf(row.policy).limitKey,
    };
    w.facts.set(seq, facts);
  }
  return facts.partition === partition ? facts : undefined;
}

/** Reads the facts from the stored rows, whatever the cache holds. */
export function freshFactsOf(w: WriterState, seq: number, partition: number): Facts | undefined {
  w.facts.delete(seq);
  return factsOf(w, seq, partition);
}

export function flagsOf(w: WriterState, seq: number): RunFlags | undefined {
  return w.hasStates ? w.states.marks.get(seq) : undefined;
}

/** Puts the current instance of a task into its queue: waiting until it is due, then ready or held by its key. */
export function enqueue(w: WriterState, seq: number, facts: Facts, now: number, counts: Counts): QueuedPlacement {
  const placement = queueOf(facts, now);
  putInQueue(w, seq, facts, placement, counts);
  return placement;
}

/** Puts the current instance of a task into this queue, and into the index of keys. */
export function putInQueue(w: WriterState, seq: number, facts: Facts, queue: QueuedPlacement, counts: Counts): void {
  const { groupId, priority, partition } = facts;
  const { attempts, retryTimes, lostTimes } = counts;
  const dueAt = dueIn(queue, facts);
  if (queue === 'ready') w.sql.addReady.run(groupId, priority, dueAt, seq, attempts, retryTimes, lostTimes);
  else w.sql.addWaiting.run(partition, dueAt, seq, groupId, attempts, retryTimes, lostTimes);
  indexInKey(w, seq, facts, queue, attempts);
}

/** Puts a queued run into the index of keys, if it has a key. */
export function indexInKey(w: WriterState, seq: number, facts: Facts, queue: QueuedPlacement, attempts: number): void {
  const { groupId, priority, limitKey } = facts;
  if (limitKey === undefined) return;
  const dueAt = dueIn(queue, facts);
  const phase = queue === 'ready' ? queue : queue === 'heldByKey' ? 'held' : attempts > 0 ? 'retrying' : 'notDue';
  const code = attempts > 0 && flagsOf(w, seq)?.isHandedOver ? keyPhases.running : keyPhases[phase];
  w.keys.place.run(limitKey, code, rankInKey(priority, attempts), dueAt, groupId, facts.taskId);
  w.facts.set(seq, { ...facts, dueAt });
  if (phase !== 'notDue') noteKey(w, facts);
}

/** Returns the due time that a run has in this queue. */
export function dueIn(queue: QueuedPlacement, { dueAt }: Facts): number {
  return queue === 'heldByKey' ? heldByKeyUntil : dueAt;
}

/** Returns the queue of a current instance. */
export function queueOf({ dueAt, limitKey }: Facts, now: number): QueuedPlacement {
  return dueAt > now ? 'waiting' : limitKey === undefined ? 'ready' : 'heldByKey';
}

/** Notes the key of a run for a turn, if it has one. */
export function noteKey(w: WriterState, run: Pick<Facts, 'partition' | 'groupId' | 'limitKey'>): void {
  const { partition, groupId, limitKey: key } = run;
  if (key !== undefined) w.notedKeys.set(`${groupId}:${key}`, { partition, groupId, key });
}

/** Enqueues a run like `enqueue`, and returns what its owner must know of it. */
export function enqueueFreed(w: WriterState, seq: number, facts: Facts, now: number, counts: Counts): Freed {
  const placement = enqueue(w, seq, facts, now, counts);
  if (placement === 'ready') return { ready: newlyReady(w, seq, facts, counts) };
  return { waitingUntil: dueIn(placement, facts) };
}

/** The counts of an instance without attempts. */
export const noCounts: Counts = Object.freeze({ attempts: 0, retryTimes: 0, lostTimes: 0 });

/** A ready instance as it enters the ready set of its owner. */
export function newlyReady(w: WriterState, seq: number, facts: Facts, counts: Counts): NewlyReady {
  const data = w.sql.runData.get(seq);
  if (data === undefined) throw new Error(`instance ${seq} is queued but not stored`);
  return {
    nodeGroup: w.names.groupName(facts.groupId),
    id: idFromBytes(data.id),
    seq,
    type: data.type,
    priority: facts.priority,
    dueAt: facts.dueAt,
    scheduledAt: data.scheduledAt,
    attempts: counts.attempts,
    retryTimes: counts.retryTimes,
    lostTimes: counts.lostTimes,
    policy: policyOf(data.policy),
    job: data.job ?? undefined,
  };
}

/** An instance that has entered a queue, such as when the one before it has ended. */
export interface Freed {
  ready?: NewlyReady | undefined;
  waitingUntil?: number | undefined;
}

/** Makes the first blocked instance of a task current, if there is one, because the current one has ended. */
export function advanceTask(w: WriterState, groupId: number, taskId: string, partition: number, now: number): Freed {
  if (w.sql.endTask.run(groupId, taskId).changes > 0) return {};
  const last = w.sql.task.get(groupId, taskId)?.nextSeq;
  if (last === undefined || last === null) return {};
  const next = w.sql.line.get(groupId, taskId) ?? last;
  if (next !== last) w.sql.leaveLine.run(groupId, taskId, next);
  const facts = freshFactsOf(w, next, partition);
  if (facts === undefined) throw new Error(`instance ${next} is next of its task but not stored`);
  w.sql.setCurrent.run(next, facts.dueAt, next === last ? null : last, groupId, taskId);
  return enqueueFreed(w, next, facts, now, noCounts);
}
