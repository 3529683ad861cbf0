import { expect, it } from 'vitest';
import type { SubmitResult } from '../../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { VirtualClock } from '../../../../../test/kit/virtual-clock.ts';
import type { CommitPipeline } from '../../../core/queue/commit-pipeline.ts';
import type { Admit } from '../../../store/transitions.ts';
import { Enrollment } from './enrollment.ts';

it('warns in which zone a schedule fires that names it by an abbreviation', () => {
  const clock = new VirtualClock();
  const pipeline = {
    add: (_enroll: object, settle: (outcome: object) => void) =>
      settle({ kind: 'enroll', result: 'again', first: 'accepted' }),
  } as unknown as CommitPipeline;
  const enrollment = new Enrollment(pipeline, {} as never, clock);
  const messageFor = (zone: string): string | undefined => {
    const job = { node_group: 'g', task_id: 't', instance_id: '', cron_expression: '0 9 * * *', time_zone: zone };
    const results: SubmitResult[] = [];
    const admit = { id: 'i', nodeGroup: 'g', taskId: 't', createdAt: clock.now(), job: Buffer.alloc(0) } as Admit;
    enrollment.enroll(job as never, admit, (result) => results.push(result));
    expect(results).toMatchObject([{ outcome: 'SUBMIT_OUTCOME_ACCEPTED' }]);
    return results[0]?.message;
  };
  expect(messageFor('BST')).toContain('BST is read as Asia/Dhaka');
  expect(messageFor('Europe/London')).toBeUndefined();
});

it('refuses all submissions that would replace a schedule which stays late, each after its own wait', async () => {
  const clock = new VirtualClock();
  const pipeline = {
    add: (_enroll: object, settle: (outcome: object) => void) => settle({ kind: 'enroll', result: 'owes' }),
  } as unknown as CommitPipeline;
  const enrollment = new Enrollment(pipeline, {} as never, clock);
  const job = { node_group: 'g', task_id: 't', instance_id: '', cron_expression: '* * * * *' } as never;
  const results: SubmitResult[] = [];
  for (let i = 0; i < 20; i++)
    enrollment.enroll(
      job,
      { id: `${i}`, nodeGroup: 'g', taskId: 't', createdAt: clock.now(), job: Buffer.alloc(0) } as Admit,
      (result) => results.push(result),
    );
  await clock.advance(4_900);
  expect(results).toEqual([]);
  await clock.advance(300);
  expect(results.map(({ instance_id: id, reason }) => [id, reason])).toEqual(
    Array.from({ length: 20 }, (_, i) => [`${i}`, 'TOO_MANY_CALLS']),
  );
});

it('accepts a stored schedule with a warning if its periods cannot be read in time', async () => {
  const clock = new VirtualClock();
  const pipeline = {
    add: (_enroll: object, settle: (outcome: object) => void) => settle({ kind: 'enroll', result: 'accepted' }),
  } as unknown as CommitPipeline;
  const scheduler = { enrolled: () => undefined, reviewPeriods: () => new Promise(() => undefined) };
  const job = {
    node_group: 'g',
    task_id: 't',
    instance_id: '',
    cron_expression: '@daily',
    time_zone: '',
    data_period: {},
  };
  const admit = { id: 'i', nodeGroup: 'g', taskId: 't', createdAt: clock.now(), job: Buffer.alloc(0) } as Admit;
  const results: SubmitResult[] = [];
  new Enrollment(pipeline, scheduler as never, clock).enroll(job as never, admit, (result) => results.push(result));
  await clock.advance(1_000);
  expect(results).toMatchObject([{ outcome: 'SUBMIT_OUTCOME_ACCEPTED', message: expect.stringContaining('periods') }]);
});
