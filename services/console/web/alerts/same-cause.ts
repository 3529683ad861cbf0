import { commonText, isBareCode } from '../../../../shared/problems/common-text.ts';
import type { Problem } from './problems.tsx';

/** Kinds that follow from a group that is paused or has no worker. */
const ofStoppedGroup: readonly string[] = [
  'NO_WORKER',
  'PAUSED',
  'WORKER_GONE',
  'NODE_SICK',
  'BACKLOG_OLD',
  'STARTS_LATE',
];
/** Kinds whose cause is the message of a failed run. */
export const ofFailures: readonly string[] = ['PERIOD_OPEN', 'SCHEDULE_FAILING', 'FAILURE_RATE', 'FAILED', 'TIMED_OUT'];

/** Puts the problems of one cause together, in the order of the first of each. */
export function byCause(problems: readonly Problem[]): [Problem, ...Problem[]][] {
  const stopped = new Set(
    problems.filter(({ kind }) => kind === 'NO_WORKER' || kind === 'PAUSED').map(({ node_group: group }) => group),
  );
  const open = problems.filter(({ kind }) => kind === 'PERIOD_OPEN');
  const causes = new Map<unknown, [Problem, ...Problem[]]>();
  for (const problem of problems) {
    const { kind = '', node_group: group, cause = '' } = problem;
    // Each schedule with open periods has a line, since each needs a repair of its own.
    const periods =
      ofFailures.includes(kind) && open.find((each) => each.node_group === group && each.subject === problem.subject);
    if (periods) {
      const [first, ...rest] = causes.get(periods) ?? [{ ...periods, severity: problem.severity ?? 'warning' }];
      causes.set(periods, problem === periods ? [first, ...rest] : [first, ...rest, problem]);
      continue;
    }
    const key =
      stopped.has(group) && ofStoppedGroup.includes(kind)
        ? `group ${group}`
        : cause !== '' && !isBareCode(cause) && ofFailures.includes(kind)
          ? `failure ${commonText(cause)}`
          : problem;
    causes.set(key, [...(causes.get(key) ?? []), problem] as [Problem]);
  }
  return [...causes.values()];
}
