import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { counted } from '../../../../shared/text/counted.ts';
import type { ClientHandler } from '../../command.ts';
import { formatTime } from '../../output/output.ts';
import type { problemOptions } from './options.ts';

/** lts problem list. */
export const listProblems: ClientHandler<ValuesOf<typeof problemOptions>> = async ({ options, target, output }) => {
  const answer = await target.call('AlertService/ListProblems', { node_group: options.group ?? '' });
  const { problems, unknown_partitions: unknown } = answer;
  const rows = problems.map((problem) => [
    problem.severity,
    problem.kind,
    problem.node_group,
    formatTime(problem.since),
    [
      problem.stale ? 'stale' : '',
      problem.silenced_until > 0 ? `silenced until ${formatTime(problem.silenced_until)}` : '',
    ]
      .join(' ')
      .trim(),
    problem.message,
    problem.kind === 'APPROVAL_WAITS' && problem.instance_id !== ''
      ? `${problem.cause} (lts step approve ${problem.instance_id})`.trim()
      : problem.cause,
  ]);
  const head = ['severity', 'kind', 'group', 'since', 'state', 'problem', 'cause'];
  output.data(problems, () => (rows.length === 0 && !output.isCsv ? '' : { head, rows }));
  if (unknown > 0)
    output.message(`there is no recent report on ${counted(unknown, 'partition')}, so problems may be missing`);
  else if (problems.length === 0) output.message('there are no problems');
  if (answer.truncated) output.message('there are more problems than these');
  return problems.some(({ severity, silenced_until: until }) => severity === 'critical' && until === 0)
    ? 'failed'
    : 'ok';
};
