import { commonText, isBareCode } from '../../../../shared/problems/common-text.js';
import type { Problem } from './problems.js';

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
const ofFailures: readonly string[] = ['SCHEDULE_FAILING', 'FAILURE_RATE', 'FAILED', 'TIMED_OUT'];

/** Puts the problems of one cause together, in the order of the first of each. */
export function byCause(problems: readonly Problem[]): [Problem, ...Problem[]][] {
  const stopped = new Set(
    problems.filter(({ kind }) => kind === 'NO_WORKER' || kind === 'PAUSED').map(({ node_group: group }) => group),
  );
  const causes = new Map<unknown, [Problem, ...Problem[]]>();
  for (const problem of problems) {
    const { kind = '', node_group: group, cause = '' } = problem;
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
