import { describe, expect, it } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import type { Allocate } from '../../../services/task-tracker/index.ts';
import { Fleet } from '../../harness/played/fleet.ts';
import { retentionMs } from '../../harness/played/played-tracker.ts';
import { minuteMs } from '../../harness/played/stage.ts';

const balanced = (...loads: number[]): Partial<JobInput> => ({
  sharding: { count: loads.length, loads, allocation: 'BALANCED' },
});
const hourly = { cron_expression: '@hourly' };
const sorted = (nodes = ''): string => nodes.split('').toSorted().join('');

async function fleetOf(nodes: string, allocate?: Allocate): Promise<Fleet> {
  const fleet = Object.assign(await Fleet.open(), { allocate });
  for (const node of nodes) await fleet.start(node, { tags: [`rack-${node}`] });
  return fleet;
}

async function nextHour(fleet: Fleet): Promise<Record<string, string>> {
  await fleet.stage.advance(60 * minuteMs);
  return fleet.ran();
}

describe('balanced shards', () => {
  it('go to the least loaded of the preferred workers, the heaviest first', async () => {
    const fleet = await fleetOf('abc');
    await fleet.submit('t', { ...balanced(1, 1, 1, 3), placement: { nodes: ['b', 'c'] } });
    expect(fleet.ran()['t']).toMatch(/bbbc|cccb/);
  });

  it('of jobs that fire together see each other', async () => {
    const fleet = await fleetOf('abc');
    for (const task of 'uvwxyz') await fleet.submit(task, { ...hourly, ...balanced(5) });
    expect(sorted(Object.values(await nextHour(fleet)).join(''))).toBe('aabbcc');
  });

  it('make room for another allocation, beyond retention and takeover, and until it is suspended', async () => {
    const fleet = await fleetOf('ab');
    await fleet.submit('heavy', {
      cron_expression: '@yearly',
      sharding: { count: 1, loads: [4], allocation: 'AVERAGE' },
    });
    await fleet.stage.advance(2 * retentionMs);
    await fleet.stage.purge();
    await fleet.stage.restartTracker();
    await fleet.submit('t', { ...hourly, sharding: { count: 4, allocation: 'BALANCED' } });
    expect(await nextHour(fleet)).toEqual({ heavy: 'a', t: 'bbbb' });
    await fleet.do(fleet.stage.client.schedules.suspend({ node_group: 'g', task_id: 'heavy' }));
    expect(sorted((await nextHour(fleet))['t'])).toBe('aabb');
  });

  it('move only to a worker that joins, and from one that is drained', async () => {
    const fleet = await fleetOf('ab');
    for (const task of 'xy') await fleet.submit(task, { ...hourly, ...balanced(2, 2, 2, 2, 2, 2) });
    let last = await nextHour(fleet);
    const moves = async (): Promise<string[][]> => {
      const before = last;
      last = await nextHour(fleet);
      return Object.entries(last).map(([task, nodes]) =>
        nodes
          .split('')
          .flatMap((node, i) => (before[task]?.[i] === node ? [] : `${before[task]?.[i]}>${node}`))
          .toSorted(),
      );
    };
    await fleet.start('c');
    expect(await moves()).toEqual([
      ['a>c', 'b>c'],
      ['a>c', 'b>c'],
    ]);
    expect(await moves()).toEqual([[], []]);
    await fleet.call('AdminService/DrainNode', { node_id: 'a' });
    expect(await moves()).toEqual([
      ['a>b', 'a>c'],
      ['a>b', 'a>c'],
    ]);
  });
});

describe('an allocation function', () => {
  const custom: Partial<JobInput> = {
    sharding: { parameters: ['rack-b', 'off', 'rack-b', 'rack-a'], disabled: [1], allocation: 'CUSTOM' },
  };

  it('chooses the workers', async () => {
    const fleet = await fleetOf('ab', (shards, workers) =>
      Object.fromEntries(
        workers.map(({ nodeId, tags }) => [
          nodeId,
          shards.filter(({ parameter }) => tags.includes(parameter)).map(({ index }) => index),
        ]),
      ),
    );
    await fleet.submit('t', custom);
    expect(fleet.ran()).toEqual({ t: 'bba' });
  });

  it.each<[unknown, string]>([
    [{ a: [0] }, 'no worker: 2, 3'],
    [{ a: [0, 2, 3, 0] }, 'shard 0 twice'],
    [{ a: [0, 1, 2, 3] }, 'assigns 1'],
    [{ z: [0, 2, 3] }, 'names z'],
    [['a', 'a', 'a'], 'must return'],
    [undefined, 'has no allocate'],
  ])('fails the run before any shard with %j', async (assignment, text) => {
    const fleet = await fleetOf('a', assignment ? () => assignment as never : undefined);
    const run = await fleet.stage.client.get({ instance_id: await fleet.submit('t', custom) });
    expect([run.state, run.message, fleet.ran()]).toEqual(['INSTANCE_STATE_FAILED', expect.stringContaining(text), {}]);
  });
});
