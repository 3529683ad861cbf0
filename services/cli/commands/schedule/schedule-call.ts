import type { ValuesOf } from '../../../../shared/config/settings.ts';
import type { Schedule__Output } from '../../../../shared/grpc/generated/lts/v1/Schedule.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { selectorOptions } from '../../options/common-options.ts';
import { UsageError } from '../../usage-error.ts';

/** Name of the schedule in the options. Throws UsageError. */
export function scheduleName({ taskId, group }: ValuesOf<typeof selectorOptions>): {
  task_id: string;
  node_group: string;
} {
  if (taskId === undefined || group === undefined) throw new UsageError('name the schedule: --task-id and --group');
  return { task_id: taskId, node_group: group };
}

/** Returns the schedule of an answer, which always has one. */
export function scheduleIn({ schedule }: { schedule: Schedule__Output | null }): Schedule__Output {
  if (schedule === null) throw new LtsError('INTERNAL', 'the answer holds no schedule');
  return schedule;
}
