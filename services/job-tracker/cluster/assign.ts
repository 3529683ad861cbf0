import type { Member } from '../../../shared/registry/registry.ts';

/** The owner of each partition, as the leader writes it into the registry. */
export interface Assignment {
  /** Node id of the leader that wrote it, and its position in the election. */
  leader: { nodeId: string; sequence: number };
  trackers: AssignedTracker[];
  /** Node id of each partition's owner, or "". */
  owners: string[];
}

/** A live tracker in an assignment. */
export interface AssignedTracker {
  nodeId: string;
  incarnation: string;
  address: string;
  /** Set if no other tracker reaches its address. */
  isUnreached?: true | undefined;
}

/** Input of the leader's assignment. */
export interface AssignmentInput {
  leader: { nodeId: string; sequence: number };
  members: readonly Member[];
  previous: Assignment | undefined;
  partitions: number;
  /** Whether several trackers share the partitions; otherwise one has them all (a store with one writer). */
  spread: boolean;
  /** Rank of a tracker, normally 0. Trackers with a higher rank get partitions only if none has a lower one. */
  reluctance: (tracker: AssignedTracker) => number;
}

/**
 * Assigns partitions to trackers: evenly, sticky, with the fewest moves.
 *
 * The numbers of partitions differ by one at most. The leader knows the load of its own partitions only, so weighing by
 * load would favour it, and true weights would cost writes to the registry. A partition stays with its owner while the
 * same process lives: a new leader alone moves nothing. A restarted process is a new tracker, even under its old node
 * id.
 */
export function assign({ leader, members, previous, partitions, spread, reluctance }: AssignmentInput): Assignment {
  const trackers = newestPerNode(members);
  const least = Math.min(...trackers.map(reluctance));
  const candidates = trackers.filter((tracker) => reluctance(tracker) === least);
  const before = previousOwners(previous, candidates, partitions);
  const owners = spread ? share(before, candidates) : before.fill(soleOwner(before, candidates, leader.nodeId));
  return { leader, trackers, owners };
}

/** Returns the newest process of each node id. The earlier ones are dead, or will soon be found dead. */
export function newestPerNode(members: readonly Member[]): AssignedTracker[] {
  const newest = new Map<string, AssignedTracker>();
  for (const { nodeId, incarnation, address } of members) {
    const known = newest.get(nodeId);
    if (known === undefined || known.incarnation < incarnation) newest.set(nodeId, { nodeId, incarnation, address });
  }
  return [...newest.values()].sort((a, b) => (a.nodeId < b.nodeId ? -1 : 1));
}

/** Returns the owner of each partition that may keep it, or "". */
function previousOwners(
  previous: Assignment | undefined,
  candidates: readonly AssignedTracker[],
  partitions: number,
): string[] {
  const lived = new Set(previous?.trackers.map(({ nodeId, incarnation }) => `${nodeId} ${incarnation}`));
  const keeping = new Set(
    candidates.filter(({ nodeId, incarnation }) => lived.has(`${nodeId} ${incarnation}`)).map(({ nodeId }) => nodeId),
  );
  return Array.from({ length: partitions }, (_, partition) => {
    const owner = previous?.owners[partition] ?? '';
    return keeping.has(owner) ? owner : '';
  });
}

function soleOwner(before: readonly string[], candidates: readonly AssignedTracker[], leader: string): string {
  const stays = before.find((owner) => owner !== '');
  return stays ?? candidates.find(({ nodeId }) => nodeId === leader)?.nodeId ?? candidates[0]?.nodeId ?? '';
}

/**
 * Takes partitions from trackers above their share and gives the free ones to those below. Larger shares go to those
 * that have most.
 */
function share(before: readonly string[], candidates: readonly AssignedTracker[]): string[] {
  const held = new Map(candidates.map(({ nodeId }) => [nodeId, 0]));
  for (const owner of before) if (owner !== '') held.set(owner, (held.get(owner) ?? 0) + 1);
  const least = Math.floor(before.length / held.size);
  const oneMore = before.length % held.size;
  const room = new Map(
    [...held].sort(([, a], [, b]) => b - a).map(([nodeId], place) => [nodeId, least + (place < oneMore ? 1 : 0)]),
  );
  const after = before.map((owner) => (owner !== '' && take(room, owner) ? owner : ''));
  return after.map((owner) => owner || [...room.keys()].find((nodeId) => take(room, nodeId)) || '');
}

function take(room: Map<string, number>, nodeId: string): boolean {
  const left = room.get(nodeId) ?? 0;
  room.set(nodeId, Math.max(left - 1, 0));
  return left > 0;
}

/** Whether two assignments are equal apart from their leader. */
export function sameAssignment(a: Assignment | undefined, b: Assignment): boolean {
  return (
    a !== undefined &&
    JSON.stringify([a.trackers, a.owners, a.leader]) === JSON.stringify([b.trackers, b.owners, b.leader])
  );
}
