import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { ClientHandler } from '../../command.ts';
import type { runNowOptions } from './options.ts';
import { runBackoffsNow } from './run-backoffs-now.ts';
import { shortName } from '../../output/output.ts';
import { instanceName, readInstance } from '../../runs/instances.ts';
import { formatCauses } from './explain-job.ts';

/** lts job run-now: moves a waiting job to the front of its group. */
export const runNow: ClientHandler<ValuesOf<typeof runNowOptions>> = async (call) => {
  const { args, options, target, output } = call;
  if (options.inBackoff || options.dryRun || options.type !== undefined) return runBackoffsNow(call);
  const { instance_id: id, job } = await readInstance(target, instanceName(args[0], options));
  const answer = await target.call('JobService/RunNow', { instance_id: id, node_group: job?.node_group ?? '' });
  output.data({ instance_id: id, ...answer }, () => {
    const about = `${id} ${answer.changed ? 'was moved' : 'was not moved'}, and is ${shortName(answer.state, 'INSTANCE_STATE')}`;
    return answer.causes.length === 0 ? about : `${about}\n\n${formatCauses(answer.causes)}`;
  });
  return 'ok';
};
