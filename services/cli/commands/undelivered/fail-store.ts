import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { ClientHandler } from '../../command.ts';
import type { failStoreListOptions } from './options.ts';
import { formatTime, type Output } from '../../output/output.ts';
import type { Target } from '../../target.ts';
import { exitOfResend, maxListed } from './resend.ts';

/** lts failstore list: lists the entries that the gateway keeps on its disk. */
export const listFailStore: ClientHandler<ValuesOf<typeof failStoreListOptions>> = async ({
  options,
  target,
  output,
}) => {
  const request = { dead_only: options.dead, page_size: options.limit };
  const answer = await target.call('FailStoreService/ListEntries', request);
  output.data(answer, () => ({
    head: ['entry', 'kind', 'task id', 'group', 'instance id', 'stored', 'tries', 'dead', 'taken from', 'last error'],
    rows: answer.entries.map((entry) => [
      entry.entry_id,
      entry.kind,
      entry.task_id,
      entry.node_group,
      entry.instance_id,
      formatTime(entry.stored_at),
      entry.tries,
      entry.dead ? 'yes' : '',
      entry.taken_from,
      entry.last_error,
    ]),
  }));
  if (answer.entries.length < answer.total)
    output.message(`${answer.entries.length} of ${answer.total} entries; see --limit`);
  return 'ok';
};

/** lts failstore resend: sends dead entries again. */
export const resendFailStore: ClientHandler<object> = async ({ args, target, output }) => {
  const ids = args.filter((id) => id !== undefined);
  const own = target.namespace === '' ? undefined : await ownEntries(ids, target, output);
  // No ids would mean the entries of all namespaces.
  const answer =
    own?.length === 0 ? { resent: 0 } : await target.call('FailStoreService/ResendEntries', { entry_ids: own ?? ids });
  output.data(answer, () => `${answer.resent} will be sent again`);
  return exitOfResend(ids, answer.resent, { noun: 'entries', list: 'lts failstore list --dead' }, output);
};

/** Returns the dead entries of the namespace that have one of the ids, or all of them without ids. */
async function ownEntries(ids: readonly string[], target: Target, output: Output): Promise<string[]> {
  const { entries, total } = await target.call('FailStoreService/ListEntries', {
    dead_only: true,
    page_size: maxListed,
  });
  if (total > maxListed) output.message(`a namespace looks only at the first ${maxListed} of ${total} dead entries`);
  return entries.map(({ entry_id: id }) => id).filter((id) => ids.length === 0 || ids.includes(id));
}
