import { expect, it } from 'vitest';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { triggerSchedule } from './trigger-schedule.ts';

it('repeats a trigger of unknown outcome under the id that its error names', async () => {
  const ids: string[] = [];
  const call = (_name: string, request: { instance_id: string }): Promise<never> => {
    ids.push(request.instance_id);
    return Promise.reject(new LtsError('DEADLINE_PASSED', 'no answer'));
  };
  const trigger = (instanceId?: string): Promise<unknown> =>
    triggerSchedule({ options: { taskId: 'bill', group: 'g', instanceId }, target: { call } } as never);
  const first = trigger();
  const error = { reason: 'DEADLINE_PASSED', message: expect.stringContaining(`--instance-id ${ids[0]}`) };
  await expect(first).rejects.toMatchObject(error);
  await expect(trigger(ids[0])).rejects.toMatchObject(error);
  expect(ids).toEqual([ids[0], ids[0]]);
});
