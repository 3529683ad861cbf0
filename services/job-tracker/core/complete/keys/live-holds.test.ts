import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { newId } from '../../../../../shared/ids.ts';
import { partIdOf } from '../../../../../shared/workflow/part-id.ts';
import type { Execution } from '../../queue/owned-groups.ts';
import { RunningParts } from '../../queue/running-parts.ts';
import { LiveHolds } from './live-holds.ts';

const hold = { nodeGroup: 'shop', key: 'customer', id: newId() };

/** Watches the hold, and forgets the request to free it that follows at once. */
async function watch({ isInherited = false, isRunning = false }) {
  const asked: string[] = [];
  const runningParts = new RunningParts();
  const executions = new Map<string, Execution>(isRunning ? [[hold.id, {} as Execution]] : []);
  const holds = new LiveHolds({ partitionOf: () => 0, executions, runningParts }, ({ id }) => asked.push(id));
  holds.add(hold, { isInherited });
  await setImmediate();
  expect(asked.splice(0)).toEqual([hold.id]);
  return { holds, runningParts, asked };
}

it('asks once for many ends of parts, when no part is on a worker', async () => {
  const { holds, runningParts, asked } = await watch({});
  runningParts.add(hold.id);
  for (const name of ['1', '2', '3']) holds.ended(partIdOf(hold.id, name), false);
  await setImmediate();
  expect(asked).toEqual([]);
  runningParts.remove(hold.id);
  await setImmediate();
  expect(asked).toEqual([hold.id]);
});

it.each([true, false])('expects a hold of a run on a worker only if it is inherited: %s', async (isInherited) => {
  const { holds, asked } = await watch({ isInherited, isRunning: true });
  holds.ended(partIdOf(hold.id, '1'), false);
  await setImmediate();
  expect(asked).toEqual(isInherited ? [hold.id] : []);
  expect(holds.ended(hold.id, false)).toBe(isInherited);
});

it('leaves the hold of a run that ends in a queue to its caller', async () => {
  const { holds, asked } = await watch({});
  expect(holds.ended(hold.id, true)).toBe(true);
  holds.ended(partIdOf(hold.id, '1'), true);
  await setImmediate();
  expect(asked).toEqual([]);
});
