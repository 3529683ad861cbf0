import { expect, it } from 'vitest';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import type { CallDeps } from '../discover/call-owner.ts';
import type { PendingJob } from './pending-job.ts';
import { sendBatch } from './send-batch.ts';

it('sends an answered job again only in front of an awaited job of its order key', async () => {
  const answered = new Set<number>();
  const sink = { settle: (): void => undefined, isSettled: (index: number): boolean => answered.has(index) };
  const jobs = [
    { taskId: 'plain' },
    { taskId: 'refused', orderKey: 'k', noFailStore: true as const },
    { taskId: 'before', orderKey: 'k' },
    { taskId: 'awaited', orderKey: 'k' },
    { taskId: 'behind', orderKey: 'k' },
  ].map((job, index): PendingJob => {
    return {
      ...job,
      bytes: Buffer.from(job.taskId),
      nodeGroup: 'shop',
      instanceId: job.taskId,
      sink,
      index,
      late: false,
    };
  });
  const sent: string[][] = [];
  const send = async (request: { jobs: Buffer[] }): Promise<object> => {
    if (sent.push(request.jobs.map(String)) > 1)
      return { results: request.jobs.map(() => ({ outcome: 'SUBMIT_OUTCOME_ACCEPTED' })) };
    for (const { taskId, index } of jobs) if (taskId !== 'awaited') answered.add(index);
    throw new LtsError('LOADING', 'not yet');
  };
  const router = { trackers: ['tracker'], ownerOf: () => 'tracker' };
  const deps = { router, clients: { at: () => ({ submits: { send } }) }, clock: systemClock };
  await sendBatch(deps as unknown as CallDeps, jobs, 180_000);
  expect(sent[1]).toEqual(['before', 'awaited']);
});
