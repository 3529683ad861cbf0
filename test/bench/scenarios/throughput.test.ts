import { expect, test } from 'vitest';
import type { Contender, Work } from '../contender.ts';
import { readOptions } from '../options.ts';
import { throughput } from './throughput.ts';

const nothing = (): Promise<never> => Promise.reject(new Error('it is not to be started'));
const contender: Contender = { name: 'a', fastestInFlight: 7, start: nothing, run: nothing, stop: nothing };

function workWith(...args: string[]): Work {
  const options = readOptions(['--scenario', 'throughput', ...args]);
  if (options === undefined) throw new Error('it asked for help');
  return throughput.work(options, contender);
}

test('each contender has its own calls in flight unless they are given or each call has one job', () => {
  expect(workWith().inFlight).toBe(7);
  expect(workWith('--in-flight', '3').inFlight).toBe(3);
  expect(workWith('--batch', '1').inFlight).toBe(64);
});

test('as many jobs warm up as are measured, at most 30,000', () => {
  expect(workWith('--jobs', '5000').warmUp).toBe(5_000);
  expect(workWith().warmUp).toBe(30_000);
  expect(workWith('--warm-up', '0').warmUp).toBe(0);
});
