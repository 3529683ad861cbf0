import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { invalidField, messageOf, toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { Output } from '../../output/output.ts';
import type { Target } from '../../target.ts';
import { StepLogs } from './step-logs.ts';
import { LogReader } from './log-reader.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../command.ts';
import { exitOfError } from '../../exit-codes.ts';
import type { logsOptions } from './options.ts';
import { counted } from '../../../../shared/text/counted.ts';
import { hasEnded, instanceName, readInstance } from '../../runs/instances.ts';

const followPollMs = 500;
const lateLinesMs = 200;
const maxNamedParts = 5;

/** Points to the logs of a failed run's shards and parts, which hold its cause. */
async function nameFailedParts(run: Instance__Output, target: Target, output: Output): Promise<void> {
  if (run.state !== 'INSTANCE_STATE_FAILED' || run.job?.workflow) return;
  const { instances } = await target.call('AdminService/ListInstances', {
    node_group: run.job?.node_group ?? '',
    parent: run.instance_id,
    states: ['INSTANCE_STATE_FAILED', 'INSTANCE_STATE_LOST'],
    page_size: maxNamedParts,
  });
  for (const { instance_id, job } of instances)
    output.message(`${job?.task_id} has failed, and has its own log: lts job logs ${instance_id}`);
}

/** lts job logs: prints the log of a run, oldest line first. With -o json it prints JSON lines. */
export const showLogs: ClientHandler<ValuesOf<typeof logsOptions>> = async ({ args, options, target, output }) => {
  if (options.after !== undefined && options.last !== undefined)
    throw invalidField('after', 'give --after or --last, not both');
  const name = instanceName(args[0], options);
  const { instance_id: instanceId } = await readInstance(target, { ...name, follow_submit: true });
  const reader = new LogReader(instanceId, options.attempt ?? 0, target, output);
  if (options.last !== undefined) await reader.skipTo(options.last);
  if (options.after !== undefined) reader.skipPast(options.after);
  const steps = new StepLogs(target, output, options.last);
  const printNew = async (): Promise<Instance__Output> => {
    // Read the state before the lines, so that lines stored together with the end are not missed.
    const instance = await readInstance(target, { instance_id: instanceId, task_id: '', node_group: '' });
    // Under load, the last lines are stored after the end.
    if (options.follow && hasEnded(instance)) await systemClock.sleep(lateLinesMs);
    await reader.printNew();
    if (options.attempt === undefined && options.after === undefined) await steps.printNew(instance);
    return instance;
  };
  // The first read is not repeated, since it may have a wrong address.
  let instance = await printNew();
  while (options.follow && !hasEnded(instance)) instance = await nextAnswer(printNew, output);
  if ((options.attempt ?? 0) > instance.attempt)
    output.message(`there is no attempt ${options.attempt}: the job has had ${counted(instance.attempt, 'attempt')}`);
  await nameFailedParts(instance, target, output);
  return 'ok';
};

/** Reads after a pause, and again for as long as the trackers are away. */
async function nextAnswer<T>(read: () => Promise<T>, output: Output): Promise<T> {
  for (let tries = 1; ; tries++) {
    await systemClock.sleep(followPollMs);
    try {
      return await read();
    } catch (error) {
      const isAway = ['unavailable', 'timeout'].includes(exitOfError(error));
      if (!isAway && toLtsError(error).reason !== 'CANCELLED') throw error;
      if (tries === 1) output.message(`still following, although a read has failed: ${messageOf(error)}`);
    }
  }
}
