import { expect, it } from 'vitest';
import { newId } from '../../../../shared/ids.ts';
import { silentLogger } from '../../../../shared/log/logger.ts';
import { VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import type { WorkerSession } from '../dispatch/worker-session.ts';
import { LogIntake } from './take-logs.ts';

function intakeFixture(): {
  clock: VirtualClock;
  writes: string[];
  acks: number[];
  log: (group: string, sequence: number, count?: number) => void;
} {
  const [clock, writes, acks] = [new VirtualClock(), [] as string[], [] as number[]];
  const intake = new LogIntake(
    {
      appendLogs: async (group, lines) => {
        writes.push(`${group} ${[...new Set(lines.map(({ text }) => text))].join()}`);
        if (group === 'broken') throw new Error('the store is away');
      },
    },
    clock,
    silentLogger,
    new Map(),
  );
  const session = {
    ackLogs: (sequence: number) => acks.push(sequence),
    flush: () => undefined,
  } as unknown as WorkerSession;
  const log = (group: string, sequence: number, count = 1): void => {
    const line = {
      instance_id: newId(),
      attempt: 1,
      at: 1,
      level: 'LOG_LEVEL_INFO',
      text: `${sequence}`,
      truncated: false,
    } as const;
    intake.take(group, session, { sequence, lines: Array.from({ length: count }, () => line) });
    intake.sweep();
  };
  return { clock, writes, acks, log };
}

it('writes a few frames at once, and gathers further ones of the group in their order', async () => {
  const { clock, writes, acks, log } = intakeFixture();
  for (let sequence = 1; sequence <= 13; sequence++) log('g', sequence);
  log('other', 14);
  await clock.advance(0);
  expect([writes.slice(9), acks.slice(9)]).toEqual([
    ['g 10', 'other 14'],
    [10, 14],
  ]);
  await clock.advance(50);
  expect([writes.slice(11), acks.slice(11)]).toEqual([['g 11,12,13'], [11, 12, 13]]);
});

it('does not hold up a worker that sends full frames', () => {
  const { writes, log } = intakeFixture();
  for (let sequence = 1; sequence <= 20; sequence++) log('g', sequence, 500);
  expect(writes).toHaveLength(20);
});

it('acknowledges no frame of a write that has failed', async () => {
  const { clock, writes, acks, log } = intakeFixture();
  for (let sequence = 1; sequence <= 13; sequence++) log('broken', sequence);
  await clock.advance(50);
  expect([writes.length, acks]).toEqual([11, []]);
});
