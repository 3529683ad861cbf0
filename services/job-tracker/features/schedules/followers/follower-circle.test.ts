import { expect, it } from 'vitest';
import { encodeJob } from '../../../../../shared/grpc/codecs/job-codec.ts';
import type { ScheduleRow } from '../../../store/schedule-store.ts';
import { refuseCircle } from './follower-circle.ts';

const followers: Record<string, string[]> = { b: ['x', 'c'], c: ['a'], x: ['b'] };
const status = {
  findSchedule: async (node_group: string, task_id: string): Promise<ScheduleRow | undefined> =>
    task_id in followers
      ? ({ job: encodeJob({ task_id, node_group, followers: followers[task_id] ?? [] }) } as ScheduleRow)
      : undefined,
};

it('refuses a schedule that would follow itself, with the way round, and no other', async () => {
  const check = (task_id: string, ...names: string[]): Promise<void> =>
    refuseCircle({ status }, { task_id, node_group: 'g', followers: names });
  await expect(check('a', 'new', 'b')).rejects.toThrow('for ever: a → b → c → a');
  // Others of its followers may go round: that is refused when they are made.
  await expect(check('d', 'b', 'new')).resolves.toBeUndefined();
});
