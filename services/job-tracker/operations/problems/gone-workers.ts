/**
 * Remembers workers that went without a Goodbye. The connected workers are stored too, so that a new owner notices those
 * that died together with the former one.
 */
import type { Node } from '../../../../shared/grpc/generated/lts/v1/Node.ts';
import { goneKeptMs } from '../../../../shared/problems/problem-kinds.ts';
import type { Worker } from '../../core/dispatch/worker.ts';
import type { Finding } from './problem.ts';

export interface KnownWorker {
  group: string;
  nodeId: string;
  incarnation: string;
  host: string;
  pid: number;
  since: number;
  /** Only trackers have one. */
  address?: string | undefined;
}

export interface GoneWorker extends KnownWorker {
  lastSeen: number;
  /** Number of workers with which its group is complete again. 0 once it has been. */
  needed: number;
  /** Whether it is a tracker that still answers at its address. */
  answers?: boolean;
}

/** The workers of a partition. */
export interface WorkerRecord {
  connected: KnownWorker[];
  gone: GoneWorker[];
}

/** The end of a worker's stream. */
export interface Departure extends KnownWorker {
  at: number;
  isGraceful: boolean;
}

export const noWorkers: WorkerRecord = { connected: [], gone: [] };

const maxGone = 200;

export function toKnown({ group, identity, info, since }: Worker): KnownWorker {
  return { group, nodeId: identity.nodeId, incarnation: identity.incarnation, host: info.host, pid: info.pid, since };
}

const sizeOf = (workers: readonly KnownWorker[], group: string): number =>
  workers.reduce((size, worker) => size + Number(worker.group === group), 0);

/**
 * Returns the record after a round.
 *
 * @param departures the streams that have ended lately, by incarnation
 * @param takenAt time of the takeover. Undefined while workers may still reconnect
 */
export function nextRecord(
  before: WorkerRecord,
  connected: readonly KnownWorker[],
  departures: ReadonlyMap<string, Departure>,
  takenAt: number | undefined,
  now: number,
): WorkerRecord {
  const present = new Set(connected.map(({ incarnation }) => incarnation));
  const absent = before.connected.filter(({ incarnation }) => !present.has(incarnation));
  const left = absent.filter(({ incarnation }) => departures.get(incarnation)?.isGraceful === true);
  const unheard = absent.filter(({ incarnation }) => !departures.has(incarnation));
  const crashed = [
    ...[...departures.values()].filter(({ isGraceful }) => !isGraceful),
    ...(takenAt === undefined ? [] : unheard.map((worker) => ({ ...worker, at: takenAt }))),
  ].map(({ group, nodeId, incarnation, host, pid, since, address, at }): GoneWorker => {
    const needed = Math.max(1, sizeOf(before.connected, group));
    return { group, nodeId, incarnation, host, pid, since, ...(address && { address }), lastSeen: at, needed };
  });
  const gone = [...new Map([...crashed, ...before.gone].map((worker) => [worker.incarnation, worker])).values()]
    .map((worker) => {
      // A group that is made smaller on purpose needs fewer.
      const needed = worker.needed - sizeOf(left, worker.group);
      return { ...worker, needed: sizeOf(connected, worker.group) >= needed ? 0 : needed };
    })
    .filter(({ group, nodeId, incarnation, lastSeen, needed }) => {
      const isRestarted = needed === 0 && connected.some((each) => each.nodeId === nodeId && each.group === group);
      return !present.has(incarnation) && !isRestarted && now - lastSeen < goneKeptMs;
    });
  const awaited = takenAt === undefined ? unheard : [];
  // A newcomer may have replaced a worker that is still awaited, so the two must not count as two.
  const known = new Set(before.connected.map(({ incarnation }) => incarnation));
  const unsettled = new Set(awaited.map(({ group }) => group));
  const counted = connected.filter(({ group, incarnation }) => known.has(incarnation) || !unsettled.has(group));
  return {
    connected: [...counted, ...awaited].toSorted((a, b) => (a.incarnation < b.incarnation ? -1 : 1)),
    gone: gone.toSorted((a, b) => b.lastSeen - a.lastSeen).slice(0, maxGone),
  };
}

/** Returns a problem for each group that has fewer workers than before one of them went. */
export function goneFindings({ connected, gone }: WorkerRecord, isInGrace: (worker: GoneWorker) => boolean): Finding[] {
  const missed = gone.filter((worker) => worker.needed > 0 && !isInGrace(worker));
  return [...new Set(missed.map(({ group }) => group))].map((group) => {
    const own = missed.filter((worker) => worker.group === group);
    const [size, needed] = [sizeOf(connected, group), Math.max(...own.map((worker) => worker.needed))];
    const names = own.slice(0, 5).map(({ nodeId }) => nodeId);
    return {
      kind: 'WORKER_GONE',
      node_group: group,
      since: Math.min(...own.map(({ lastSeen }) => lastSeen)),
      count: Math.max(1, needed - size),
      cause: `${names.join(', ')}${own.length > names.length ? ' …' : ''} disappeared without a clean shutdown; the group has ${size} of ${needed} workers`,
    };
  });
}

export function toGoneNode({ group, nodeId, incarnation, host, pid, since, lastSeen }: GoneWorker): Node {
  return {
    kind: 'NODE_KIND_TASK_TRACKER',
    state: 'NODE_STATE_GONE',
    node_id: nodeId,
    node_group: group,
    incarnation,
    host,
    pid,
    since,
    last_seen: lastSeen,
  };
}
