import type { ValuesOf } from '../../../../shared/config/settings.js';
import { newId } from '../../../../shared/ids.js';
import { triggerFailure } from '../../../../shared/errors/trigger-failure.js';
import { systemClock } from '../../../../shared/time/clock.js';
import { dryTrigger } from '../../../../shared/rerun/dry-trigger.js';
import type { ClientHandler } from '../../command.js';
import type { triggerOptions } from './options.js';
import { definedFields } from '../../job-input/defined-fields.js';
import { paramsOf } from '../../job-input/job-from-options.js';
import { parseTime } from '../../options/parse-time.js';
import { scheduleName } from './schedule-call.js';
import { waitForRuns } from '../../runs/wait-for-results.js';
import { printPlan } from '../../output/print-plan.js';

/** lts schedule trigger: starts an extra run of a schedule. */
export const triggerSchedule: ClientHandler<ValuesOf<typeof triggerOptions>> = async ({ options, target, output }) => {
  const { param, payload, at, node } = options;
  // The id keeps a call that is redirected to another owner from starting a second run.
  const id = options.instanceId ?? newId();
  const request = definedFields({
    ...scheduleName(options),
    instance_id: id,
    ext_params: param === undefined ? undefined : paramsOf(param),
    payload: payload === undefined ? undefined : Buffer.from(payload),
    scheduled_time: at === undefined ? undefined : parseTime('--at', at, systemClock.now()),
  });
  if (options.dryRun) {
    const preview = await dryTrigger(request, (name, asked) => target.call(name, asked));
    if (!output.isJson) printPlan(output, preview);
    output.data(preview, () => '');
    output.message('nothing was changed');
    return 'ok';
  }
  const sent =
    node !== undefined
      ? target.call('ScheduleService/TriggerOnNode', { ...request, node_id: node })
      : target.call('ScheduleService/TriggerSchedule', request);
  const answer = await sent.catch((error: unknown) => {
    throw triggerFailure(error, id, `--instance-id ${id}`);
  });
  printPlan(output, output.isJson ? { warnings: answer.warnings } : answer);
  if (options.wait) return waitForRuns([answer.instance_id], options.waitTimeout, target, output);
  output.data(answer, () => ({
    head: ['instance id', 'run'],
    rows: [[answer.instance_id, answer.waits ? 'waits for the run that is still going' : 'begins']],
  }));
  return 'ok';
};
