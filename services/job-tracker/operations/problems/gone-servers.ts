/** Trackers and gateways that went without a shutdown. The owner of partition 0 follows them like two groups of workers. */
import type { Node } from '../../../../shared/grpc/generated/lts/v1/Node.ts';
import type { Catalog } from '../../store/catalog/catalog.ts';
import type { ClusterView } from '../../cluster/cluster-view.ts';
import type { ProbeAddress } from '../../cluster/membership/probe-address.ts';
import type { GatewayList } from '../status/nodes/gateway-list.ts';
import { trackerReports } from './documents.ts';
import {
  type Departure,
  goneFindings,
  type GoneWorker,
  type KnownWorker,
  nextRecord,
  toGoneNode,
  type WorkerRecord,
} from './gone-workers.ts';
import type { Finding, Problem } from './problem.ts';

export interface ServerDeps {
  view: Pick<ClusterView, 'assignment'>;
  gateways: GatewayList;
  catalog: Catalog;
  stallMs: number;
  /** Given if the registry is in the store. A tracker that has left that registry, and still answers, has lost the store. */
  probeAddress?: ProbeAddress | undefined;
}

/** @param isSettled whether all servers have had time to show up at this owner */
export async function nextServers(
  deps: ServerDeps,
  before: WorkerRecord,
  isSettled: boolean,
  now: number,
): Promise<WorkerRecord> {
  const { view, gateways, catalog } = deps;
  const trackers = view.assignment?.trackers ?? [];
  const connected: KnownWorker[] = [
    ...trackers.map(({ nodeId, incarnation, address }) => ({
      group: 'tracker',
      address,
      nodeId,
      incarnation,
      host: '',
      pid: 0,
      since: 0,
    })),
    ...gateways.list(false).map(({ node_id: nodeId = '', incarnation = '', host = '', pid = 0 }) => ({
      group: 'gateway',
      nodeId,
      incarnation,
      host,
      pid,
      since: 0,
    })),
  ];
  const left = new Map<string, Departure>();
  for (const server of before.connected) {
    const { group, nodeId, incarnation } = server;
    if (connected.some((each) => each.incarnation === incarnation)) continue;
    const isGraceful =
      group === 'gateway'
        ? gateways.hasLeft(incarnation)
        : (await catalog.find(trackerReports, nodeId))?.value.left === incarnation;
    if (isGraceful) left.set(incarnation, { ...server, at: now, isGraceful });
  }
  const record = nextRecord(before, connected, left, isSettled ? now : undefined, now);
  const probed = async (server: GoneWorker): Promise<GoneWorker> => {
    const { address, needed } = server;
    if (address === undefined) return server;
    const isMissed = needed > 0 && !trackers.some((each) => each.address === address);
    return { ...server, answers: isMissed && (await deps.probeAddress?.(address)) === '' };
  };
  return { ...record, gone: await Promise.all(record.gone.map(probed)) };
}

function storeFaultOf({ address }: GoneWorker): string {
  return `it answers at ${address}, but no longer writes to the store; its own error is in: lts node check --ready --target ${address}`;
}

export function serverFindings(
  { gateways, stallMs }: ServerDeps,
  record: WorkerRecord,
  before: readonly Problem[],
): Finding[] {
  const gone = goneFindings(record, ({ answers }) => answers === true).map(
    ({ node_group: group, ...finding }): Finding => {
      const missed = record.gone.filter((each) => each.group === group && each.needed > 0 && !each.answers).slice(0, 5);
      const names = missed.map(({ nodeId, host }) => (host ? `${nodeId} on ${host}` : nodeId)).join(', ');
      return group === 'tracker'
        ? {
            ...finding,
            kind: 'TRACKER_GONE',
            cause: `${names} disappeared without a clean shutdown; trackers left: ${record.connected.filter((each) => each.group === group).length}`,
          }
        : {
            ...finding,
            kind: 'GATEWAY_GONE',
            cause: `${names} has stopped or is unreachable; unsent jobs may be waiting in its FailStore`,
          };
    },
  );
  const backlogs = gateways
    .backlogs()
    .flatMap(({ node: { node_id: nodeId, host, address, stored = 0 }, forMs }): Finding[] => {
      const [kind, subject] = ['GATEWAY_BACKLOG', `${nodeId} on ${host}`] as const;
      const isOld = forMs >= stallMs || before.some((each) => each.kind === kind && each.subject === subject);
      const cause = `no tracker has accepted these requests; see: lts failstore list --target ${address}`;
      return isOld ? [{ kind, subject, count: stored, cause }] : [];
    });
  const withoutStore = record.gone
    .filter(({ answers }) => answers)
    .map((each): Finding => ({
      kind: 'TRACKER_WITHOUT_STORE',
      subject: each.nodeId,
      cause: `tracker ${each.nodeId} cannot use the store: ${storeFaultOf(each)}`,
    }));
  return [...gone, ...withoutStore, ...backlogs];
}

export function goneTrackers({ gone }: WorkerRecord): Node[] {
  const missed = gone.filter(({ group, needed }) => group === 'tracker' && needed > 0);
  return missed.map((each) => ({
    ...toGoneNode(each),
    kind: 'NODE_KIND_JOB_TRACKER',
    node_group: '',
    address: each.address ?? '',
    ...(each.answers && {
      state: 'NODE_STATE_CUT_OFF',
      health: { node_id: each.nodeId, store_fault: storeFaultOf(each) },
    }),
  }));
}
