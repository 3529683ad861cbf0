import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { ReceivedOf, ReplyOf } from '../../../../shared/grpc/methods.ts';
import { pageSize } from '../../../../shared/grpc/pages.ts';
import { newId } from '../../../../shared/ids.ts';
import { listOf, matching, refuse } from '../../../../shared/job/field-checks.ts';
import { maxSignals, maxUnreadMessages, messageIdCheck, signalNameCheck } from '../../../../shared/job/run-state.ts';
import { findInstance } from '../../core/reads/find-instance.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import type { EarlierRuns } from './earlier-runs.ts';
import { commit } from './pass-signals.ts';
import { findReceiver, type RunStateDeps } from './run-state.ts';

export type MessageDeps = RunStateDeps & { store: WithStatus<'listMessages'> };

/** Stores a message. The store answers for an ended run too, so that a sender can repeat the message that has ended it. */
export async function sendMessage(
  deps: MessageDeps & { earlierRuns: EarlierRuns },
  request: ReceivedOf<'JobService/SendMessage'>,
): Promise<ReplyOf<'JobService/SendMessage'>> {
  const { node_group: nodeGroup, name, value } = request;
  const messageId = messageIdCheck(request.message_id || newId(), 'message_id') as string;
  const row = await findReceiver(deps, request);
  const { id, type } = row;
  if (request.job_type !== undefined) requirePassing(row, request.job_type);
  if (type.startsWith('lts.'))
    throw new LtsError(
      'NOT_CHANGEABLE',
      `run ${id} has the type ${type}, which receives no messages; name the run of a durable runner, or send a signal`,
    );
  const earlierIds = row.passesMessages ? await deps.earlierRuns.idsBefore(row) : undefined;
  const execution = deps.groups.executions.get(id);
  // The run has counted its unread messages, so this one belongs to the next run.
  if (execution?.passingMessages) {
    await execution.passingMessages;
    return sendMessage(deps, request);
  }
  const [partition, at] = [deps.ownership.require(nodeGroup), deps.clock.now()];
  const message = { partition, nodeGroup, id, name, messageId, value, at, earlierIds };
  const { result } = await commit(deps, { kind: 'message', ...message });
  // The run has ended since it was found, and its task may have a next one.
  if (result === 'refused' && row.passesMessages && row.endedAt === 0) return sendMessage(deps, request);
  if (result === 'refused') throw new LtsError('NOT_CHANGEABLE', `run ${id} has ended; it takes no message`);
  if (result === 'full')
    throw new LtsError(
      'BACKLOG_FULL',
      `run ${id} has ${maxUnreadMessages} unread messages; send this one when it has received some`,
    );
  if (result === 'woke') deps.follow.woke(partition, at);
  return {
    instance_id: id,
    duplicate: result === 'known',
    ...(request.job_type !== undefined && { has_checked_type: true }),
  };
}

/** Refuses a live run that is not that of `sendOrStart` for this type. */
function requirePassing({ id, type, endedAt, passesMessages }: InstanceRow, wantedType: string): void {
  if (endedAt > 0) return;
  if (type !== wantedType)
    refuse(
      'job_type',
      wantedType,
      `the task has the live run ${id} of type ${type}; give each type task ids of its own`,
    );
  if (!passesMessages)
    throw new LtsError(
      'INVALID_ARGUMENT',
      `run ${id} was not started by sendOrStart, so it would drop its unread messages; wait for its end, or use another task id`,
    );
}

export async function listMessages(
  deps: MessageDeps,
  request: ReceivedOf<'JobService/ListMessages'>,
): Promise<ReplyOf<'JobService/ListMessages'>> {
  const { instance_id, names, page_token: token } = request;
  listOf(signalNameCheck(false), maxSignals)(names, 'names');
  matching(/^\d{1,9}$/, 'use next_page_token of the previous page', true)(token, 'page_token');
  const limit = pageSize(request.page_size, 100, maxUnreadMessages, 'page_size');
  const { id } = await findInstance(deps, { instance_id, task_id: '', node_group: '' });
  const { rows, full } = await deps.store.status.listMessages(id, names, Number(token), limit);
  return { messages: rows, next_page_token: full ? String(rows.at(-1)?.number) : '' };
}
