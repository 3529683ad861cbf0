import { expect, it } from 'vitest';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { backfillSchedule } from './schedule-periods.ts';

it.each([
  ['DEADLINE_PASSED', false, /^failed; .*safe only without --again$/],
  ['DEADLINE_PASSED', true, /^failed$/],
  ['NOT_FOUND', false, /^failed$/],
] as const)('a backfill warns only if its runs may exist: %s, dry run %s', async (reason, dryRun, message) => {
  const call = (): Promise<never> => Promise.reject(new LtsError(reason, 'failed'));
  const options = { taskId: 'bill', group: 'g', from: '-7d', dryRun };
  await expect(backfillSchedule({ options, target: { call } } as never)).rejects.toMatchObject({
    reason,
    message: expect.stringMatching(message),
  });
});

it.each([
  [[], 'ok'],
  [[1], 'refused'],
])('a backfill with the unknown times %j exits as %s', async (unknown, exit) => {
  const reply = {
    scheduled_times: [2],
    instance_ids: ['a'],
    periods: [],
    skipped: 0,
    warnings: [],
    unknown_times: unknown,
  };
  const [target, output] = [{ call: () => Promise.resolve(reply) }, { data() {}, message() {} }];
  const options = { taskId: 'bill', group: 'g', from: '-7d' };
  expect(await backfillSchedule({ options, target, output } as never)).toBe(exit);
});
