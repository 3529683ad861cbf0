import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { UsageError } from '../../usage-error.ts';
import type { ResponseOf } from '../../../../shared/grpc/methods.ts';
import { timesOfPeriods } from '../../../../shared/rerun/period-times.ts';
import { derivedId, newId, timeOfId } from '../../../../shared/ids.ts';
import { triggerFailure } from '../../../../shared/errors/trigger-failure.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import { dryTrigger } from '../../../../shared/rerun/dry-trigger.ts';
import type { ClientCall, ClientHandler } from '../../command.ts';
import type { triggerOptions } from './options.ts';
import { definedFields } from '../../job-input/defined-fields.ts';
import { paramsOf } from '../../job-input/job-from-options.ts';
import { parseTime } from '../../options/parse-time.ts';
import { scheduleName } from './schedule-call.ts';
import { waitForRuns } from '../../runs/wait-for-results.ts';
import { printPlan } from '../../output/print-plan.ts';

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
