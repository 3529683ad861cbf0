import { expect, it } from 'vitest';
import { VirtualClock } from '../../../test/kit/virtual-clock.ts';
import { Callers } from '../login/callers.ts';
import type { Gateway } from '../rpc/gateway.ts';
import { type UnaryMethod, unaryMethods } from '../../../shared/json-api/methods.ts';
import { Polls } from './polls.ts';

/** Watches a method whose calls take this long, and records when each of them begins. */
async function watching(name: string, takesMs: number): Promise<{ polls: Polls; clock: VirtualClock; at: number[] }> {
  const clock = new VirtualClock();
  const from = clock.monotonic();
  const at: number[] = [];
  const call = async (): Promise<Buffer> => {
    at.push(clock.monotonic() - from);
    await clock.sleep(takesMs);
    return Buffer.alloc(0);
  };
  const gateway = { call } as unknown as Gateway;
  const polls = new Polls(gateway, clock);
  const caller = await new Callers(gateway, clock, false).callerOf(undefined);
  polls.watch(caller, unaryMethods.get(`/lts.v1.${name}`) as UnaryMethod, Buffer.alloc(0), () => undefined);
  return { polls, clock, at };
}

it('repeats a list at once after a change, and then as rarely as before', async () => {
  const { polls, clock, at } = await watching('ScheduleService/ListSchedules', 10);
  await clock.advance(1_000);
  polls.pollSoon();
  await clock.advance(6_000);
  expect(at).toEqual([0, 1_000, 6_010]);
});

it('repeats a call that was under way during the change', async () => {
  const { polls, clock, at } = await watching('ScheduleService/ListSchedules', 10);
  polls.pollSoon();
  await clock.advance(1_000);
  expect(at).toEqual([0, 210]);
});

it.each([
  ['AdminService/ListInstances', [0, 600, 1_200, 1_800]],
  ['StatisticsService/ListFailures', [0]],
])('lets %s rest, however many changes come', async (name, expected) => {
  const { polls, clock, at } = await watching(name, 100);
  for (let change = 0; change < 200; change++) {
    polls.pollSoon();
    await clock.advance(10);
  }
  expect(at).toEqual(expected);
});
