import type { ValuesOf } from '../../../../shared/config/settings.js';
import type { ClientHandler } from '../../command.js';
import type { runOptions } from '../../options/common-options.js';
import { shortName } from '../../output/output.js';
import { instanceName, readInstance } from '../../runs/instances.js';
import { formatCauses } from './explain-job.js';

/** lts job run-now: moves a waiting job to the front of its group. */
export const runNow: ClientHandler<ValuesOf<typeof runOptions>> = async ({ args, options, target, output }) => {
  const { instance_id: id, job } = await readInstance(target, instanceName(args[0], options));
  const answer = await target.call('JobService/RunNow', { instance_id: id, node_group: job?.node_group ?? '' });
  output.data({ instance_id: id, ...answer }, () => {
    const about = `${id} ${answer.changed ? 'was moved' : 'was not moved'}, and is ${shortName(answer.state, 'INSTANCE_STATE')}`;
    return answer.causes.length === 0 ? about : `${about}\n\n${formatCauses(answer.causes)}`;
  });
  return 'ok';
};
