import { LtsError } from '../errors/lts-error.js';
import type { RequestOf, ResponseOf } from '../grpc/methods.js';
import { textsOf } from './plan.js';

type Preview = 'ScheduleService/PreviewTrigger';

/**
 * Returns the reply or the refusal that a trigger would get. No release of a server starts a run for this call. Call it
 * before each sample too, since older servers would take that for the run of its period.
 */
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
  } = trigger;
  const own_data = payload !== undefined || Object.keys(params).length > 0;
  const {
    plan,
    refusal,
    sample: isConfirmed,
  } = await call('ScheduleService/PreviewTrigger', {
    node_group,
    task_id,
    scheduled_time,
    own_data,
    sample,
  });
  if (sample && !isConfirmed)
    throw new LtsError(
      'OLDER_TRACKER',
      'sample needs all JobTrackers and gateways on version 0.25.0 or newer; update them',
    );
  if (refusal) throw new LtsError('NOT_CHANGEABLE', refusal);
  return { instance_id: '', waits: false, warnings: textsOf(plan), plan };
}
