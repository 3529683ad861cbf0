import { expect, it } from 'vitest';
import { VirtualClock } from '../../test/kit/virtual-clock.ts';
import { Callbacks } from './callbacks.ts';
import type { Callback } from './protocol.ts';

const batchOf = (...ids: number[]): Callback[] => ids.map((logId) => ({ logId, code: 200, message: '' }));
const anyApp = (): boolean => true;

it('takes the known runs of a batch, and refuses an unknown one for ten minutes from its first offer', async () => {
  const clock = new VirtualClock();
  const otherId = new Callbacks(clock).expect('shop', () => undefined).logId;
  await clock.advance(3_600_000);
  const [callbacks, taken] = [new Callbacks(clock), [] as Callback[]];
  const awaited = callbacks.expect('shop', (callback) => taken.push(callback));
  const batch = batchOf(otherId, awaited.logId);
  expect(callbacks.take(batch, anyApp)).toEqual([otherId]);
  awaited.close();
  await clock.advance(599_999);
  expect(callbacks.take(batch, anyApp)).toEqual([otherId]);
  await clock.advance(1);
  expect(callbacks.take(batch, anyApp)).toEqual([]);
  expect(taken).toEqual(batchOf(awaited.logId));
});

it('repeats no log id when the clock is set back', () => {
  const clock = new VirtualClock(1_800_000_000_000);
  const callbacks = new Callbacks(clock);
  const next = (): number => callbacks.expect('shop', () => undefined).logId;
  const first = next();
  clock.step(-60_000);
  expect([first, next()]).toEqual([1_800_000_000_000_000, 1_800_000_000_000_001]);
});
