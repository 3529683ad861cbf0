import { hostname } from 'node:os';
import type { FailStore } from '../../../shared/failstore/fail-store.ts';
import type { Problem } from '../../../shared/grpc/generated/lts/v1/Problem.ts';
import { problemKinds } from '../../../shared/problems/problem-kinds.ts';
import { headlineOf } from '../../../shared/problems/problem-texts.ts';

const oldAfterMs = 120_000;

/** Returns the problem of a FailStore with refused entries, or ones that have waited long. No tracker can see it. */
export function failStoreProblems(store: FailStore | undefined, now: number): Problem[] {
  const { entries = 0, dead = 0 } = store?.counts ?? {};
  const since = entries > dead ? store?.pending(0, 1)[0]?.storedAt : undefined;
  const isOld = since !== undefined && now - since >= oldAfterMs;
  if (!isOld && dead === 0) return [];
  const kind = 'FAILSTORE_OLD';
  const problem = {
    kind,
    node_group: '',
    subject: hostname(),
    count: isOld ? entries : dead,
    values: {},
    instance_id: '',
  };
  const cause = `${dead > 0 ? `trackers have refused ${dead}` : 'no tracker accepts them'}; see: lts failstore list`;
  return [
    {
      ...problem,
      severity: problemKinds[kind].severity,
      since: since ?? 0,
      message: headlineOf(problem, 'en') ?? '',
      cause,
    },
  ];
}

export function cutOffProblem(store: FailStore, why: string): Problem {
  const [kind, count] = ['GATEWAY_CUT_OFF', store.counts.entries] as const;
  const problem = { kind, node_group: '', subject: hostname(), count, values: {}, instance_id: '' };
  return {
    ...problem,
    severity: problemKinds[kind].severity,
    since: store.pending(0, 1)[0]?.storedAt ?? 0,
    message: headlineOf(problem, 'en') ?? '',
    cause: `its FailStore keeps ${count}, and the problems of the cluster are not known: ${why}`,
  };
}
