import type { ValuesOf } from '../../../../shared/config/settings.js';
import { isId } from '../../../../shared/ids.js';
import type { ClientHandler } from '../../command.js';
import { instanceName, readInstance } from '../../runs/instances.js';
import { UsageError } from '../../usage-error.js';
import type { signalOptions } from './options.js';

/** lts job signal: stores a signal in a live run. */
export const signalJob: ClientHandler<ValuesOf<typeof signalOptions>> = async ({ args, options, target, output }) => {
  const [first, second] = args;
  const [id, name] = second === undefined && !isId(first ?? '') ? [undefined, first] : [first, second];
  if (name === undefined)
    throw new UsageError(
      'name the signal: lts job signal ID NAME, or lts job signal --task-id TASK --group GROUP NAME',
    );
  const run = instanceName(id, options);
  if (run.request_id) run.instance_id = (await readInstance(target, run)).instance_id;
  // Requests are routed by group.
  run.node_group ||= (await readInstance(target, run)).job?.node_group ?? '';
  const answer = await target.call('JobService/SignalJob', { ...run, name, value: options.value ?? '' });
  output.data({ ...answer, name }, () => ({ head: ['instance id', 'signal'], rows: [[answer.instance_id, name]] }));
  return 'ok';
};
