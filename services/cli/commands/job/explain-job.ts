import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { toLtsError } from '../../../../shared/errors/lts-error.ts';
import type { Instance__Output } from '../../../../shared/grpc/generated/lts/v1/Instance.ts';
import type { WaitCause__Output } from '../../../../shared/grpc/generated/lts/v1/WaitCause.ts';
import type { ClientHandler } from '../../command.ts';
import type { runOptions } from '../../options/common-options.ts';
import { hasEnded, instanceName, readInstance, stateOf } from '../../runs/instances.ts';
import { formatRows } from '../../output/columns.ts';
import { formatTime, shortName } from '../../output/output.ts';
import type { Target } from '../../target.ts';

/** lts job explain: shows why a job does not run. */
export const explainJob: ClientHandler<ValuesOf<typeof runOptions>> = async ({ args, options, target, output }) => {
  const name = instanceName(args[0], options);
  const answer = await target.call('AdminService/ExplainInstance', name).catch(async (error: unknown) => {
    if (toLtsError(error).reason !== 'INSTANCE_NOT_FOUND') throw error;
    const { instance_id, job } = await readInstance(target, { ...name, follow_submit: true });
    return target.call('AdminService/ExplainInstance', { instance_id, node_group: job?.node_group ?? '' });
  });
  const state = shortName(answer.state, 'INSTANCE_STATE');
  const free =
    answer.causes.length === 0
      ? await describeState(
          target,
          await readInstance(target, { instance_id: answer.instance_id, task_id: '', node_group: '' }),
        )
      : '';
  output.data(answer, () => {
    if (answer.causes.length === 0) return free;
    // The id is empty if the store is unreachable or the tracker cannot read it yet.
    const name = answer.instance_id || `of task ${options.taskId ?? ''}`;
    const about =
      state === 'UNSPECIFIED'
        ? `the tracker cannot say whether there is a job ${name} until this is solved:`
        : `${answer.instance_id} is ${state}`;
    return `${about}\n\n${formatCauses(answer.causes)}`;
  });
  return 'ok';
};

export function formatCauses(causes: readonly WaitCause__Output[]): string {
  const rows = causes.map(({ reason, message, until }) => [
    shortName(reason, 'WAIT_REASON'),
    message,
    formatTime(until),
  ]);
  return formatRows({ head: ['cause', 'message', 'until'], rows });
}

async function describeState(target: Target, instance: Instance__Output): Promise<string> {
  const { instance_id: id, task_tracker: worker } = instance;
  const message = instance.message.split('\n')[0] ?? '';
  if (hasEnded(instance)) return `${id} has ended as ${stateOf(instance)}${message === '' ? '' : `: ${message}`}`;
  if (worker !== '')
    return `${id} is ${stateOf(instance)} on worker ${worker}${await describeWorkerProblem(target, instance)}${message === '' ? '' : `: ${message}`}`;
  return `${id} is ${stateOf(instance)}: nothing holds it back`;
}

/** Describes a problem of the run's worker, or returns ''. */
async function describeWorkerProblem(target: Target, { task_tracker: worker, job }: Instance__Output): Promise<string> {
  const { nodes } = await target.call('AdminService/ListNodes', {});
  const state = nodes.find((node) => node.node_id === worker && node.node_group === job?.node_group)?.state;
  if (state === 'NODE_STATE_LOST')
    return ', which is not connected; unless it comes back within the grace time this attempt is lost';
  if (state === 'NODE_STATE_BLOCKED') return ', where a runner blocks the thread of all runners';
  return '';
}
