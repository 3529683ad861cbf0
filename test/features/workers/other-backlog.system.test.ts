import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { type FakeWorker, RepairFixture } from '../../harness/tracker/repair-fixture.ts';

/** Many more jobs than a group has in memory. */
const backlog = 12_000;
/** Number of rows that one read covers, and of reads that cover all. */
const period = 4_096;
const checks = Math.ceil(backlog / period);

describe('a worker of one type behind a backlog of another type', () => {
  let fixture: RepairFixture;
  let worker: FakeWorker;
  /** Number of reads of ready rows, and of rows that they returned. */
  let reads: { rows: number; demands: number; brought: number };

  beforeEach(async () => {
    fixture = await RepairFixture.start();
    fixture.worker(1, 'g', ['slow']);
    const { store } = fixture;
    const [readReady, readDemands] = [store.readReady.bind(store), store.readDemands.bind(store)];
    store.readReady = async (...given) => {
      const rows = await readReady(...given);
      reads.rows++;
      reads.brought += rows.length;
      return rows;
    };
    store.readDemands = (...given) => (reads.demands++, readDemands(...given));
    reads = { rows: 0, demands: 0, brought: 0 };
    await submitSlow(backlog);
  });

  afterEach(() => fixture.stop());

  const submitSlow = async (count: number): Promise<void> => {
    for (let from = 0; from < count; from += 1_000) {
      const jobs = Array.from({ length: 1_000 }, (_, i) =>
        encodeJob(checkJob({ task_id: `slow ${from + i}`, node_group: 'g', type: 'slow' })),
      );
      await fixture.parts.admission.submit(jobs, false);
    }
  };
  const mail = (priority = 100): Promise<string> => fixture.submit({ type: 'mail', priority });
  const runs = (id: string): Promise<unknown> => fixture.until(() => worker.has.has(id), 'it runs');

  const takeOver = (): Promise<unknown> => {
    const { ownership } = fixture.parts;
    ownership.reload([0], new LtsError('STORE_FAILED', 'as if the outcome of a commit were unknown'));
    return fixture.until(() => ownership.serving, 'the partition is taken');
  };
  const joins = (): void => {
    worker = fixture.worker(1, 'g', ['mail']);
  };

  it('gets its first job with one read, and later ones without a read', async () => {
    const first = await mail();
    const { rows } = reads;
    joins();
    await runs(first);
    expect(reads).toEqual({ rows: rows + 1, demands: 0, brought: 1 });
    worker.finish([first]);
    await runs(await mail());
    expect(reads).toEqual({ rows: rows + 1, demands: 0, brought: 1 });
  });

  it('gets its waiting jobs by priority, including those that arrived in the meantime', async () => {
    joins();
    const busy = await mail();
    await runs(busy);
    const [last, second, first] = [await mail(90), await mail(80), await mail(70)];
    await submitSlow(4_000);
    const between = await mail(75);
    for (const [ended, next] of [busy, first, between, second, last].entries()) {
      await runs(next);
      expect(worker.got).toHaveLength(ended + 1);
      worker.finish([next]);
    }
  });

  it('gets its jobs after a take-over without a search through the backlog', async () => {
    const first = await mail();
    const readDemands = fixture.store.readDemands.bind(fixture.store);
    fixture.store.readDemands = async (...given) => {
      const found = await readDemands(...given);
      // A search through the backlog never gets an answer.
      return found.demands.includes('slow') ? new Promise(() => undefined) : found;
    };
    await takeOver();
    joins();
    await runs(first);
    const { demands } = reads;
    expect(demands).toBeLessThanOrEqual(checks);
    worker.finish([first]);
    await runs(await mail());
    expect(reads.demands).toBe(demands);
    expect(reads.brought).toBeLessThan(5_000);
  });

  it('gets its job at once after a take-over if it was busy, since the order was searched in the meantime', async () => {
    joins();
    const busy = await mail();
    await runs(busy);
    let isKnown = false;
    const readDemands = fixture.store.readDemands.bind(fixture.store);
    fixture.store.readDemands = async (...given) => {
      const found = await readDemands(...given);
      isKnown ||= !found.more;
      return found;
    };
    await takeOver();
    await fixture.until(() => isKnown, 'the search has reached the end of the order');
    const next = await mail();
    const { demands } = reads;
    worker.finish([busy]);
    await runs(next);
    expect(reads.demands - demands).toBeLessThanOrEqual(1);
  });
});
