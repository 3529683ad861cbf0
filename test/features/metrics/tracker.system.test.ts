import { afterEach, beforeEach, expect, it } from 'vitest';
import { TrackerMetrics } from '../../../services/job-tracker/operations/metrics.ts';
import { eventually } from '../../kit/eventually.ts';
import { RepairFixture } from '../../harness/tracker/repair-fixture.ts';
import { samplesOf } from '../../harness/deploy/samples.ts';

let fixture: RepairFixture;
beforeEach(async () => void (fixture = await RepairFixture.start()));
afterEach(() => fixture.stop());

const scrape = (): Record<string, number> => samplesOf(fixture.parts.metrics.text());

it('shows the backlog of a group while it owns the group, and its counters for ever', async () => {
  const worker = fixture.worker(1);
  for (let i = 0; i < 3; i++) await fixture.submit({ type: 'mail' });
  await fixture.submit({ type: 'mail', trigger_time: fixture.clock.now() + 3_600_000 });
  await eventually(() => worker.has.size === 1, { what: 'one job runs' });
  await fixture.ticks(2);
  const counters = {
    'lts_jobs_submitted_total{node_group="g",type="mail"}': 4,
    'lts_runs_finished_total{node_group="g",type="mail",outcome="failed"}': 0,
    'lts_queue_wait_seconds_count{node_group="g"}': 1,
    lts_submit_duration_seconds_count: 4,
  };
  expect(scrape()).toMatchObject({
    ...counters,
    'lts_jobs{node_group="g",state="waiting"}': 1,
    'lts_jobs{node_group="g",state="ready"}': 2,
    'lts_jobs{node_group="g",state="executing"}': 1,
    'lts_ready_oldest_age_seconds{node_group="g"}': expect.closeTo(2, 0),
    'lts_running_oldest_age_seconds{node_group="g",type="mail"}': expect.closeTo(2, 0),
    'lts_workers{node_group="g",state="online"}': 1,
    'lts_slots{node_group="g",state="busy"}': 1,
    'lts_slots{node_group="g",state="free"}': 0,
    lts_partitions_owned: 1,
  });
  await eventually(() => (scrape()['lts_store_size_bytes'] ?? 0) > 0, { what: 'the size of the store is read' });

  await fixture.parts.ownership.release();
  const after = scrape();
  expect(after).toMatchObject({ ...counters, lts_partitions: 1, lts_partitions_owned: 0 });
  expect(
    Object.keys(after).filter((key) => /^lts_(jobs\{|r\w+_age|workers|slots|feedback|store_size)/.test(key)),
  ).toEqual([]);
});

it('answers while the store hangs, and says that it is down, and no longer vouches for its groups', async () => {
  await fixture.submit();
  await fixture.ticks(2);
  const ready = 'lts_jobs{node_group="g",state="ready"}';
  expect(scrape()).toMatchObject({ lts_store_up: 1, [ready]: 1 });
  fixture.store.health = () => new Promise(() => undefined);
  await fixture.until(() => scrape()['lts_store_up'] === 0, 'the store is down');
  expect(scrape()).toMatchObject({ lts_partitions: 1, lts_partitions_owned: 0 });
  expect(Object.keys(scrape())).not.toContain(ready);
});

it('counts the problems of each label set, and passes on the numbers of notices', () => {
  const problem = { kind: 'NODE_SICK', node_group: 'g', severity: 'warning' };
  const metrics = new TrackerMetrics({
    ...fixture.parts,
    problems: () => [problem, { ...problem, node_group: '' }, problem],
    notifications: () => [{ channel: 'ops', outcome: 'sent', count: 3 }],
  });
  expect(samplesOf(metrics.text())).toMatchObject({
    'lts_problem{kind="NODE_SICK",node_group="g",severity="warning"}': 2,
    'lts_problem{kind="NODE_SICK",node_group="",severity="warning"}': 1,
    'lts_notifications_total{channel="ops",outcome="sent"}': 3,
  });
});
