/** A problem about failures ends when none of them is open, and its last notice says why. */
import { expect, it } from 'vitest';
import { dismissFailures } from '../../services/job-tracker/operations/problems/dismiss-failures.ts';
import { rerunMany } from '../../services/job-tracker/features/reruns/rerun-many.ts';
import type { DismissFailuresRequest } from '../../shared/grpc/generated/lts/v1/DismissFailuresRequest.ts';
import { received } from '../kit/received.ts';
import { AlertFixture, minute } from './alert-fixture.ts';
import type { SimTracker } from './sim-tracker.ts';

const group = { node_group: 'group-1' };
const headline = '20 runs of type mail in group group-1 failed';
const ownerOf = (fixture: AlertFixture): SimTracker['parts'] =>
  fixture.ownerOf(fixture.ownerOf(0).parts.groups.partitionOf(group.node_group)).parts;
const openKinds = (fixture: AlertFixture): string[] =>
  fixture
    .problems()
    .map(({ kind }) => kind)
    .toSorted();

/** Lets twenty mails fail, and waits until the channel has heard of it. */
async function failedMails(): Promise<{ fixture: AlertFixture; ids: string[] }> {
  const fixture = await (await AlertFixture.start()).setUp();
  fixture.plans.set('mail', { outcome: 'FAILED' });
  const ids = await fixture.submit(...Array.from({ length: 20 }, () => ({ type: 'mail' })));
  await fixture.pass(1.5 * minute);
  expect([openKinds(fixture), fixture.told().flat()]).toEqual([['FAILED', 'FAILURE_RATE'], [headline]]);
  return { fixture, ids };
}

function retryAll(fixture: AlertFixture): Promise<unknown> {
  return fixture.answer(rerunMany(ownerOf(fixture), received('JobService/RetryJobs', { ...group, type: 'mail' })));
}

function dismiss(fixture: AlertFixture, request: DismissFailuresRequest): Promise<unknown> {
  const whole = received('JobService/DismissFailures', { ...group, ...request });
  return fixture.answer(dismissFailures(ownerOf(fixture), whole, 'ada'));
}

it('is solved as soon as all failures are repaired', async () => {
  const { fixture } = await failedMails();
  fixture.plans.delete('mail');
  await retryAll(fixture);
  await fixture.pass(1.5 * minute);
  expect([openKinds(fixture), fixture.told().flat()]).toEqual([[], [`Solved: ${headline}`]]);
});

it('counts anew after its end was told', async () => {
  const { fixture } = await failedMails();
  await dismiss(fixture, { type: 'mail' });
  await fixture.pass(7 * minute);
  expect(fixture.told().flat()).toEqual([`Ended: ${headline}`]);
  const before = fixture.world.storeWall.now();
  await fixture.submit({ type: 'mail' });
  await fixture.pass(minute);
  await dismiss(fixture, { type: 'mail' });
  await fixture.pass(10 * minute);
  const one = '1 run of type mail in group group-1 failed';
  expect(fixture.notices.flatMap(({ items }) => items).at(-1)?.since).toBeGreaterThan(before);
  expect(fixture.told().flat()).toEqual([one, `Ended: ${one}`]);
});

it('stays open while the oldest failure is open, and ends with its dismissal', async () => {
  const { fixture, ids } = await failedMails();
  const [oldest, ...others] = ids;
  for (const id of others) await dismiss(fixture, { instance_id: id });
  await fixture.pass(minute);
  expect([openKinds(fixture), fixture.told()]).toEqual([['FAILED', 'FAILURE_RATE'], []]);
  await dismiss(fixture, { instance_id: oldest ?? '' });
  await fixture.pass(1.5 * minute);
  expect([openKinds(fixture), fixture.told().flat()]).toEqual([[], [`Ended: ${headline}`]]);
});

it('is not listed during a slow retry, and comes back without a notice of its end if the retry fails', async () => {
  const { fixture, ids } = await failedMails();
  for (const id of ids.slice(1)) await dismiss(fixture, { instance_id: id });
  fixture.plans.set('mail', { outcome: 'FAILED', durationMs: 2 * minute });
  await retryAll(fixture);
  await fixture.pass(minute);
  expect(openKinds(fixture)).toEqual([]);
  await fixture.pass(2 * minute);
  expect(openKinds(fixture)).toContain('FAILED');
  expect(fixture.told().flat().join()).not.toMatch(/Solved|Ended/);
});
