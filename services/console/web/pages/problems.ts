import { formatCount, formatDuration } from '../format.js';
import { waitOf, stuckMs } from './groups.js';
import { isHeld } from '../components/run-table.js';
import { isOverdue } from './schedules.js';
import { isUnhealthy } from './nodes.js';
import { addressOf } from '../state/address.js';
import { type Cluster, type Node, num, type Queue, type Schedule } from '../state/calls.js';
import { t } from '../texts/texts.js';

/** Maximum schedules checked for overdue fires, the earliest next time first. */
export const maxCheckedSchedules = 20;

/** A current problem, as the home page lists it. */
export interface Problem {
  key: string;
  text: string;
  /** Start time of the problem; 0 if unknown. */
  since: number;
  isBad: boolean;
  /** URL of the details. */
  href: string;
  /** The group whose ready runs do not start. */
  queue?: Queue;
}

const problem = (key: string, text: string, href: string, rest: Partial<Problem> = {}): Problem => ({
  key,
  text,
  href,
  since: 0,
  isBad: true,
  ...rest,
});

/** Returns the problems of the store, the registry and the partitions. */
function clusterProblems({ map, store, store_message: why = '', registry, ...cluster }: Cluster): Problem[] {
  const found: Problem[] = [];
  if (store !== undefined && store !== 'OK') found.push(problem('store', `${t.storeIs} ${store}. ${why}`, 'nodes'));
  if (registry !== undefined && registry !== 'CONNECTED' && registry !== 'LOCAL')
    found.push(problem('registry', `${t.registryIs} ${registry}`, 'nodes'));
  const unowned = num(map?.partitions) - (map?.owners?.length ?? 0);
  if (map !== undefined && unowned > 0) found.push(problem('owners', t.unowned(unowned), 'nodes'));
  for (const { reason = '', message = '' } of cluster.store_warnings ?? [])
    found.push(problem(`store ${reason}`, message, 'nodes', { isBad: reason.startsWith('DISK') }));
  for (const { reason = '', message = '' } of cluster.warnings ?? [])
    found.push(problem(`cluster ${reason}`, message, 'nodes', { isBad: false }));
  if (cluster.drain_ignored) found.push(problem('drain', t.drainIgnored, 'nodes', { isBad: false }));
  const rules = new Set(cluster.tzdata?.map(({ version }) => version ?? ''));
  if (rules.size > 1) found.push(problem('tzdata', t.differentRules([...rules].join(', ')), 'nodes', { isBad: false }));
  return found;
}

function groupProblems(queue: Queue): Problem[] {
  const { node_group: group = '' } = queue;
  const found: Problem[] = [];
  if (waitOf(queue) > stuckMs)
    found.push(
      problem(
        `wait ${group}`,
        t.groupWaits(group, formatCount(num(queue.ready))),
        addressOf('runs', { group, state: 'ready' }),
        {
          since: num(queue.oldest_ready_at),
          isBad: !isHeld(queue),
          queue,
        },
      ),
    );
  else if (isHeld(queue)) found.push(problem(`held ${group}`, t.isHeld(group), 'groups', { isBad: false }));
  const unclaimed = num(queue.feedback_unclaimed_since);
  if (unclaimed > 0)
    found.push(problem(`unclaimed ${group}`, t.unclaimed(group), 'groups', { since: unclaimed, isBad: false }));
  const dead = num(queue.feedback_dead);
  if (dead > 0)
    found.push(problem(`dead ${group}`, t.deadResults(group, formatCount(dead)), 'groups', { isBad: false }));
  return found;
}

function nodeProblems(nodes: readonly Node[]): Problem[] {
  return nodes.filter(isUnhealthy).map((node) => {
    const state = t.nodeStates[(node.state ?? '').replace('NODE_STATE_', '') as keyof typeof t.nodeStates];
    return problem(
      `node ${node.node_id} ${node.incarnation}`,
      t.nodeIs(node.node_id ?? node.address ?? '', state),
      'nodes',
    );
  });
}

/** Cluster data from which problems are derived. */
export interface ClusterSnapshot {
  cluster: Cluster | undefined;
  queues: readonly Queue[];
  nodes: readonly Node[];
  schedules: readonly Schedule[];
}

/** Returns all current problems, the worst first. */
export function problemsOf({ cluster, queues, nodes, schedules }: ClusterSnapshot): Problem[] {
  const groups = queues.toSorted((a, b) => waitOf(b) - waitOf(a)).flatMap(groupProblems);
  const late = schedules.filter(isOverdue);
  const silent =
    late.length === 0
      ? []
      : [
          problem(
            'late',
            t.overdueSchedules(late.length, late.length < maxCheckedSchedules),
            'schedules?state=overdue',
            {
              since: Math.min(...late.map((each) => num(each.next_fire_time))),
            },
          ),
        ];
  const all = [
    ...silent,
    ...(cluster === undefined ? [] : clusterProblems(cluster)),
    ...nodeProblems(nodes),
    ...groups,
  ];
  return [...all.filter(({ isBad }) => isBad), ...all.filter(({ isBad }) => !isBad)];
}

/** Formats the longest wait of ready runs, for a card. */
export function longestWait(queues: readonly Queue[]): string {
  const longest = Math.max(0, ...queues.map(waitOf));
  return longest > 1_000 ? t.oldestFor(formatDuration(longest)) : '';
}
