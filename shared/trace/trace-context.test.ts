import { describe, expect, it } from 'vitest';
import { decodeJob, encodeJob, encodeSlowly, readGivenFields } from '../grpc/codecs/job-codec.ts';
import { decodePlainJob, encodePlainJob } from '../grpc/codecs/hot-codecs.ts';
import { checkJob } from '../job/check-job.ts';
import { withValidTrace } from './job-bytes.ts';
import { traceContextOf, validTraceParent, validTraceState } from './trace-context.ts';

// The values are the examples of W3C Trace Context, and variants that its grammar allows or forbids.
const [traceId, parentId] = ['4bf92f3577b34da6a3ce929d0e0e4736', '00f067aa0ba902b7'];
const ids = `${traceId}-${parentId}`;
const sampled = `00-${ids}-01`;
const members = (count: number): string => Array.from({ length: count }, (_, i) => `k${i}=v`).join();

describe('traceparent', () => {
  it.each([
    [sampled, sampled],
    [`00-${ids}-00`, `00-${ids}-00`],
    [` \t${sampled}\t `, sampled],
    [`cc-${ids}-01`, sampled],
    [`cc-${ids}-09-a-later-field`, sampled],
  ])('%j is valid', (value, expected) => expect(validTraceParent(value)).toBe(expected));

  it.each([
    '',
    `ff-${ids}-01`,
    `0-${ids}-01`,
    `00-${'0'.repeat(32)}-${parentId}-01`,
    `00-${traceId}-${'0'.repeat(16)}-01`,
    `00-${traceId.slice(1)}-${parentId}-01`,
    `00-${traceId}-${parentId}0-01`,
    `00-${ids}-1`,
    `00-${ids}-0g`,
    sampled.toUpperCase(),
    `${sampled}-a-later-field`,
    `${sampled}\n`,
    `${sampled},${sampled}`,
    `cc-${ids}-01.more`,
    `cc-${ids}-01-${'x'.repeat(512)}`,
    7,
  ])('is invalid, and voids the state (%#)', (value) => expect(traceContextOf(value, 'a=b')).toBeUndefined());
});

describe('tracestate', () => {
  it.each([
    ['congo=t61rcWkgMzE', 'congo=t61rcWkgMzE'],
    ['rojo=00f067aa0ba902b7 ,\t, congo=t61rcWkgMzE', 'rojo=00f067aa0ba902b7,congo=t61rcWkgMzE'],
    ['1a_-*/@b= x y', '1a_-*/@b= x y'],
    [members(32), members(32)],
  ])('%j is valid', (value, expected) => expect(validTraceState(value)).toBe(expected));

  it.each([
    ' , ',
    'Congo=1',
    '@a=1',
    'a',
    'a=',
    'a=b=c',
    'a=é',
    'a=1\r\nb: 2',
    `${'k'.repeat(257)}=1`,
    `a=${'v'.repeat(257)}`,
    `a=${'v'.repeat(256)},b=${'v'.repeat(252)}`,
    members(33),
  ])('is dropped, and leaves the parent (%#)', (value) =>
    expect(traceContextOf(sampled, value)).toEqual({ traceparent: sampled }),
  );
});

describe('the trace fields of a job', () => {
  const plain = { task_id: 't', node_group: 'g' };
  const traced = { ...plain, trace_parent: sampled, trace_state: 'congo=t61rcWkgMzE' };

  it.each([
    ['valid ones stay', traced, traced],
    ['an invalid state is dropped', { ...traced, trace_state: '?' }, { ...plain, trace_parent: sampled }],
    ['a schedule has none', { ...traced, cron_expression: '0 3 * * *' }, { ...plain, cron_expression: '0 3 * * *' }],
  ])('%s, in the library and in the tracker', (_name, job, expected) => {
    expect(encodeJob(checkJob(job))).toEqual(encodeSlowly(expected));
    const bytes = encodeSlowly(job);
    expect(withValidTrace(bytes, readGivenFields(bytes))).toEqual(encodeSlowly(expected));
  });

  it('take the quick codec', () => {
    const bytes = encodeSlowly(traced);
    expect(encodePlainJob(traced)).toEqual(bytes);
    expect(decodePlainJob(bytes, decodeJob(Buffer.alloc(0)))).toEqual(decodeJob(bytes));
  });
});
