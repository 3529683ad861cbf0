import { isDeepStrictEqual } from 'node:util';
import type { MethodDefinition } from '@grpc/grpc-js';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { sized } from '../../../test/kit/sized.ts';
import { rawContract, slowRawContract } from '../contract.ts';
import type { Job } from '../generated/lts/v1/Job.ts';
import { type HotCodec, hotCodecs } from './hot-codecs.ts';
import { newId } from '../../ids.ts';
import { jobFieldNames } from '../../job/job-fields.ts';
import { encodeJob, encodeSlowly, readGivenFields, readSlowly } from './job-codec.ts';

const seed = 1;
const runs = { seed, numRuns: sized(1_000, 100_000) };

/** Mostly what is sent, and now and then what only protobufjs knows. */
const word = fc.oneof(
  { weight: 8, arbitrary: fc.string({ maxLength: 40 }) },
  { weight: 1, arbitrary: fc.string({ unit: 'grapheme', maxLength: 10 }) },
  { weight: 1, arbitrary: fc.string({ minLength: 120, maxLength: 300 }) },
);
const bytes = fc.uint8Array({ maxLength: 300 }).map((content) => Buffer.from(content));
const int32 = fc.oneof({ weight: 9, arbitrary: fc.nat() }, { weight: 1, arbitrary: fc.integer() });
const int64 = fc.oneof(
  { weight: 9, arbitrary: fc.maxSafeNat() },
  { weight: 1, arbitrary: fc.integer({ min: Number.MIN_SAFE_INTEGER, max: -1 }) },
);

const job = fc.record(
  {
    task_id: word,
    node_group: word,
    type: word,
    payload: bytes,
    content_type: word,
    ext_params: fc.oneof(
      { weight: 9, arbitrary: fc.constant(undefined) },
      { weight: 1, arbitrary: fc.dictionary(word, word, { maxKeys: 2 }) },
    ),
    priority: int32,
    trigger_time: int64,
    max_retry_times: int32,
    retry_policy: fc.constantFrom(undefined, undefined, undefined, { law: 'RETRY_LAW_FIXED' as const, delay: 5 }),
    need_feedback: fc.boolean(),
    submit_node_group: word,
    replace_on_exist: fc.boolean(),
    execution_timeout: int64,
    on_worker_loss: fc.constantFrom(undefined, undefined, undefined, 'ON_WORKER_LOSS_FAIL' as const),
    instance_id: word,
    trace_parent: word,
    trace_state: word,
    baggage: word,
  },
  { requiredKeys: [] },
) as fc.Arbitrary<object>;

const outcome = (prefix: string, names: readonly string[]): fc.Arbitrary<string> =>
  fc.constantFrom(...names.map((name) => `${prefix}_${name}`));
const submitted = fc.record({
  results: fc.array(
    fc.record(
      {
        instance_id: word,
        outcome: outcome('SUBMIT_OUTCOME', ['ACCEPTED', 'REPLACED', 'REJECTED', 'NOT_OWNER', 'STORED_LOCALLY']),
        reason: word,
        message: word,
        code: int32,
        existing_instance_id: word,
        owner: word,
      },
      { requiredKeys: [] },
    ),
    { maxLength: 5 },
  ),
});
const submission = fc.record({
  jobs: fc.array(bytes, { maxLength: 5 }),
  from_fail_store: fc.boolean(),
  no_fail_store: fc.boolean(),
});
const batch = fc.tuple(fc.maxSafeNat(), submission).map(([number, jobs]) => ({ number, ...jobs }));
const reply = fc.tuple(fc.maxSafeNat(), submitted).map(([number, results]) => ({ number, ...results }));
const tasks = fc.record({
  tasks: fc.record({
    tasks: fc.array(
      fc.record(
        {
          instance_id: word,
          attempt: int32,
          partition: int32,
          epoch: int64,
          job: bytes,
          scheduled_time: int64,
          fencing_token: int64,
          retry_times: int32,
          has_parts: fc.boolean(),
          kept_ending: word,
          withheld_checkpoint: fc.boolean(),
        },
        { requiredKeys: [] },
      ),
      { maxLength: 5 },
    ),
  }),
});
const results = fc.record({
  results: fc.record({
    sequence: fc.maxSafeNat(),
    predecessors: fc.oneof({ weight: 9, arbitrary: fc.constant([]) }, { weight: 1, arbitrary: fc.array(word) }),
    results: fc.array(
      fc.record(
        {
          instance_id: word,
          attempt: int32,
          incarnation: word,
          outcome: outcome('ATTEMPT_OUTCOME', ['SUCCESS', 'FAILED', 'LATER', 'EXCEPTION', 'INTERRUPTED']),
          message: word,
          truncated: fc.boolean(),
          retry_at: int64,
          started_at: int64,
          ended_at: int64,
        },
        { requiredKeys: [] },
      ),
      { maxLength: 5 },
    ),
  }),
});

type Method = MethodDefinition<object, object>;
type Codec = [write: (message: object) => Buffer, read: (content: Buffer) => object];
const codecsOf = (contract: typeof rawContract): Record<string, Codec> => {
  const submit = contract.JobService.service.SubmitJobs as unknown as Method;
  const stream = contract.JobService.service.SubmitStream as unknown as Method;
  const work = contract.WorkerService.service.Work as unknown as Method;
  return {
    submission: [submit.requestSerialize, submit.requestDeserialize],
    submitted: [submit.responseSerialize, submit.responseDeserialize],
    batch: [stream.requestSerialize, stream.requestDeserialize],
    reply: [stream.responseSerialize, stream.responseDeserialize],
    tasks: [work.responseSerialize, work.responseDeserialize],
    results: [work.requestSerialize, work.requestDeserialize],
  };
};
const [quick, slow] = [codecsOf(rawContract), codecsOf(slowRawContract())];

