import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { SignalJobRequest } from '../../../../shared/grpc/generated/lts/v1/SignalJobRequest.ts';
import { isId, newId } from '../../../../shared/ids.ts';
import type { ClientHandler } from '../../command.ts';
import { instanceName, readInstance } from '../../runs/instances.ts';
import { UsageError } from '../../usage-error.ts';
import type { messageOptions, signalOptions } from './options.ts';

/** Returns the request of the command `lts job VERB`. */
async function requestOf(
  verb: string,
  { args, options, target }: Parameters<typeof signalJob>[0],
): Promise<SignalJobRequest & { name: string }> {
  const [first, second] = args;
  const [id, name] = second === undefined && !isId(first ?? '') ? [undefined, first] : [first, second];
  if (name === undefined)
    throw new UsageError(
      `name the ${verb}: lts job ${verb} ID NAME, or lts job ${verb} --task-id TASK --group GROUP NAME`,
    );
  const run = instanceName(id, options);
  if (run.request_id) run.instance_id = (await readInstance(target, run)).instance_id;
  // Requests are routed by group.
  run.node_group ||= (await readInstance(target, run)).job?.node_group ?? '';
  return { ...run, name, value: options.value ?? '' };
}

/** lts job signal: stores a signal in a live run. */
export const signalJob: ClientHandler<ValuesOf<typeof signalOptions>> = async (call) => {
  const { name, ...request } = await requestOf('signal', call);
  const answer = await call.target.call('JobService/SignalJob', { ...request, name });
  call.output.data({ ...answer, name }, () => ({
    head: ['instance id', 'signal'],
    rows: [[answer.instance_id, name]],
  }));
  return 'ok';
};

/** lts job message: stores a message for a live durable run. */
export const sendMessage: ClientHandler<ValuesOf<typeof messageOptions>> = async (call) => {
  const request = { ...(await requestOf('message', call)), message_id: call.options.messageId ?? newId() };
  const answer = await call.target.call('JobService/SendMessage', request);
  const { name, message_id } = request;
  call.output.data({ ...answer, name, message_id }, () => ({
    head: ['instance id', 'message', 'message id', 'outcome'],
    rows: [[answer.instance_id, name, message_id, answer.duplicate ? 'duplicate, ignored' : 'stored']],
  }));
  return 'ok';
};
