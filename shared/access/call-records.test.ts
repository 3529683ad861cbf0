import { Metadata } from '@grpc/grpc-js';
import { expect, it } from 'vitest';
import { LtsError } from '../errors/lts-error.ts';
import type { IncomingCall } from '../grpc/handlers.ts';
import { type MethodName, pathOf } from '../grpc/methods.ts';
import { CallCounts, maxRefusedRecords } from './call-records.ts';
import { recordCaller } from './caller.ts';
import { Rights } from './rights.ts';

const minute = 1_800_000_000_000;
const refusal = new LtsError('NOT_PERMITTED', 'no');

function callOf(name: string, method: MethodName, request: object = {}): IncomingCall {
  const call = { getPath: () => pathOf(method), getPeer: () => '10.0.0.1:5', metadata: new Metadata(), request };
  recordCaller(call, { name, rights: new Rights([]) });
  return call;
}

it('records the first refused changes of a caller in each minute, and counts the others', () => {
  const counts = new CallCounts();
  const refuse = (name: string, now: number): unknown =>
    counts.recordRefused(
      callOf(name, 'ScheduleService/DeleteSchedule', { node_group: 'g', task_id: 't' }),
      refusal,
      now,
    );
  const records = Array.from({ length: 500 }, () => refuse('app', minute + 5)).filter(Boolean);
  const record = { caller: 'app', method: 'DeleteSchedule', nodeGroup: 'g', target: 't', reason: 'NOT_PERMITTED' };
  expect(records).toEqual(Array(maxRefusedRecords).fill(expect.objectContaining(record)));
  expect([refuse('other', minute + 6), refuse('app', minute + 60_000)]).toMatchObject([{ caller: 'other' }, record]);
  expect(counts.take(minute + 60_000)).toMatchObject([
    { caller: 'app', method: 'DeleteSchedule', at: minute, reason: 'NOT_PERMITTED', jobs: 500 - maxRefusedRecords },
  ]);
});

it('counts refused reads, refused jobs and guesses of hidden values', () => {
  const counts = new CallCounts();
  const batch = callOf('app', 'JobService/SubmitStream', { jobs: [1, 2, 3] });
  for (let i = 0; i < 7; i++) {
    expect(counts.recordRefused(callOf('app', 'AdminService/ListQueues'), refusal, minute)).toBeUndefined();
    counts.recordRefused(batch, refusal, minute, 2);
    counts.recordHandled(batch, { jobs: [1] }, minute);
    counts.recordHandled(callOf('app', 'ScheduleService/CompareSchedule'), {}, minute);
    counts.recordHandled(callOf('app', 'AdminService/ListQueues'), {}, minute);
  }
  expect(counts.take(minute + 59_999)).toEqual([]);
  expect(counts.take(minute + 60_000).map(({ method, reason, jobs }) => [method, reason, jobs])).toEqual([
    ['ListQueues', 'NOT_PERMITTED', 7],
    ['SubmitJobs', 'NOT_PERMITTED', 14],
    ['SubmitJobs', '', 7],
    ['CompareSchedule', '', 7],
  ]);
});

it('keeps a bounded number of counts, however many callers there are', () => {
  const counts = new CallCounts();
  for (let i = 0; i < 12_000; i++) counts.recordRefused(callOf(`app-${i}`, 'AdminService/ListQueues'), refusal, minute);
  const taken = counts.take(Number.POSITIVE_INFINITY);
  expect([taken.length, taken.at(-1)]).toMatchObject([10_001, { caller: '(others)', jobs: 2_000 }]);
});

it('counts the jobs of a caller that only says it is a gateway', () => {
  const counts = new CallCounts();
  const call = callOf('app', 'JobService/SubmitJob');
  call.metadata.set('user-agent', 'lts-gateway');
  counts.recordHandled(call, {}, minute);
  recordCaller(call, { name: 'gateway', rights: new Rights(['administer']) });
  counts.recordHandled(call, {}, minute);
  expect(counts.take(Number.POSITIVE_INFINITY)).toMatchObject([{ caller: 'app', jobs: 1 }]);
});
