import { describe, expect, it } from 'vitest';
import { decodeJob, encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../../shared/ids.ts';
import { fromBytes } from './pending-job.ts';

const minimalJob = { task_id: 't', node_group: 'g' };
const sink = { settle: (): void => undefined };

describe('fromBytes', () => {
  it('passes the bytes of a job on as they are, and reads its id, task and group', () => {
    const id = newId();
    const bytes = encodeJob({
      ...minimalJob,
      instance_id: id,
      priority: 0,
      max_lost: 2,
      retry_policy: { law: 'RETRY_LAW_FIXED', delay: 5 },
    });
    expect(fromBytes(bytes, sink, 3)).toEqual({
      bytes,
      nodeGroup: 'g',
      taskId: 't',
      instanceId: id,
      sink,
      index: 3,
      late: false,
      isNewer: false,
    });
  });

  it('adds an id to a job without one, and keeps unknown fields', () => {
    const unknown = Buffer.from([0xfa, 0x3e, 2, 0x68, 0x69]);
    const pending = fromBytes(Buffer.concat([encodeJob(minimalJob), unknown]), sink, 0);
    expect(decodeJob(pending.bytes)).toMatchObject({ ...minimalJob, instance_id: pending.instanceId });
    expect(pending.instanceId).toMatch(/^[0-9a-f-]{36}$/);
    expect(pending.bytes.includes(unknown)).toBe(true);
  });

  it.each([
    ['no message', Buffer.from([0xff, 0xff, 0xff])],
    ['nothing', Buffer.alloc(0)],
    ['a bad value', encodeJob({ ...minimalJob, max_retry_times: 5_000 })],
    ['an unknown enum value', encodeJob({ ...minimalJob, on_worker_loss: 77 as 2 })],
    ['a number that is too large', encodeJob({ ...minimalJob, trigger_time: '9223372036854775807' })],
  ])('refuses %s', (_name, bytes) => {
    expect(() => fromBytes(bytes, sink, 0)).toThrow(expect.objectContaining({ reason: 'INVALID_ARGUMENT' }));
  });
});
