import { expect, it } from 'vitest';
import { JobIds, ownIdOf } from './job-ids.ts';

it('gives a job its own id, if that is an int32', () => {
  const own = (text: string): number | undefined => ownIdOf({ 'xxl.job_id': text });
  expect(['7', '2147483647'].map(own)).toEqual([7, 2_147_483_647]);
  expect(['2147483648', '-1', '1e3', ''].map(own)).toEqual([undefined, undefined, undefined, undefined]);
});

it('lets runs that share an id take turns in their order', () => {
  const ids = new JobIds();
  const [first, ...others] = [[7], [7, 8], [8], [9], []].map((each) => ids.enqueue(each, () => undefined));
  expect(others.map((turn) => turn.isDue())).toEqual([false, false, true, true]);
  first?.end();
  expect(others.map((turn) => turn.isDue())).toEqual([true, false, true, true]);
});

it('reuses the lowest spare id, except that of a killed run', () => {
  const ids = new JobIds();
  const [ended, killed] = [ids.takeSpare(), ids.takeSpare()];
  ids.release(ended);
  ids.release(killed, true);
  expect([ids.takeSpare(), ids.takeSpare()]).toEqual([1_000_000_000, 1_000_000_002]);
});
