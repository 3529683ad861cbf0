import { expect, it } from 'vitest';
import { encodeJob, readGivenFields } from '../../../shared/grpc/codecs/job-codec.ts';
import { newId, timeOfId } from '../../../shared/ids.ts';
import { checkJob } from '../../../shared/job/check-job.ts';
import type { JobInput } from '../../../shared/job/new-job.ts';
import { outboxRow } from '../transactional/outbox-row.ts';
import { readRowJob, type StoredRow } from './row-job.ts';

const insertedAt = 1_800_000_000_000;
const stored = (job: string, more: Partial<StoredRow> = {}): StoredRow => ({
  seq: 1,
  node_group: 'shop',
  job,
  nonce: 'first',
  created_at: String(insertedAt),
  instance_id: null,
  ...more,
});

it('gives a row the same id and bytes at each read, and an equal row another id', () => {
  const read = readRowJob(stored('{"delay":"1h"}'));
  expect(timeOfId(read.instance_id)).toBe(insertedAt);
  expect(readGivenFields(read.job as Buffer)).toMatchObject({
    task_id: read.instance_id,
    trigger_time: insertedAt + 3_600_000,
  });
  expect(readRowJob(stored('{"delay":"1h"}'))).toEqual(read);
  expect(readRowJob(stored('{"delay":"1h"}', { nonce: 'second' })).instance_id).not.toBe(read.instance_id);
});

it('keeps the due time of a row that a resend has given a new id', () => {
  const id = newId();
  const read = readRowJob(stored('{"delay":"30d"}', { instance_id: id }));
  expect(read.instance_id).toBe(id);
  expect(readGivenFields(read.job as Buffer).trigger_time).toBe(insertedAt + 30 * 86_400_000);
});

it.each<[string, Partial<JobInput>]>([
  ['bytes', { payload: Buffer.from([0, 255, 10]), priority: 0, ext_params: { 名字: '陈静' } }],
  ['JSON', { payload_json: { b: 1, a: [null] }, trigger_time: insertedAt, limit_key: "o'brien@example.com" }],
  ['retries', { max_retry_times: 3, retry_policy: { law: 'LIST', delays: ['1s', '1m'] }, on_worker_loss: 'FAIL' }],
  ['a schedule', { repeat_interval: '1h', repeat_count: -1 }],
  ['a cron expression', { cron_expression: '0 4 * * *', time_zone: 'Asia/Shanghai' }],
  ['a call', { web_call: { url: 'https://example.com/a?b=c', method: 'POST', headers: { 'X-A': 'b' } } }],
  [
    'a workflow',
    {
      workflow: {
        steps: [
          { name: 'a', job: { payload: 'x' } },
          { name: 'b', after: 'a', job: { payload_json: 1 } },
        ],
      },
    },
  ],
])('reads from outboxRow the job that a submit would send: %s', (_name, fields) => {
  const job = { task_id: 'task', node_group: 'shop', instance_id: newId(), ...fields } as JobInput;
  const read = readRowJob(stored(outboxRow(job).job));
  expect(read.job).toBeInstanceOf(Buffer);
  expect(readGivenFields(read.job as Buffer)).toEqual(readGivenFields(encodeJob(checkJob(job))));
});
