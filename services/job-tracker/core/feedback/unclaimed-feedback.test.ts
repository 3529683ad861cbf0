import { expect, it } from 'vitest';
import { type Logger, silentLogger } from '../../../../shared/log/logger.ts';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import { UnclaimedFeedback } from './unclaimed-feedback.ts';

const minute = 60_000;

it('reports a group without a receiver once after five minutes, and again only after it had a receiver', async () => {
  const clock = new VirtualClock();
  const receivers = new Set(['served']);
  const counts = [
    { submitNodeGroup: 'lonely', owed: 5, dead: 2 },
    { submitNodeGroup: 'served', owed: 9, dead: 0 },
    { submitNodeGroup: 'all dead', owed: 3, dead: 3 },
  ];
  const told: object[] = [];
  const log: Logger = {
    ...silentLogger,
    warn: (event: string, fields: object = {}) => void told.push({ event, ...fields }),
  };
  const unclaimed = new UnclaimedFeedback(
    { status: { countFeedback: () => Promise.resolve(counts) } },
    { hasReceiver: (group) => receivers.has(group) },
    clock,
    log,
  );
  const since = clock.now();
  const pass = async (minutes: number): Promise<void> => {
    for (let i = 0; i < minutes; i++) {
      await unclaimed.check();
      await clock.advance(minute);
    }
    await unclaimed.check();
  };
  await pass(4);
  expect([told, unclaimed.all()]).toEqual([[], []]);
  await pass(3);
  expect(told).toEqual([{ event: 'feedback.unclaimed', group: 'lonely', owed: 3, since }]);
  expect(unclaimed.all()).toEqual([{ submitNodeGroup: 'lonely', owed: 3, since }]);
  receivers.add('lonely');
  await pass(1);
  expect(unclaimed.all()).toEqual([]);
  receivers.delete('lonely');
  await pass(4);
  expect(told).toHaveLength(1);
  await pass(2);
  expect(told).toHaveLength(2);
});

it('reports no group whose results are being taken', async () => {
  const clock = new VirtualClock();
  let owed = 20;
  const status = { countFeedback: () => Promise.resolve([{ submitNodeGroup: 'polled', owed: owed--, dead: 0 }]) };
  const unclaimed = new UnclaimedFeedback({ status }, { hasReceiver: () => false }, clock, silentLogger);
  for (let minutes = 0; minutes < 10; minutes++) await unclaimed.check().then(() => clock.advance(minute));
  expect(unclaimed.all()).toEqual([]);
});

it('forgets its reports when another tracker takes over', async () => {
  const clock = new VirtualClock();
  const counts = [{ submitNodeGroup: 'lonely', owed: 5, dead: 0 }];
  const unclaimed = new UnclaimedFeedback(
    { status: { countFeedback: () => Promise.resolve(counts) } },
    { hasReceiver: () => false },
    clock,
    silentLogger,
  );
  await unclaimed.check();
  await clock.advance(6 * minute);
  await unclaimed.check();
  expect(unclaimed.all()).toHaveLength(1);
  unclaimed.forget();
  expect(unclaimed.all()).toEqual([]);
});

it('continues after a failed read', async () => {
  const told: string[] = [];
  const log: Logger = { ...silentLogger, warn: (event: string) => void told.push(event) };
  const unclaimed = new UnclaimedFeedback(
    { status: { countFeedback: () => Promise.reject(new Error('no')) } },
    { hasReceiver: () => false },
    new VirtualClock(),
    log,
  );
  await unclaimed.check();
  await unclaimed.check();
  expect(told).toEqual(['store.failed', 'store.failed']);
});
