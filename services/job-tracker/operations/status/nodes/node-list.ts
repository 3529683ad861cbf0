import { heldBy } from '../../../core/dispatch/ahead/choose-ahead.ts';
import { hostname } from 'node:os';
import { capabilityTags } from '../../../../../shared/job/job-tree.ts';
import { formatAmount } from '../../../../../shared/job/resources.ts';
import type { DrainedNodes } from '../../../cluster/drained-nodes.ts';
import type { StoreClock } from '../../../core/queue/store-clock.ts';
import type { Node } from '../../../../../shared/grpc/generated/lts/v1/Node.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import type { Worker } from '../../../core/dispatch/worker.ts';
import type { WorkerDirectory } from '../../../core/dispatch/worker-directory.ts';
import type { ClientMasters } from '../../../core/feedback/client-masters.ts';
import type { FeedbackDelivery } from '../../../core/feedback/feedback-delivery.ts';
import { trackerHealth, type TrackerHealthDeps } from './tracker-health.ts';
import { isMarkTag } from '../../../store/run-marks.ts';

/** The facts about a tracker. More are known about this one than about the others. */
export type TrackerFacts = {
  nodeId: string;
  incarnation: string;
  address: string;
  drained: boolean;
  leaving: boolean;
} & Pick<Node, 'since' | 'version' | 'pid' | 'host' | 'clock_offset' | 'tzdata' | 'health'>;

export interface NodeDeps {
  trackers: readonly TrackerFacts[];
  directory: WorkerDirectory;
  delivery: FeedbackDelivery;
  clientMasters: ClientMasters;
  clock: Clock;
}

/** Lists the trackers, workers and receivers that this tracker knows. */
export function listNodes({ trackers, directory, delivery, clientMasters, clock }: NodeDeps): Node[] {
  return [
    ...trackers.map(({ nodeId, drained, leaving, ...facts }): Node => ({
      kind: 'NODE_KIND_JOB_TRACKER',
      node_id: nodeId,
      state: trackerState(drained, leaving, facts.health),
      ...facts,
    })),
    ...[...directory.all()].map((worker) => toNode(worker, directory, clock)),
    ...delivery.receivers().map((receiver): Node => ({
      kind: 'NODE_KIND_JOB_CLIENT',
      node_id: receiver.clientId,
      node_group: receiver.submitNodeGroup,
      address: receiver.address,
      state: 'NODE_STATE_ONLINE',
      running: receiver.inFlight.size,
      since: receiver.since,
      ...mastership(clientMasters.tokenOf(receiver.submitNodeGroup, receiver)),
    })),
  ];
}

export function toNode(worker: Worker, directory: WorkerDirectory, clock: Clock): Node {
  const { resources } = directory.ofGroup(worker.group).usage;
  const offset = worker.session?.clock.against(clock);
  const givenUp = worker.session?.givenUp ?? 0;
  return {
    kind: 'NODE_KIND_TASK_TRACKER',
    node_id: worker.identity.nodeId,
    node_group: worker.group,
    incarnation: worker.identity.incarnation,
    address: worker.info.address,
    state: stateOf(worker),
    work_threads: worker.info.workThreads,
    running: worker.executions.size - heldBy([worker]) + givenUp,
    stopping: givenUp + [...worker.executions].filter(({ stopping }) => stopping !== undefined).length,
    since: worker.since,
    version: worker.info.version,
    pid: worker.info.pid,
    host: worker.info.host,
    tags: [...worker.tags].filter((tag) => !capabilityTags.includes(tag) && !isMarkTag(tag)),
    resources: [...worker.offer].map(([name, { text }]) => ({
      name,
      offered: text,
      used: formatAmount(resources.used(worker.identity.nodeId, name), text),
    })),
    release: worker.info.release,
    coordinator: Boolean(worker.coordinator),
    // The load is rounded, so that the list of many workers does not change with every heartbeat.
    load: Math.round((worker.session?.load ?? 0) * 20) / 20,
    ...(offset === undefined ? {} : { clock_offset: offset }),
    ...mastership(directory.masters.tokenOf(worker.group, worker)),
  };
}

function mastership(token: number): Pick<Node, 'master' | 'master_token'> {
  return { master: token > 0, master_token: token };
}

function trackerState(drained: boolean, leaving: boolean, health: Node['health']): NonNullable<Node['state']> {
  if (health?.store_fault || health?.registry_fault) return 'NODE_STATE_CUT_OFF';
  if (health?.address_fault) return 'NODE_STATE_UNREACHABLE';
  if (leaving) return 'NODE_STATE_DRAINING';
  return drained ? 'NODE_STATE_DRAINED' : 'NODE_STATE_ONLINE';
}

/** Returns the state in which a worker is shown. */
export function stateOf(worker: Worker): NonNullable<Node['state']> {
  if (worker.session === undefined && !worker.polls) return 'NODE_STATE_LOST';
  if (worker.leaving) return 'NODE_STATE_DRAINING';
  if (worker.drained) return 'NODE_STATE_DRAINED';
  return worker.isBlocked ? 'NODE_STATE_BLOCKED' : 'NODE_STATE_ONLINE';
}

export interface TrackerFactsDeps extends TrackerHealthDeps {
  drained: DrainedNodes;
  clock: StoreClock;
}

/** Returns the trackers of the map, with further facts about this one. */
export function trackerFacts(deps: TrackerFactsDeps): TrackerFacts[] {
  const { view, drained, member, clock } = deps;
  const health = trackerHealth(deps);
  const { assignment, tzdata } = view;
  const self = member();
  const own = {
    since: self?.startedAt ?? 0,
    version: self?.version ?? '',
    pid: process.pid,
    host: hostname(),
    clock_offset: clock.hostOffsetMs,
  };
  return (assignment?.trackers ?? []).map((tracker) => ({
    ...tracker,
    version: view.versions.find(({ nodeId }) => nodeId === tracker.nodeId)?.version ?? '',
    tzdata: tzdata.get(tracker.incarnation) ?? '',
    ...(tracker.incarnation === self?.incarnation ? own : {}),
    health: health.find(({ node_id: nodeId }) => nodeId === tracker.nodeId) ?? null,
    leaving: drained.isLeaving(tracker.incarnation),
    drained: drained.has(tracker.nodeId),
  }));
}
