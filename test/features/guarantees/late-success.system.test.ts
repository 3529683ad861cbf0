import { expect, it } from 'vitest';
import { Payouts } from '../../harness/played/payouts.ts';
import { minuteMs } from '../../harness/played/stage.ts';

it.each([
  ['counts while no other attempt has begun', true, ['ada', 'bob']],
  ['is not assumed if none is reported', false, ['ada', 'ada', 'bob']],
])('a late success %s', async (_name, isReported, paid) => {
  const bank = await Payouts.start();
  const { stage } = bank;
  bank.slow.add('ada');
  const frozen = await bank.startWorker();
  const id = await bank.run({ type: 'pay', payload: 'ada' });
  await stage.kill(frozen);
  await stage.advance(2 * minuteMs);
  if (isReported) await bank.reportLate(frozen, id);
  bank.repair();
  await bank.startWorker();
  await bank.run({ type: 'pay', payload: 'bob', task_id: 'next' });
  expect([bank.paid, (await stage.during(stage.client.get(id))).state]).toEqual([paid, 'INSTANCE_STATE_SUCCEEDED']);
});
