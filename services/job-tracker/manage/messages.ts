import { LtsError } from '../../../shared/errors/lts-error.js';
import type { ReceivedOf, ReplyOf } from '../../../shared/grpc/methods.js';
import { pageSize } from '../../../shared/grpc/pages.js';
import { newId } from '../../../shared/ids.js';
import { listOf, matching } from '../../../shared/job/field-checks.js';
import { maxSignals, maxUnreadMessages, messageIdCheck, signalNameCheck } from '../../../shared/job/run-state.js';
import { findInstance } from '../status/find-instance.js';
import type { WithStatus } from '../store/status-store.js';
import { commit } from './pass-signals.js';
import { findReceiver, type RunStateDeps } from './run-state.js';

export type MessageDeps = RunStateDeps & { store: WithStatus<'listMessages'> };

/** Stores a message. The store answers for an ended run too, so that a sender can repeat the message that has ended it. */
export async function sendMessage(
  deps: MessageDeps,
  request: ReceivedOf<'JobService/SendMessage'>,
): Promise<ReplyOf<'JobService/SendMessage'>> {
  const { node_group: nodeGroup, name, value } = request;
  const messageId = messageIdCheck(request.message_id || newId(), 'message_id') as string;
  const { id, type } = await findReceiver(deps, request);
  if (type.startsWith('lts.'))
    throw new LtsError(
      'NOT_CHANGEABLE',
      `run ${id} has the type ${type}, which receives no messages; name the run of a durable runner, or send a signal`,
    );
  const [partition, at] = [deps.ownership.require(nodeGroup), deps.clock.now()];
  const { result } = await commit(deps, { kind: 'message', partition, nodeGroup, id, name, messageId, value, at });
  if (result === 'refused') throw new LtsError('NOT_CHANGEABLE', `run ${id} has ended; it takes no message`);
  if (result === 'full')
    throw new LtsError(
      'BACKLOG_FULL',
      `run ${id} has ${maxUnreadMessages} unread messages; send this one when it has received some`,
    );
  if (result === 'woke') deps.follow.woke(partition, at);
  return { instance_id: id, duplicate: result === 'known' };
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
