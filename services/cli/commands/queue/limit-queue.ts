import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { GroupLimits } from '../../../../shared/grpc/generated/lts/v1/GroupLimits.ts';
import { givenFields } from '../../../../shared/job/given-fields.ts';
import { typeLimitChecks } from '../../../../shared/job/limit-fields.ts';
import { inNamespace } from '../../../../shared/namespace/names.ts';
import type { ClientHandler } from '../../command.ts';
import { UsageError } from '../../usage-error.ts';
import { type AllLimits, limitFields, retentionRows, typeRows } from './limit-text.ts';
import type { queueLimitOptions } from './options.ts';
import { formatRecord, type Output } from '../../output/output.ts';
import type { Target } from '../../target.ts';

/** lts queue limit: sets or removes limits of a group. Without options it shows the present ones. */
export const limitQueue: ClientHandler<ValuesOf<typeof queueLimitOptions>> = async ({
  args,
  options,
  target,
  output,
}) => {
  const group = inNamespace(target.namespace, args[0] ?? '');
  const limits = limitFields({
    backlog: options.backlog,
    max_running: options.maxRunning,
    starts_per_second: options.startsPerSecond,
    key_max_running: options.keyMaxRunning,
    key_starts_per_second: options.keyStartsPerSecond,
    key_in_order: options.keyInOrder,
    even_starts: options.evenStarts,
    erase_after: options.eraseAfter,
    keep_for: options.keepFor,
    keep_failed_for: options.keepFailedFor,
  });
  const { type } = options;
  const other = Object.keys(limits).find((name) => !(name in typeLimitChecks));
  if (type !== undefined && other !== undefined)
    throw new UsageError(`--${other.replaceAll('_', '-')} belongs to the whole group; leave out --type`);
  const change = type === undefined ? limits : { types: { [type]: limits } };
  const isRead = Object.keys(limits).length === 0;
  printLimits(output, group, isRead ? await readLimits(target, group) : await setLimits(target, group, change));
  return 'ok';
};

export function printLimits(output: Output, group: string, all: AllLimits & { warning?: string }): void {
  if (all.warning) output.message(`warning: ${all.warning}`);
  const { limits: held, declared_limits: declared } = all;
  output.data(givenFields({ ...held, declared_limits: declared }), () =>
    formatRecord([
      ['group', group],
      ['paused', held?.paused === true ? 'yes' : ''],
      ['backlog', held?.backlog ?? 'none'],
      ['max running', held?.max_running ?? 'none'],
      ['starts per second', held?.starts_per_second ?? 'none'],
      ['max running per key', held?.key_max_running ?? ''],
      ['starts per second per key', held?.key_starts_per_second ?? ''],
      ['even starts', held?.even_starts === false ? 'no' : ''],
      ['keys in order', held?.key_in_order === true ? 'yes' : ''],
      ...retentionRows(held),
      ...typeRows(all),
    ]),
  );
}

export async function setLimits(target: Target, group: string, limits: GroupLimits): Promise<AllLimits> {
  return target.call('AdminService/SetGroupLimits', { node_group: group, limits });
}

async function readLimits(target: Target, group: string): Promise<AllLimits> {
  const { queues, missing } = await target.call('AdminService/ListQueues', { node_group: group });
  const found = queues.find(({ node_group: name }) => name === group);
  // A tracker that did not answer may own the group.
  if (found === undefined && missing.length > 0)
    throw new LtsError(
      'NO_TRACKER',
      `this server does not know the limits of group ${group}, and ${missing.join(', ')} did not answer; try again, or ask a gateway`,
    );
  return found ?? { limits: null, declared_limits: {} };
}
