import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { ClientHandler } from '../../command.ts';
import type { feedbackListOptions, feedbackResendOptions } from './options.ts';
import { counted } from '../../../../shared/text/counted.ts';
import { formatTime, shortName } from '../../output/output.ts';
import type { Target } from '../../target.ts';
import { exitOfResend, maxListed } from './resend.ts';
import { UsageError } from '../../usage-error.ts';

/** lts feedback list: lists results that await delivery to JobClients. */
export const listFeedback: ClientHandler<ValuesOf<typeof feedbackListOptions>> = async ({
  options,
  target,
  output,
}) => {
  const request = { submit_node_group: options.submitGroup ?? '', dead_only: options.dead, page_size: options.limit };
  const answer = await target.call('AdminService/ListFeedback', request);
  const { entries, unclaimed } = answer;
  output.data(entries, () => ({
    head: [
      'feedback id',
      'submit group',
      'task id',
      'scheduled',
      'state',
      'ended',
      'deliveries',
      'dead',
      'next',
      'last error',
    ],
    rows: entries.map(({ result, dead, next_at: nextAt, last_error: lastError }) => [
      result?.feedback_id ?? '',
      result?.submit_node_group ?? '',
      result?.task_id ?? '',
      formatTime(result?.scheduled_time ?? 0),
      shortName(result?.state, 'INSTANCE_STATE'),
      formatTime(result?.ended_at ?? 0),
      result?.deliveries ?? 0,
      dead ? 'yes' : '',
      formatTime(nextAt),
      lastError,
    ]),
  }));
  for (const { submit_node_group: group, owed, since } of unclaimed)
    output.message(
      `nobody has picked up ${counted(owed, 'result')} for group ${group} since ${formatTime(since)}; start a JobClient of that group`,
    );
  return 'ok';
};

/** lts feedback resend: delivers results again that failed 20 times. */
export const resendFeedback: ClientHandler<ValuesOf<typeof feedbackResendOptions>> = async ({
  args,
  options,
  target,
  output,
}) => {
  const ids = args.filter((id) => id !== undefined);
  if (ids.length === 0 && options.submitGroup === undefined)
    throw new UsageError('name the results: their ids, or --submit-group');
  const own = target.namespace === '' || ids.length === 0 ? undefined : await ownResults(ids, target);
  const request = { feedback_ids: own ?? ids, submit_node_group: options.submitGroup ?? '' };
  const answer = own?.length === 0 ? { resent: 0 } : await target.call('AdminService/ResendFeedback', request);
  output.data(answer, () => `${answer.resent} will be delivered again`);
  return exitOfResend(ids, answer.resent, { noun: 'results', list: 'lts feedback list --dead' }, output);
};

/** Returns those of the ids that the list of the namespace's dead results has. */
async function ownResults(ids: readonly string[], target: Target): Promise<string[]> {
  const { entries } = await target.call('AdminService/ListFeedback', { dead_only: true, page_size: maxListed });
  return ids.filter((id) => entries.some(({ result }) => result?.feedback_id === id));
}
