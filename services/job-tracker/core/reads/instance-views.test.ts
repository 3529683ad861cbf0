import { describe, expect, it } from 'vitest';
import { encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { GroupWorkers } from '../dispatch/group-workers.ts';
import { explain } from '../../operations/status/explain/explain.ts';
import { OwnedGroups } from '../queue/owned-groups.ts';
import { heldUntil } from '../../store/schedule-store.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { dueOf } from '../../store/waits-for.ts';
import { toInstance } from './instance-views.ts';

const scheduledAt = 1_700_000_000_000;
const run: InstanceRow = {
  seq: 1,
  id: 'i',
  nodeGroup: 'g',
  taskId: 't',
  type: 'x',
  priority: 100,
  state: 'WAITING',
  blocked: false,
  createdAt: scheduledAt,
  ...dueOf(heldUntil, scheduledAt),
  scheduledAt,
  endedAt: 0,
  attempts: 0,
  retryTimes: 0,
  lostTimes: 0,
  worker: '',
  message: '',
  job: undefined,
};

describe('a run of a schedule that waits for the one before it', () => {
  it('is shown with its scheduled time, not with the end of time', () => {
    expect(toInstance(run, new OwnedGroups(1))).toMatchObject({ scheduled_time: scheduledAt, due_at: scheduledAt });
    expect(toInstance({ ...run, dueAt: scheduledAt + 5 }, new OwnedGroups(1))).toMatchObject({
      scheduled_time: scheduledAt,
      due_at: scheduledAt + 5,
    });
  });

  it('is explained by the run that is still active', () => {
    const workers = new GroupWorkers();
    expect(explain({ instance: run, workers, before: 0, unheldRuns: [], now: scheduledAt })).toMatchObject([
      { reason: 'WAIT_REASON_SAME_TASK_RUNNING', message: expect.stringContaining('task t') },
    ]);
    expect(explain({ instance: run, workers, before: 0, unheldRuns: ['other'], now: scheduledAt })).toMatchObject([
      { reason: 'WAIT_REASON_SAME_TASK_RUNNING', message: expect.stringContaining('run other') },
    ]);
    expect(
      explain({
        instance: { ...run, waitsFor: undefined, dueAt: scheduledAt + 5 },
        workers,
        before: 0,
        unheldRuns: [],
        now: scheduledAt,
      }),
    ).toMatchObject([{ reason: 'WAIT_REASON_NOT_DUE', until: scheduledAt + 5 }]);
  });
});

it('a job is shown without the values of its headers', () => {
  const job = encodeJob({ task_id: 't', web_call: { url: 'http://a/', headers: { Cookie: 'secret' } } });
  const shown = toInstance({ ...run, job }, new OwnedGroups(1)).job;
  expect(shown).toMatchObject({ task_id: 't', web_call: { url: 'http://a/', headers: { Cookie: '(hidden)' } } });
});
