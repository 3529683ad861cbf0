/** Problems that are read from the whole store, by the owner of partition 0. */
import { counted } from '../../../../shared/text/counted.ts';
import type { FeedbackDelivery } from '../../core/feedback/feedback-delivery.ts';
import type { UnclaimedFeedback } from '../../core/feedback/unclaimed-feedback.ts';
import { RunCounts } from '../statistics/run-counts.ts';
import { minuteMs, type StatisticsStore } from '../../store/statistics-store.ts';
import type { WithStatus } from '../../store/status-store.ts';
import { newestRuns } from '../../store/find-runs.ts';
import type { OpenFailures } from './open-failures.ts';
import { causeIn, type Finding, keyOf, maxProblems, type Problem } from './problem.ts';
import { shellWord } from '../../../../shared/text/shell-word.ts';

export interface StoreProblemDeps {
  store: WithStatus<'countFeedback' | 'listInstances' | 'listNextSchedules'> & { statistics: StatisticsStore };
  unclaimed: Pick<UnclaimedFeedback, 'all'>;
  delivery: Pick<FeedbackDelivery, 'hasReceiver'>;
}

const overdueAfterMs = 60_000;
const maxOverdue = 200;
/** Thresholds of FAILURE_RATE and RUNS_LOST, within the last ten minutes. */
const [rateMinutes, minFailed, minFailedShare, minLost] = [10, 10, 0.1, 3];

export async function overdueFindings({ store }: StoreProblemDeps, now: number): Promise<Finding[]> {
  const next = (limit: number): ReturnType<typeof store.status.listNextSchedules> =>
    store.status
      .listNextSchedules('', { nextAt: 0, sched: 0 }, limit)
      .then((rows) => rows.filter(({ state, nextAt = now }) => state === 'ACTIVE' && nextAt < now - overdueAfterMs));
  const late = (await next(1)).length === 0 ? [] : await next(maxOverdue);
  return [...new Set(late.map(({ nodeGroup }) => nodeGroup))].map((group) => {
    const own = late.filter(({ nodeGroup }) => nodeGroup === group);
    const cause = `the first is ${own[0]?.taskId}; see: lts job explain --group ${group} --task-id ${shellWord(own[0]?.taskId ?? '')}`;
    return { kind: 'SCHEDULE_OVERDUE', node_group: group, since: own[0]?.nextAt ?? now, count: own.length, cause };
  });
}

export async function resultFindings(deps: StoreProblemDeps, before: readonly Problem[]): Promise<Finding[]> {
  const { store, unclaimed, delivery } = deps;
  return (await store.status.countFeedback()).flatMap(({ submitNodeGroup: group, owed, dead }): Finding[] => {
    const since = unclaimed.all().find(({ submitNodeGroup }) => submitNodeGroup === group)?.since;
    // A new owner needs minutes to find a group without a receiver again.
    const was = before.find(({ kind, node_group }) => kind === 'RESULTS_STUCK' && node_group === group);
    const isUnclaimed = (since !== undefined || was?.values['unclaimed'] !== undefined) && !delivery.hasReceiver(group);
    const waiting = isUnclaimed ? owed - dead : 0;
    if (dead + waiting === 0) return [];
    const causes = [
      ...(dead > 0 ? [`receivers have refused ${counted(dead, 'result')} too often; see: lts feedback list`] : []),
      ...(waiting > 0 ? ['no receiver of the group is connected'] : []),
    ];
    const values = {
      ...(dead > 0 ? { dead: String(dead) } : {}),
      ...(waiting > 0 ? { unclaimed: String(waiting) } : {}),
    };
    const start = was === undefined && since !== undefined ? { since } : {};
    return [
      { kind: 'RESULTS_STUCK', node_group: group, count: dead + waiting, cause: causes.join('; '), values, ...start },
    ];
  });
}

/** Finds the types of which many runs have failed or were lost, as long as one of these failures is open. Parts do not count. */
export async function rateFindings(
  { store }: StoreProblemDeps,
  openFailures: OpenFailures,
  before: readonly Problem[],
  now: number,
): Promise<Finding[]> {
  const from = now - (now % minuteMs) - (rateMinutes - 1) * minuteMs;
  const range = { bucket: minuteMs, from, until: now + minuteMs } as const;
  const sums = async (of: 'everything' | 'types'): Promise<TypeSum[]> =>
    sumByType(await store.statistics.readCounts({ of, nodeGroup: '', ...range }));
  const [all] = await sums('everything');
  if (all === undefined || (all.failed < minFailed && all.lost < minLost)) return [];
  const findings = (await sums('types')).flatMap(({ nodeGroup, type, failed, lost, ended }): Finding[] => {
    const jobs = { node_group: nodeGroup, subject: type, values: { of: 'type', type, ended: String(ended) } };
    return [
      ...(failed >= minFailed && failed > ended * minFailedShare
        ? [{ kind: 'FAILURE_RATE', ...jobs, count: failed } as const]
        : []),
      ...(lost >= minLost ? [{ kind: 'RUNS_LOST', ...jobs, count: lost } as const] : []),
    ];
  });
  const known = new Map(before.map((problem) => [keyOf(problem), problem]));
  const settled = new Set<Finding>();
  for (const finding of findings.slice(0, maxProblems)) {
    const was = known.get(keyOf(finding));
    const states = [finding.kind === 'RUNS_LOST' ? 'LOST' : 'FAILED'] as const;
    const filter = { nodeGroup: finding.node_group ?? '', type: finding.subject ?? '', states, from };
    if ((await openFailures.stateOf(keyOf(finding), { filter })) !== 'OPEN') settled.add(finding);
    const [run] = was !== undefined && was.count === finding.count ? [] : await newestRuns(store, filter, 1, 3);
    finding.cause = run ? causeIn(run) : (was?.cause ?? '');
    finding.instance_id = run?.id ?? was?.instance_id ?? '';
  }
  return findings.filter((finding) => !settled.has(finding));
}

interface TypeSum {
  nodeGroup: string;
  type: string;
  failed: number;
  lost: number;
  ended: number;
}

function sumByType(rows: Awaited<ReturnType<StatisticsStore['readCounts']>>): TypeSum[] {
  const sums = new Map<string, TypeSum>();
  for (const { nodeGroup, type = '', counts } of rows) {
    const { numbers: n } = RunCounts.fromText(counts);
    const sum = sums.get(`${nodeGroup}\n${type}`) ?? { nodeGroup, type, failed: 0, lost: 0, ended: 0 };
    const [failed, lost] = [n.failed - n.parts_failed, n.lost - n.parts_lost];
    sum.failed += failed;
    sum.lost += lost;
    sum.ended += failed + lost + n.succeeded - n.parts_succeeded;
    sums.set(`${nodeGroup}\n${type}`, sum);
  }
  return [...sums.values()];
}
