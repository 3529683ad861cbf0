import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import type { Reason } from '../../../shared/errors/reasons.ts';
import type { EndTaskRequest__Output } from '../../../shared/grpc/generated/lts/v1/EndTaskRequest.ts';
import type { ExchangeAnswer } from '../../../shared/grpc/generated/lts/v1/ExchangeAnswer.ts';
import type { ExchangeError } from '../../../shared/grpc/generated/lts/v1/ExchangeError.ts';
import type { ExchangeTasksRequest__Output } from '../../../shared/grpc/generated/lts/v1/ExchangeTasksRequest.ts';
import type { ExchangeTasksResponse } from '../../../shared/grpc/generated/lts/v1/ExchangeTasksResponse.ts';
import type { ExtendTaskRequest__Output } from '../../../shared/grpc/generated/lts/v1/ExtendTaskRequest.ts';
import type { TakeTasksRequest__Output } from '../../../shared/grpc/generated/lts/v1/TakeTasksRequest.ts';
import { refuse } from '../../../shared/job/field-checks.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import type { Polled } from '../core/dispatch/polling/polling-workers.ts';
import type { RawTask } from '../core/dispatch/worker-session.ts';

/** The single calls by which a worker that polls reports on an attempt. */
export interface Reports {
  EndTask: (request: EndTaskRequest__Output) => Promise<ExchangeAnswer>;
  ExtendTask: (request: ExtendTaskRequest__Output) => Promise<ExchangeAnswer>;
}

type Node = Pick<ExchangeTasksRequest__Output, 'node_group' | 'node_id'>;
type Exchanged = Omit<ExchangeTasksResponse, 'tasks'> & { tasks?: RawTask[] };

const maxItems = 1_000;
const maxLogLines = 10_000;
/** Time for which tasks, whose leases run already, wait for slow items of their call. The caller repeats those. */
const maxTaskDelayMs = 250;
const unanswered = { error: errorOf(new LtsError('LOADING', 'the item is not stored yet; send it again')) };

/** Makes the single calls of an exchange side by side, so that its ends and starts share a commit. */
export async function exchangeTasks(
  request: ExchangeTasksRequest__Output,
  reports: Reports,
  take: (poll: TakeTasksRequest__Output) => Promise<Polled>,
  clock: Clock,
): Promise<Exchanged> {
  checkSize(request);
  const { poll, ends, extends: extensions } = request;
  if (ends.length + extensions.length === 0) return poll ? take(ofNode(request, poll)) : {};
  const answer = async <Item extends Node, Answer>(
    call: (item: Item) => Promise<Answer>,
    item: Item,
  ): Promise<Answer | { error: ExchangeError }> => {
    try {
      return await call(ofNode(request, item));
    } catch (error) {
      return { error: errorOf(error) };
    }
  };
  const calls = [
    ...ends.map((end) => answer(reports.EndTask, end)),
    ...extensions.map((extension) => answer(reports.ExtendTask, extension)),
  ];
  const answers = calls.map((): ExchangeAnswer => unanswered);
  const answered = Promise.all(calls.map(async (call, index) => (answers[index] = await call)));
  const taken = poll ? await answer(take, { ...poll, wait: 0 }) : { tasks: [] };
  const polled = 'error' in taken ? { tasks: [], poll_error: taken.error } : taken;
  await new Promise<void>((resolve) => {
    const timer = polled.tasks.length > 0 ? clock.after(maxTaskDelayMs, resolve) : undefined;
    void answered.then(() => resolve(timer?.cancel()));
  });
  return { ...polled, ends: answers.slice(0, ends.length), extends: answers.slice(ends.length) };
}

function checkSize(request: ExchangeTasksRequest__Output): void {
  for (const name of ['ends', 'extends'] as const)
    if (request[name].length > maxItems) refuse(name, request[name], 'send at most 1,000 in one call');
  const lines = [...request.ends, ...request.extends].reduce((sum, { logs }) => sum + logs.length, 0);
  if (lines > maxLogLines) refuse('logs', `${lines} lines`, 'send at most 10,000 in one call');
}

/** Gives an item the group and node of its call. Only that group has passed the check of rights. */
function ofNode<Item extends Node>(call: Node, item: Item): Item {
  for (const name of ['node_group', 'node_id'] as const)
    if (item[name] !== '' && item[name] !== call[name]) refuse(name, item[name], 'leave it out of the items');
  return { ...item, node_group: call.node_group, node_id: call.node_id };
}

function errorOf(error: unknown): ExchangeError {
  const { reason, message } = toLtsError(error);
  const refusals: readonly Reason[] = ['INVALID_ARGUMENT', 'ATTEMPT_FOREIGN', 'INSTANCE_NOT_FOUND'];
  return { reason, message, retryable: !refusals.includes(reason) };
}
