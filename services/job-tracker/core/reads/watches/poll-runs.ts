import { maxWaitMs } from '../../../../../shared/access/rpc-table.ts';
import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { AwaitedRun__Output } from '../../../../../shared/grpc/generated/lts/v1/AwaitedRun.ts';
import type { Instance } from '../../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { PollRunsRequest__Output } from '../../../../../shared/grpc/generated/lts/v1/PollRunsRequest.ts';
import type { PollRunsResponse } from '../../../../../shared/grpc/generated/lts/v1/PollRunsResponse.ts';
import type { RefusedWait } from '../../../../../shared/grpc/generated/lts/v1/RefusedWait.ts';
import { maxRunsPerFrame } from '../../../../../shared/grpc/options.ts';
import { pageSize } from '../../../../../shared/grpc/pages.ts';
import { isId } from '../../../../../shared/ids.ts';
import { refuse } from '../../../../../shared/job/field-checks.ts';
import { type Clock, realMonotonic } from '../../../../../shared/time/clock.ts';
import type { Ownership } from '../../ownership/ownership.ts';
import type { OwnedGroups } from '../../queue/owned-groups.ts';
import { type GroupChoice, isChosen } from '../../../store/group-choice.ts';
import { isFinal } from '../../../store/instance-state.ts';
import type { WithStatus } from '../../../store/status-store.ts';
import { chosenGroups } from '../chosen-groups.ts';
import { ignoredDuplicate, requireNoOtherOwner } from '../find-instance.ts';
import { rerunsOf, type RunEnds, toEndedInstance } from '../run-ends.ts';

export interface PollRunsDeps {
  store: WithStatus<'findStates' | 'findInstances' | 'findIgnored'>;
  runEnds: Pick<RunEnds, 'listen'>;
  ownership: Ownership;
  groups: OwnedGroups;
  clock: Clock;
}

/** Interval between reads of the store, for ends that no commit of this tracker reports. */
const readIntervalMs = { ownGroups: 2_000, otherGroups: 100 };

/** The runs of a poll, as one read of the store has found them. */
interface Reading {
  endedIds: string[];
  refusals: RefusedWait[];
  /** Groups of the runs that have not ended. */
  liveGroups: Set<string>;
}

/**
 * Answers PollRuns. Any tracker can do so from the store, so one call covers the groups of all owners. An end in a group
 * of this tracker wakes the call at once. Throws NOT_OWNER if another tracker is better suited, because this one owns none
 * of the groups.
 */
export async function pollRuns(
  deps: PollRunsDeps,
  request: PollRunsRequest__Output,
  callerLeft: AbortSignal,
): Promise<PollRunsResponse> {
  const { clock, groups } = deps;
  const { runs } = request;
  if (runs.length > maxRunsPerFrame) refuse('runs', runs, 'name at most 1,000 in one call');
  const choice = chosenGroups('', request.node_groups);
  const until = realMonotonic(clock) + pageSize(request.wait, 0, maxWaitMs, 'wait');
  const ids = runs.map(({ instance_id: id }) => id).filter(isId);
  for (;;) {
    deps.ownership.requireAccepting();
    // The listener comes before the read, so that no end falls between the two.
    const woken = new AbortController();
    const wake = (): void => woken.abort('woken');
    const listener = deps.runEnds.listen(ids, wake);
    callerLeft.addEventListener('abort', wake);
    try {
      const { endedIds, refusals, liveGroups } = await readRuns(deps, runs, choice);
      const leftMs = until - realMonotonic(clock);
      if (endedIds.length + refusals.length > 0 || liveGroups.size === 0 || leftMs <= 0 || callerLeft.aborted)
        return { instances: await endedInstances(deps, endedIds), refusals };
      const otherGroups = [...liveGroups].filter((group) => !groups.isOpen(groups.partitionOf(group)));
      if (otherGroups.length === liveGroups.size) requireNoOtherOwner(deps, otherGroups[0] ?? '');
      const intervalMs = otherGroups.length > 0 ? readIntervalMs.otherGroups : readIntervalMs.ownGroups;
      await clock.sleep(Math.min(intervalMs, leftMs), woken.signal).catch(() => undefined);
      if (callerLeft.aborted) return {};
    } finally {
      listener.cancel();
      callerLeft.removeEventListener('abort', wake);
    }
  }
}

async function readRuns(
  { store }: PollRunsDeps,
  runs: readonly AwaitedRun__Output[],
  choice: GroupChoice,
): Promise<Reading> {
  const groupById = new Map(runs.map((run) => [run.instance_id, run.node_group]));
  const found = await store.status.findStates([...groupById.keys()].filter(isId));
  const chosen = new Set([...new Set(found.map((row) => row.nodeGroup))].filter((group) => isChosen(group, choice)));
  const rowById = new Map(found.map((row) => [row.id, row]));
  const reading: Reading = { endedIds: [], refusals: [], liveGroups: new Set() };
  for (const [id, namedGroup] of groupById) {
    const row = rowById.get(id);
    if (row === undefined || !chosen.has(row.nodeGroup) || (namedGroup !== '' && namedGroup !== row.nodeGroup)) {
      const { reason, message } = await whyMissing(store, id);
      reading.refusals.push({ instance_id: id.slice(0, 64), reason, message });
    } else if (isFinal(row.state)) reading.endedIds.push(id);
    else reading.liveGroups.add(row.nodeGroup);
  }
  return reading;
}

async function whyMissing({ status }: PollRunsDeps['store'], id: string): Promise<LtsError> {
  if (!isId(id)) return new LtsError('INVALID_ARGUMENT', 'instance_id is invalid; use the UUIDv7 that submit gave');
  if (await status.findIgnored(id)) return ignoredDuplicate(id);
  return new LtsError(
    'INSTANCE_NOT_FOUND',
    `there is no instance ${id} in the groups that the call names and may read; it may have ended too long ago to be kept`,
  );
}

/** Reads as many of the ended runs as fit into one reply. */
async function endedInstances({ store, groups }: PollRunsDeps, ids: readonly string[]): Promise<Instance[]> {
  if (ids.length === 0) return [];
  const rows = (await store.status.findInstances(ids)).filter((row) => row !== undefined);
  const reruns = await rerunsOf(store, rows);
  return rows.map((row) => toEndedInstance(row, reruns, groups));
}
