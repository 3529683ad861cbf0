import { LtsError } from '../errors/lts-error.ts';
import type { RequestOf, ResponseOf } from '../grpc/methods.ts';
import { textsOf } from './plan.ts';

type Preview = 'ScheduleService/PreviewTrigger';

/** Returns the reply or the refusal that a trigger would get, and starts no run. */
export async function dryTrigger(
  trigger: RequestOf<'ScheduleService/TriggerSchedule'>,
  call: (name: Preview, request: RequestOf<Preview>) => Promise<ResponseOf<Preview>>,
): Promise<ResponseOf<'ScheduleService/TriggerSchedule'>> {
  const {
    node_group = '',
    task_id = '',
    scheduled_time = 0,
    payload,
    ext_params: params = {},
    sample = false,
    whole_period = false,
  } = trigger;
  const own_data = payload !== undefined || Object.keys(params).length > 0;
  const { plan, refusal } = await call('ScheduleService/PreviewTrigger', {
    node_group,
    task_id,
    scheduled_time,
    own_data,
    sample,
    whole_period,
  });
  if (refusal) throw new LtsError('NOT_CHANGEABLE', refusal);
  return { instance_id: '', waits: false, warnings: textsOf(plan), plan };
}
