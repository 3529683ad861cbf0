import type { ListQueuesRequest__Output } from '../../../../shared/grpc/generated/lts/v1/ListQueuesRequest.ts';
import type { Queue } from '../../../../shared/grpc/generated/lts/v1/Queue.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { WorkerDirectory } from '../../core/dispatch/worker-directory.ts';
import type { UnclaimedFeedback } from '../../core/feedback/unclaimed-feedback.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { toQueue } from '../../core/reads/instance-views.ts';
import { toTypeRules } from '../../core/dispatch/declared-types.ts';
import { explainGroup } from './explain/explain-group.ts';

export interface QueueDeps {
  store: WithStatus<'countFeedback' | 'countBackoffs'>;
  ownership: Pick<Ownership, 'requireAccepting'>;
  groups: OwnedGroups;
  directory: WorkerDirectory;
  unclaimed: UnclaimedFeedback;
  clock: Clock;
}

/** Lists the queues of every group that has jobs, workers or owed results here. */
export async function listQueues(
  { store, ownership, groups, directory, unclaimed, clock }: QueueDeps,
  { node_group }: ListQueuesRequest__Output,
): Promise<Queue[]> {
  ownership.requireAccepting();
  const feedback = await store.status.countFeedback();
  const backoffs = new Map((await store.status.countBackoffs()).map(({ nodeGroup, runs }) => [nodeGroup, runs]));
  const names = new Set([
    ...groups.groups.keys(),
    ...feedback.map((row) => row.submitNodeGroup),
    ...[...directory.all()].map((worker) => worker.group),
  ]);
  const wanted = [...names].filter((name) => node_group === '' || name === node_group).sort();
  const causeOf = (name: string): Pick<Queue, 'cause'> => {
    const group = groups.groups.get(name);
    const cause = group && explainGroup(group, directory.ofGroup(name), clock);
    return cause ? { cause } : {};
  };
  return wanted.map((name) => ({
    ...toQueue(
      name,
      groups,
      directory,
      feedback.find((row) => row.submitNodeGroup === name),
      unclaimed.all().find((each) => each.submitNodeGroup === name)?.since,
    ),
    ...(node_group !== '' && { declared_rules: toTypeRules(directory.ofGroup(name).declared) }),
    ...(backoffs.has(name) && { in_backoff: backoffs.get(name) ?? 0 }),
    ...causeOf(name),
  }));
}
