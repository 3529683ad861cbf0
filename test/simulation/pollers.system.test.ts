import { describe, expect, it } from 'vitest';
import { callOwner } from '../../services/job-client/discover/call-owner.ts';
import { type PollRequest, pollLimits } from '../../services/job-tracker/core/dispatch/polling/polling-workers.ts';
import type { Task__Output as Task } from '../../shared/grpc/generated/lts/v1/Task.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../../shared/grpc/methods.ts';
import { sized } from '../kit/sized.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import { firstSeedWithPollers } from './settings.ts';
import type { SimClient } from './sim-client.ts';
import { simulate } from './simulate.ts';

type Call = <Name extends UnaryName>(name: Name, request: RequestOf<Name>) => Promise<ResponseOf<Name>>;

it('keeps every promise and every lease beside workers that poll', async () => {
  const all = { handedOut: 0, lost: 0 };
  // Each further call of the store changes what a seed plays, so seeds are added until the pollers have had enough to do.
  const needsMore = (seeds: number): boolean =>
    seeds < sized(1, 10) || (seeds < 5 && (all.handedOut <= 50 || all.lost === 0));
  for (let seed = firstSeedWithPollers; needsMore(seed - firstSeedWithPollers); seed++) {
    const { violations, polled } = await simulate(seed);
    expect(violations, `npm run simulate -- --seed ${seed} --verbose`).toEqual([]);
    all.handedOut += polled.handedOut;
    all.lost += polled.lost;
  }
  expect(all.handedOut).toBeGreaterThan(50);
  expect(all.lost).toBeGreaterThan(0);
});

describe('a worker that polls', () => {
  const node = { node_group: 'group-1', node_id: 'me' };
  const poll = { ...node, types: ['resize'], lease: 60_000 };

  async function start(): Promise<[AlertFixture, Call]> {
    const fixture = await AlertFixture.start({ partitions: 1, groups: 1, workersPerGroup: 0 });
    const { deps } = fixture.world.clients[0] as SimClient;
    await fixture.submit({ type: 'resize', on_worker_loss: 'ON_WORKER_LOSS_FAIL' });
    return [fixture, (name, request) => fixture.answer(callOwner(deps, name, request, 30_000))];
  }

  it('keeps a silent attempt over a takeover and a pause of the owner, and is forgotten afterwards', async () => {
    const [fixture, call] = await start();
    const [{ instance_id, attempt, fencing_token }] = (await call('TaskService/TakeTasks', poll)).tasks as [Task];
    fixture.kill(fixture.siteOf(0), 5 * minute);
    await fixture.pass(minute + 10_000);
    const { process, parts } = fixture.ownerOf(0);
    fixture.world.scheduler.pause(process);
    await fixture.pass(2 * minute);
    fixture.world.scheduler.resume(process);
    await fixture.pass(50_000);
    const end = { ...node, instance_id, attempt, fencing_token, outcome: 'ATTEMPT_OUTCOME_SUCCESS' } as const;
    expect(await call('TaskService/EndTask', end)).toEqual({ was_over: false });
    expect(await call('TaskService/TakeTasks', { ...poll, wait: 0 })).toEqual({ tasks: [] });
    expect([...parts.directory.all()]).toHaveLength(1);
    await fixture.pass(minute);
    expect([...parts.directory.all()]).toEqual([]);
    expect(fixture.problems().filter(({ node_group: group }) => group === 'group-1')).toEqual([]);
  });

  const checked: PollRequest = {
    ...poll,
    tags: [],
    type_rules: [],
    resources: {},
    shards: false,
    release: '',
    host: '',
    pid: 0,
    process_id: '',
    kept_endings: false,
    journal_chunks: false,
    version: '',
    max_tasks: 1,
    wait: 0,
  };

  it('gets a task whose start is being committed when its wait ends, and leaves it unbegun when it goes', async () => {
    const [fixture] = await start();
    const { pollers } = fixture.ownerOf(0).parts;
    const leave = new AbortController();
    const left = pollers.take(checked, '', leave.signal);
    leave.abort();
    expect(await fixture.answer(left)).toEqual({ tasks: [] });
    await fixture.pass(2_000);
    expect(await fixture.answer(pollers.take(checked, '', new AbortController().signal))).toMatchObject({
      tasks: [{ attempt: 2 }],
    });
  });

  it('is refused at once beyond the limit of open polls, which holds for its group alone', async () => {
    const [fixture] = await start();
    const { pollers } = fixture.ownerOf(0).parts;
    const take = (group: string): Promise<unknown> =>
      pollers.take({ ...checked, node_group: group, wait: 10_000 }, '', new AbortController().signal);
    const open = Array.from({ length: pollLimits.perGroup }, () => take('flooded'));
    await expect(take('flooded')).rejects.toMatchObject({
      reason: 'TOO_MANY_CALLS',
      message: expect.stringContaining('group flooded has 2,000 open polls'),
    });
    expect(await fixture.answer(take('group-1'))).toMatchObject({ tasks: [{ attempt: 1 }] });
    await fixture.answer(Promise.all(open));
    expect(await fixture.answer(take('flooded'))).toEqual({ tasks: [] });
  });
});
