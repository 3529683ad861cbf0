/** Problems of the cluster, as one tracker sees them. */
import type { Warning } from '../../../../shared/problems/problem-kinds.ts';
import { formatRanges } from '../../../../shared/ranges.ts';
import { isGood } from '../../../../shared/registry/registry.ts';
import { tzdataDiffers } from '../../../../shared/schedule/tzdata.ts';
import type { ClusterDeps } from '../status/cluster-status.ts';
import type { Finding } from './problem.ts';
import type { Catalog } from '../../store/catalog/catalog.ts';
import { trackerReports } from './documents.ts';
import { staleAfterMs } from './overview.ts';

/** Turns warnings into one finding for each reason and group. */
export function warningFindings(warnings: readonly Warning[]): Finding[] {
  const keyOf = ({ reason, node_group: group }: Warning): string => `${reason} ${group}`;
  return Array.from(
    new Map(warnings.map((each) => [keyOf(each), each])),
    ([key, { reason: kind, node_group = '' }]) => {
      const messages = warnings.filter((each) => keyOf(each) === key).map(({ message }) => message);
      return { kind, node_group, cause: messages.slice(0, 5).join('\n') };
    },
  );
}

/** Returns the problems of the registry and the map. */
export function mapFindings(
  { view, registry, drain }: Pick<ClusterDeps, 'view' | 'registry' | 'drain'>,
  ownId: string,
): Finding[] {
  if (!isGood(registry.state))
    return [{ kind: 'REGISTRY_AWAY', cause: `the connection of tracker ${ownId} is ${registry.state}` }];
  const { owners = [], trackers = [] } = view.assignment ?? {};
  const unowned = owners.flatMap((nodeId, partition) => (nodeId === '' ? [partition] : []));
  const rules = tzdataDiffers(trackers.map(({ nodeId, incarnation }) => [nodeId, view.tzdata.get(incarnation) ?? '']));
  const findings: (Finding | false)[] = [
    unowned.length > 0 && {
      kind: 'PARTITION_UNOWNED',
      count: unowned.length,
      cause: `partitions ${formatRanges(unowned)}`,
    },
    rules !== undefined && { kind: 'TZDATA_DIFFERS', cause: rules },
    drain.ignored && {
      kind: 'DRAIN_IGNORED',
      cause: 'undrain one tracker with lts node undrain, or start another tracker',
    },
  ];
  return findings.filter((finding) => finding !== false);
}

/** A tracker that has lost the registry can tell that only through the store. One that is in the map again has it back. */
export function registryFaults(catalog: Catalog, view: ClusterDeps['view'], now: number): Map<string, string> {
  const faults = new Map<string, string>();
  for (const { name, value } of catalog.documents(trackerReports).values()) {
    const problem = value.problems.find(({ kind }) => kind === 'REGISTRY_AWAY');
    const isRegistered = view.assignment?.trackers.some(({ nodeId }) => nodeId === name);
    if (problem && !isRegistered && value.left === undefined && now - value.at <= staleAfterMs)
      faults.set(name, problem.cause);
  }
  return faults;
}

/** Delay of the event loop from which a tick counts as slow, and the number of the last ticks that are judged. */
const [slowTickMs, judgedTicks] = [200, 30];

/** Detects an overloaded tracker by the delays of a timer that fires every second. */
export class TickDelays {
  #delays: number[] = [];
  #lastAt: number | undefined;

  tick(monotonic: number): void {
    this.#delays = [...this.#delays.slice(1 - judgedTicks), monotonic - (this.#lastAt ?? monotonic) - 1_000];
    this.#lastAt = monotonic;
  }

  /** Returns a finding if a third of the last ticks were late. */
  findings(nodeId: string): Finding[] {
    const slow = this.#delays.filter((delayMs) => delayMs > slowTickMs).length;
    const cause = `its timers are often more than ${slowTickMs} ms late; give it more CPU, or add a tracker`;
    return slow * 3 < judgedTicks ? [] : [{ kind: 'TRACKER_SLOW', subject: nodeId, cause }];
  }
}
