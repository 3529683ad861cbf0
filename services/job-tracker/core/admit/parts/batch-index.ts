/*
 * The batches of a run, in the owner's memory. The store has no index of them, so the parts of the run and of the runs
 * that it repeats are read once for each attempt. Later parts are entered as they are committed.
 */
import { decodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import { batchOf } from '../../../../../shared/workflow/batches.ts';
import type { Execution } from '../../queue/owned-groups.ts';
import { partOutlines } from '../../queue/part-pages.ts';
import type { ObstacleStore } from '../../history/done-work.ts';
import { withRepeated } from '../../../store/find-runs.ts';
import type { PartOutline } from '../../../store/status-store.ts';
import type { Admit } from '../../../store/transitions.ts';
import { requireKeptChain } from '../../history/deleted-runs.ts';
import { namesOf } from '../../../store/task-key.ts';

/** A name within a run. */
export interface Member {
  /** Its id in this run. Empty until this run has stored it. */
  id: string;
  type: string;
  /** Position in the order in which the names were first stored. */
  rank: number;
  batch?: Batch;
  /** Whether it has `Parent.max_parallel`, so that the dispatcher lets it wait for a place. */
  waitsForPlace?: boolean;
  /** For a part without a batch: the parts that it has added. */
  added?: Member[];
}

export class Batch {
  readonly members: Member[] = [];
  /** Stored members whose end has not been read. */
  readonly open = new Set<Member>();
  /** The open members that may count for `max_parallel`. */
  readonly counted = new Set<Member>();
  /** The other open members. They were last seen waiting for their time, their key or a paused type. */
  readonly idle = new Set<Member>();
  /** Members that only an earlier run has: their id there, and the number of parts through which they were added. */
  readonly owed = new Map<Member, { id: string; depth: number }>();
  /** Members that `addParts` has stored. The store does not know their batch. */
  readonly joined = new Set<Member>();
  failed = 0;
  /** While the worker holds parts back: the number that it gives in all, or 0 if that is unknown. */
  plannedSize: number | undefined;
  /** The newest check of its end. Checks run one after the other. */
  checking: Promise<unknown> = Promise.resolve();
}

export class BatchIndex {
  /** The members that this run has stored, by id. */
  readonly members = new Map<string, Member>();
  /** Ids of the runs that it repeats, newest first. */
  earlierIds: string[] = [];
  /** Rank of the first name that is new in this attempt. */
  firstNewRank = 0;
  readonly #byName = new Map<string, Member>();
  readonly #batches = new Map<string, Batch>();

  batch(name: string): Batch {
    return this.#batches.getOrInsertComputed(name, () => new Batch());
  }

  /** Enters a part that this run has stored. */
  enter(part: Pick<PartOutline, 'id' | 'taskId' | 'type' | 'origin' | 'addedBy' | 'maxParallel'>): void {
    const [member, name] = [this.#member(part), batchOf(part)];
    member.id = part.id;
    member.waitsForPlace = part.maxParallel !== undefined;
    this.members.set(part.id, member);
    const adder = this.members.get(part.addedBy ?? '');
    const batch = member.batch ?? (name === undefined ? adder?.batch : this.batch(name));
    if (batch) this.join(member, batch);
    else if (adder) (adder.added ??= []).push(member);
  }

  /** Makes a stored part a member of a batch, with the parts that it has added. */
  join(member: Member, batch: Batch): void {
    if (member.batch && !batch.owed.delete(member)) return;
    if (!member.batch) (member.batch = batch).members.push(member);
    batch.open.add(member);
    batch.counted.add(member);
    for (const each of member.added ?? []) this.join(each, batch);
  }

  enterEarlier(parts: readonly PartOutline[]): void {
    const depths = new Map<string, number>();
    for (const part of parts) {
      const [member, name] = [this.#member(part), batchOf(part)];
      const depth = (depths.get(part.addedBy ?? '') ?? -1) + 1;
      depths.set(part.id, depth);
      if (name !== undefined && !member.batch) (member.batch = this.batch(name)).members.push(member);
      member.batch?.owed.set(member, { id: part.id, depth });
    }
  }

  /** Returns the number of parts that the run will have, and whether its worker holds back an unknown number of others. */
  plan(): { total: number; hasMore: boolean } {
    const plan = { total: this.members.size, hasMore: false };
    for (const { members, owed, plannedSize } of this.#batches.values()) {
      const stored = members.length - owed.size;
      plan.total += Math.max((plannedSize ?? 0) - stored, owed.size);
      plan.hasMore ||= plannedSize === 0;
    }
    return plan;
  }

  get nameCount(): number {
    return this.#byName.size;
  }

  #member({ taskId: name, type }: Pick<PartOutline, 'taskId' | 'type'>): Member {
    const member = this.#byName.get(name) ?? { id: '', type, rank: this.nameCount };
    this.#byName.set(name, Object.assign(member, { type }));
    return member;
  }
}

const indexes = new WeakMap<Execution, Promise<BatchIndex>>();

export function batchIndexOf(store: ObstacleStore, run: Execution): Promise<BatchIndex> {
  const known = indexes.get(run);
  if (known) return known;
  const index = readIndex(store, run.id);
  indexes.set(run, index);
  index.catch(() => indexes.delete(run));
  return index;
}

/** Returns the index of an attempt that has used batches, without reading the store. */
export function knownIndexOf(run: Execution | undefined): Promise<BatchIndex> | undefined {
  return run && indexes.get(run);
}

/** Enters a committed part if its run has an index, ahead of all later uses of that. */
export function enterCommitted(run: Execution | undefined, { id, taskId: key, type, policy, job }: Admit): void {
  knownIndexOf(run)?.then(
    (index) => {
      const addedBy = batchOf(policy) ? undefined : decodeJob(job).parent?.added_by;
      index.enter({
        id,
        taskId: namesOf(key, 0).taskId,
        type,
        origin: policy.origin,
        addedBy,
        maxParallel: policy.maxParallel,
      });
    },
    () => undefined,
  );
}

async function readIndex(store: ObstacleStore, runId: string): Promise<BatchIndex> {
  const [index, own] = [new BatchIndex(), await store.status.findInstance({ id: runId })];
  index.earlierIds = own ? (await withRepeated(store, own)).slice(1).map(({ id }) => id) : [];
  for (const id of index.earlierIds.toReversed()) index.enterEarlier(await partsInOrder(store, id));
  for (const part of await partsInOrder(store, runId)) index.enter(part);
  index.firstNewRank = index.nameCount;
  // The retention deletes parts only after their run, so the lists of runs that are still kept were complete.
  if (own) await requireKeptChain(store, own);
  return index;
}

async function partsInOrder(store: ObstacleStore, runId: string): Promise<PartOutline[]> {
  const parts: PartOutline[] = [];
  for await (const page of partOutlines(store, runId)) parts.push(...page);
  return parts.sort((a, b) => a.seq - b.seq);
}
