import { expect, it, vi } from 'vitest';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import { AlertFixture, minute } from './alert-fixture.ts';

const day = 1_440 * minute;
const approval = (text: string, timeout = day): Job => ({ type: 'lts.wait', wait: { approval: true, text, timeout } });
const ownerOf = (fixture: AlertFixture): ReturnType<AlertFixture['ownerOf']> =>
  fixture.ownerOf(fixture.ownerOf(0).parts.groups.partitionOf('group-1'));
const cancel = (fixture: AlertFixture, id = ''): Promise<unknown> =>
  fixture.answer(ownerOf(fixture).parts.cancellation.cancel({ instance_id: id, node_group: 'group-1', task_id: '' }));

it('sends the link and the question of an approval once, also across a takeover, and then its end', async () => {
  const fixture = await (await AlertFixture.start()).setUp();
  const [id] = await fixture.submit({ ...approval('Pay\nout?'), task_id: 'payout' });
  await fixture.pass(minute);
  const [item] = fixture.notices[0]?.items ?? [];
  expect(item?.url).toBe(`https://lts.example.com/runs/${id}`);
  expect(item?.facts).toEqual(
    expect.arrayContaining([
      ['Question', 'Pay out?'],
      ['Deadline', expect.stringContaining('UTC')],
    ]),
  );
  const headline = 'A run of task payout in group group-1 waits for an approval';
  expect(fixture.told()).toEqual([[headline]]);
  fixture.kill(fixture.siteOf(fixture.ownerOf(0).parts.groups.partitionOf('group-1')));
  await fixture.pass(3 * minute);
  expect([fixture.told(), fixture.problems()]).toMatchObject([[], [{ kind: 'APPROVAL_WAITS', instance_id: id }]]);
  await cancel(fixture, id);
  await fixture.pass(minute);
  expect([fixture.told(), fixture.problems()]).toEqual([[[`Solved: ${headline}`]], []]);
});

it('lists 50 approvals of a group and counts the others, with few reads, and no pause or wait for a signal', async () => {
  const fixture = await AlertFixture.start();
  await fixture.put('alert', 'late', { on: ['STARTS_LATE', 'RUNS_LONG'], after: 1_000 });
  const others: Job[] = [{ timeout: day }, { signal: 'paid' }].map((wait) => ({ type: 'lts.wait', wait }));
  await fixture.submit(...Array.from({ length: 300 }, (_, i) => others[i % 2] as Job));
  await fixture.submit(...Array.from({ length: 250 }, () => approval('Go?')));
  await fixture.pass(minute);
  const counts = (): number[] =>
    fixture
      .problems()
      .map(({ count }) => count)
      .toSorted((a, b) => b - a);
  expect(counts()).toEqual([200, ...Array<number>(50).fill(1)]);

  const { status } = ownerOf(fixture).parts.store;
  const [one, jobs, lists] = [
    vi.spyOn(status, 'findInstance'),
    vi.spyOn(status, 'findJobs'),
    vi.spyOn(status, 'listInstances'),
  ];
  // Other lists are those of ended runs.
  const reads = (): number[] =>
    [one.mock.calls, jobs.mock.calls, lists.mock.calls.filter(([{ states }]) => states.includes('WAITING'))].map(
      ({ length }) => length,
    );
  await fixture.pass(minute);
  expect(reads()).toEqual([0, 0, 0]);

  await cancel(fixture, fixture.problems().find(({ count }) => count === 1)?.instance_id);
  await fixture.pass(20_000);
  expect(counts()).toEqual([199, ...Array<number>(50).fill(1)]);
  expect(reads()).toEqual([1, 0, 0]);
});
