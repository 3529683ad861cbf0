import type { ValuesOf } from '../../../../shared/config/settings.js';
import { UsageError } from '../../usage-error.js';
import type { ResponseOf } from '../../../../shared/grpc/methods.js';
import { timesOfPeriods } from '../../../../shared/rerun/period-times.js';
import { derivedId, newId, timeOfId } from '../../../../shared/ids.js';
import { triggerFailure } from '../../../../shared/errors/trigger-failure.js';
import { systemClock } from '../../../../shared/time/clock.js';
import { dryTrigger } from '../../../../shared/rerun/dry-trigger.js';
import type { ClientCall, ClientHandler } from '../../command.js';
import type { triggerOptions } from './options.js';
import { definedFields } from '../../job-input/defined-fields.js';
import { paramsOf } from '../../job-input/job-from-options.js';
import { parseTime } from '../../options/parse-time.js';
import { scheduleName } from './schedule-call.js';
import { waitForRuns } from '../../runs/wait-for-results.js';
import { printPlan } from '../../output/print-plan.js';

type Options = ValuesOf<typeof triggerOptions>;
type Answer = ResponseOf<'ScheduleService/TriggerSchedule'>;

/** lts schedule trigger: starts an extra run of a schedule, or one for each period of a range. */
export const triggerSchedule: ClientHandler<Options> = async (call) => {
  const { options, target, output } = call;
  const { at, period } = options;
  if (at !== undefined && period !== undefined) throw new UsageError('give only one of --at, --period');
  const times =
    period === undefined
      ? [at === undefined ? undefined : parseTime('--at', at, systemClock.now())]
      : await timesOfPeriods({ ...scheduleName(options), period }, (name, asked) => target.call(name, asked));
  // The id keeps a call that is redirected to another owner from starting a second run.
  const id = options.instanceId ?? newId();
  const answers: Answer[] = [];
  for (const time of times) {
    const own = answers.length === 0 ? id : derivedId(`trigger ${id} ${answers.length}`, timeOfId(id));
    const answer = await triggerOne(call, own, time).catch((error: unknown) => {
      if (options.dryRun) throw error;
      if (answers.length > 0)
        output.message(
          `${answers.length} of ${times.length} were started; to start the others, repeat the command with --instance-id ${id}`,
        );
      throw triggerFailure(error, own, `--instance-id ${id}`);
    });
    if (!(options.dryRun && output.isJson)) printPlan(output, output.isJson ? { warnings: answer.warnings } : answer);
    answers.push(answer);
  }
  if (options.wait && !options.dryRun)
    return waitForRuns(
      answers.map(({ instance_id: run }) => run),
      options.waitTimeout,
      target,
      output,
    );
  const rows = answers.map(({ instance_id: run, waits }) => [
    run,
    waits ? 'waits for the run that is still going' : 'begins',
  ]);
  output.data(period?.includes('..') ? answers : answers[0], () =>
    options.dryRun ? '' : { head: ['instance id', 'run'], rows },
  );
  if (options.dryRun) output.message('nothing was changed');
  return 'ok';
};

async function triggerOne(
  { options, target }: ClientCall<Options>,
  id: string,
  time: number | undefined,
): Promise<Answer> {
  const { param, payload, node } = options;
  const request = definedFields({
    ...scheduleName(options),
    instance_id: id,
    ext_params: param === undefined ? undefined : paramsOf(param),
    payload: payload === undefined ? undefined : Buffer.from(payload),
    scheduled_time: time,
    sample: options.sample,
    whole_period: options.wholePeriod,
  });
  if (options.dryRun) return dryTrigger(request, (name, asked) => target.call(name, asked));
  return node !== undefined
    ? target.call('ScheduleService/TriggerOnNode', { ...request, node_id: node })
    : target.call('ScheduleService/TriggerSchedule', request);
}
