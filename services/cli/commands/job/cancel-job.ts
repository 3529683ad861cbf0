import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { CancelJobResponse__Output } from '../../../../shared/grpc/generated/lts/v1/CancelJobResponse.ts';
import type { ClientHandler } from '../../command.ts';
import type { cancelOptions } from './options.ts';
import type { ExitName } from '../../exit-codes.ts';
import { hasEnded, type InstanceName, instanceName, readInstance, stateOf } from '../../runs/instances.ts';
import { cancelMatching, hasFilter } from './cancel-matching.ts';
import { type Output, shortName } from '../../output/output.ts';
import type { Target } from '../../target.ts';

/** lts job cancel: cancels waiting jobs at once and asks the workers of running ones to stop. */
export const cancelJob: ClientHandler<ValuesOf<typeof cancelOptions>> = async (call) => {
  const { args, options, target, output } = call;
  if (hasFilter(options)) return cancelMatching(call);
  const name = instanceName(args[0], options);
  // Requests are routed by group, so a cancel by id alone reads the group first.
  if (name.node_group === '') name.node_group = (await readInstance(target, name)).job?.node_group ?? '';
  const request = name.instance_id === '' ? name : { ...name, task_id: '' };
  let answer: CancelJobResponse__Output;
  try {
    answer = await target.call('JobService/CancelJob', { ...request, skip_handlers: options.skipHandlers });
  } catch (error) {
    if (!(error instanceof LtsError) || error.reason !== 'INSTANCE_NOT_FOUND') throw error;
    return reportAlreadyEnded(name, target, output);
  }
  const outcome = shortName(answer.outcome, 'CANCEL_OUTCOME');
  output.data(answer, () => ({
    head: ['instance id', 'outcome'],
    rows: answer.instance_ids.map((id) => [id, outcome]),
  }));
  const further = Number(answer.instance_count) - answer.instance_ids.length;
  if (further > 0) output.message(`and ${further} further instances`);
  if (answer.more)
    output.message('very many runs were waiting: the others are being cancelled now, and none of them will start');
  if (answer.instance_ids.length === 0) output.message(outcome);
  return 'ok';
};

/** Reports the newest run after a cancel by task found no live one. Throws INSTANCE_NOT_FOUND. */
async function reportAlreadyEnded(name: InstanceName, target: Target, output: Output): Promise<ExitName> {
  const instance = await readInstance(target, name);
  if (!hasEnded(instance))
    throw new LtsError(
      'INSTANCE_NOT_FOUND',
      `task ${instance.job?.task_id ?? name.task_id} was submitted again in the meantime; repeat the command to cancel the new run`,
    );
  const answer = { outcome: 'CANCEL_OUTCOME_ALREADY_ENDED', instance_ids: [instance.instance_id] };
  output.data(answer, () => ({
    head: ['instance id', 'outcome'],
    rows: answer.instance_ids.map((id) => [id, 'ALREADY_ENDED']),
  }));
  output.message(`task ${instance.job?.task_id ?? name.task_id} has already ended as ${stateOf(instance)}`);
  return 'ok';
}
