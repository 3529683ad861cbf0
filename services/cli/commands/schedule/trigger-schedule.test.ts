import { expect, it } from 'vitest';
import { LtsError } from '../../../../shared/errors/lts-error.js';
import { triggerSchedule } from './trigger-schedule.js';

it('names the run of a trigger whose outcome is unknown', async () => {
  let id = '';
  const call = (_name: string, request: { instance_id: string }): Promise<never> => {
    id = request.instance_id;
    return Promise.reject(new LtsError('DEADLINE_PASSED', 'no answer'));
  };
  const failed = triggerSchedule({ options: { taskId: 'bill', group: 'g' }, target: { call } } as never);
  await expect(failed).rejects.toMatchObject({
    reason: 'DEADLINE_PASSED',
    message: expect.stringContaining(`lts job get ${id}`),
  });
});