/** The result, or that it threw. */
const tried = <T>(work: () => T): T | 'threw' => {
  try {
    return work();
  } catch {
    return 'threw';
  }
};
/** Asks Node.js first: `toEqual` walks a buffer byte by byte, which nearly doubles the time of a property. */
function expectEqual(found: unknown, expected: unknown): void {
  if (!isDeepStrictEqual(found, expected)) expect(found).toEqual(expected);
}
/** Bytes with some changed, cut or repeated: what no encoder writes. */
const damage = fc.record({ at: fc.nat(), byte: fc.nat({ max: 255 }), cut: fc.nat({ max: 3 }), again: fc.boolean() });
type Damage = { at: number; byte: number; cut: number; again: boolean };
function damaged(content: Buffer, { at, byte, cut, again }: Damage): Buffer {
  const copy = Buffer.from(content.subarray(0, Math.max(0, content.length - cut)));
  if (copy.length > 0) copy[at % copy.length] = byte;
  return again ? Buffer.concat([copy, copy]) : copy;
}

describe('the quick codecs', () => {
  it('write a job to the same bytes as protobufjs, since a repeated submission is recognised by its bytes', async () => {
    let compared = 0;
    await fc.assert(
      fc.property(job, (each) => {
        compared++;
        return encodeJob(each as Job).equals(encodeSlowly(each as Job));
      }),
      runs,
    );
    expect(compared).toBe(runs.numRuns);
  });

  it('read a job like protobufjs, with the same own fields, also from random bytes', async () => {
    const read = (decode: typeof readSlowly, content: Buffer): unknown =>
      tried(() => {
        const found = decode(content);
        return [{ ...found }, Object.getPrototypeOf(found) === Object.prototype ? 'whole' : 'given', found.type];
      });
    await fc.assert(
      fc.property(job, damage, (each, how) => {
        const content = encodeSlowly(each as Job);
        expectEqual(read(readGivenFields, content), read(readSlowly, content));
        const other = damaged(content, how);
        expectEqual(read(readGivenFields, other), read(readSlowly, other));
      }),
      runs,
    );
  });

  it('read a part like protobufjs, also from random bytes', async () => {
    const fencing = fc.oneof(fc.constant(0), fc.maxSafeNat());
    const parts = fc.property(job, fencing, damage, (each, token, how) => {
      const parent = encodeSlowly({ parent: { instance_id: newId(), fencing_token: token } });
      const content = Buffer.concat([encodeSlowly(each as Job), parent]);
      for (const some of [content, damaged(content, how)]) {
        const slow = tried(() => readSlowly(some));
        const found = tried(() => readGivenFields(some));
        if (slow === 'threw' || found === 'threw') expect(found).toBe(slow);
        else for (const name of jobFieldNames as (keyof Job)[]) expectEqual(found[name], slow[name]);
      }
    });
    await fc.assert(parts, runs);
  });

  it('are used by clients as well as by servers', () => {
    for (const client of [rawContract.JobService, rawContract.WorkerService])
      for (const [name, served] of Object.entries(client.service) as [string, Method][]) {
        const called = (client.prototype as Record<string, Method>)[name];
        expect(called?.requestSerialize).toBe(served.requestSerialize);
        expect(called?.responseDeserialize).toBe(served.responseDeserialize);
      }
  });

  const accepted = [{ instance_id: newId(), outcome: 'SUBMIT_OUTCOME_ACCEPTED' }];
  const large = Buffer.alloc(1024 * 1024, 'job');
  it.each([
    ['SubmitJobsRequest', 'submission', { jobs: [large, large], from_fail_store: true }],
    ['SubmitJobsResponse', 'submitted', { results: accepted }],
    ['SubmitStreamRequest', 'batch', { number: 1, jobs: [large] }],
    ['SubmitStreamResponse', 'reply', { number: 1, results: accepted }],
    [
      'WorkResponse',
      'tasks',
      { tasks: { tasks: [1, 2, 3].map((attempt) => ({ attempt, job: large, fencing_token: 2 ** 40 })) } },
    ],
    [
      'WorkRequest',
      'results',
      { results: { sequence: 1, predecessors: [], results: [{ attempt: 1, message: 'done' }] } },
    ],
  ])('handle a usual %s without protobufjs, however large it is', (name, kind, message) => {
    const codec = hotCodecs[name] as HotCodec;
    const [writeSlowly] = slow[kind] as Codec;
    const content = writeSlowly(message);
    expect(codec.write(message)?.equals(content)).toBe(true);
    expect(isDeepStrictEqual(codec.read(content), slow[kind]?.[1](content))).toBe(true);
  });

  it.each([
    ['submission', submission],
    ['submitted', submitted],
    ['batch', batch],
    ['reply', reply],
    ['tasks', tasks],
    ['results', results],
  ] as [string, fc.Arbitrary<object>][])(
    'encode and decode a message of the kind "%s" like protobufjs',
    async (kind, messages) => {
      const [write, read] = quick[kind] as Codec;
      const [writeSlowly, readSlow] = slow[kind] as Codec;
      await fc.assert(
        fc.property(messages, damage, (message, how) => {
          const content = writeSlowly(message);
          expectEqual(read(content), readSlow(content));
          expectEqual(readSlow(write(message)), readSlow(content));
          const other = damaged(content, how);
          expectEqual(
            tried(() => read(other)),
            tried(() => readSlow(other)),
          );
        }),
        runs,
      );
    },
  );
});
