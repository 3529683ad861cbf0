import { status } from '@grpc/grpc-js';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { reasons } from '../../../../shared/errors/reasons.ts';
import type { ExplainInstanceResponse__Output } from '../../../../shared/grpc/generated/lts/v1/ExplainInstanceResponse.ts';
import type { ListInstancesResponse__Output } from '../../../../shared/grpc/generated/lts/v1/ListInstancesResponse.ts';
import type { ListQueuesResponse__Output } from '../../../../shared/grpc/generated/lts/v1/ListQueuesResponse.ts';
import type { SubmitJobResponse__Output } from '../../../../shared/grpc/generated/lts/v1/SubmitJobResponse.ts';
import type { SubmitJobsResponse__Output } from '../../../../shared/grpc/generated/lts/v1/SubmitJobsResponse.ts';
import { eventually } from '../../../kit/eventually.ts';
import { sized } from '../../../kit/sized.ts';
import { Caller, rpcs, type Told } from '../../../harness/protocol/caller.ts';
import { startTrackerAndGateway, type TrackerAndGateway } from '../../../harness/protocol/tracker-and-gateway.ts';
import { expectTakesJobs, expectUnhurt } from './health.ts';
import { damagedMessages, encodeLoose, hostileMessages, unreadable } from './hostile-values.ts';
import type { RequestRpc } from './request-case.ts';
import { requestRpcs, worker } from './request-cases.ts';
import { WorkStream } from '../../../harness/protocol/work-stream.ts';

const ofBoth = [
  'JobService',
  'ScheduleService',
  'AdminService',
  'StatisticsService',
  'CatalogService',
  'AlertService',
  'TaskService',
  'FeedbackService',
  'ProtocolService',
];
/** The services of each node. */
const served = {
  tracker: [...ofBoth, 'ClusterService'],
  gateway: [...ofBoth, 'FailStoreService'],
};

let services: TrackerAndGateway;
const callers = {} as Record<keyof typeof served, Caller>;
let known = '';

beforeAll(async () => {
  // The tracker must not take this process for a lost worker while the machine is busy.
  services = await startTrackerAndGateway(['--ping-interval', '10m']);
  callers.tracker = new Caller(services.trackerAddress);
  callers.gateway = new Caller(services.gatewayAddress);
  const { result } = await callers.tracker.call<SubmitJobResponse__Output>('JobService/SubmitJob', {
    job: { task_id: 'known', node_group: 'hostile' },
  });
  known = result?.instance_id ?? '';
});

afterAll(async () => {
  for (const caller of Object.values(callers)) caller.close();
  await services.stop();
});

afterEach(async () => {
  for (const caller of Object.values(callers)) await expectTakesJobs(caller);
  expectUnhurt(services.tracker);
  expectUnhurt(services.gateway);
});

/** Valid jobs: a one-shot job, and one of each kind of schedule. None fires during the test. */
const ground = { task_id: 'in-a-batch', node_group: 'hostile' };
const grounds = [
  ground,
  { ...ground, cron_expression: '0 0 1 1 *', misfire_policy: {}, blocking_policy: {} },
  { ...ground, repeat_interval: 60_000, repeat_count: 3, trigger_time: 4_000_000_000_000 },
  {
    ...ground,
    repeat_interval: 60_000,
    start_time: 4_000_000_000_000,
    daily_window: { from: '09:00', to: '10:00', weekdays: [1] },
  },
];

const tell = (caller: Caller, rpc: string, bytes: Buffer): Promise<Told<object>> =>
  rpcs.get(rpc)?.responseStream ? caller.firstOf(rpc, bytes) : caller.tell(rpc, bytes);

/** An unknown field or value of an enum may be one of a later release. */
const ofLaterRelease = (reason: string | undefined): status[] =>
  reason === 'OLDER_TRACKER' ? [status.UNAVAILABLE] : [];

/** A well-formed save is of no attempt that runs. */
const ofStaleAttempt = (reason: string | undefined): status[] =>
  reason === 'ATTEMPT_OVER' ? [status.FAILED_PRECONDITION] : [];

/**
 * Checks that the outcome is an answer or a refusal with a reason, but never an internal error, a timeout or an endless
 * text.
 */
function expectOrderly(name: string, told: Told<object>): void {
  if (told.code === 0) return;
  const { code, reason, details } = told as Exclude<Told<object>, { code: 0; answer: object }>;
  expect({ name, code, reason }).toEqual({
    name,
    // ABORTED is possible when a schedule has another version than the given one.
    code: expect.toBeOneOf([
      status.INVALID_ARGUMENT,
      status.NOT_FOUND,
      status.ABORTED,
      ...ofLaterRelease(reason),
      ...ofStaleAttempt(reason),
    ]),
    reason: expect.toBeOneOf(Object.keys(reasons)),
  });
  expect({ name, tooLong: details.length > 1_100 }).toEqual({ name, tooLong: false });
}

/** A probe is a valid call that stays open and, by the contract, never gets an answer. */
function isProbe(rpc: string, bytes: Buffer): boolean {
  if (rpc !== 'ClusterService/WatchCluster') return false;
  try {
    return (rpcs.get(rpc)?.requestDeserialize(bytes) as { probe?: boolean } | undefined)?.probe === true;
  } catch {
    return false;
  }
}

const isPassedOn = (kind: keyof typeof served, rpc: string): boolean =>
  kind === 'tracker' && served.gateway.includes(rpc.split('/')[0] as string);

it('there is a case for every RPC of the contract', () => {
  // UserService needs tokens: test/simulation/users.system.test.ts has its cases.
  const withOneRequest = [...rpcs]
    .filter(([name, method]) => !method.requestStream && !name.startsWith('UserService/'))
    .map(([name]) => name);
  expect(Object.keys(requestRpcs).sort()).toEqual(withOneRequest.sort());
  const reached = new Set(Object.values(served).flat());
  expect(withOneRequest.filter((name) => !reached.has(name.split('/')[0] as string))).toEqual([]);
});

describe.each(Object.keys(served) as (keyof typeof served)[])('the %s', (kind) => {
  const here = Object.entries(requestRpcs).filter(
    ([name]) =>
      served[kind].includes(name.split('/')[0] as string) &&
      (kind === 'gateway' || name !== 'ScheduleService/ApplyAll'),
  );

  describe.each(here)('%s', (rpc: string, { type, valid, code: expected = status.OK, cases, needs }: RequestRpc) => {
    // Joins just before, since a test that computes for seconds on a busy machine misses the keepalive.
    if (/drainNode$/i.test(rpc))
      beforeAll(async () => {
        const stream = await new WorkStream(callers.tracker, { nodeId: worker, group: 'drainable' }).join();
        return () => stream.goodbye();
      });
    beforeEach(() => (needs === undefined ? undefined : callers[kind].call('JobService/SubmitJob', { job: needs })));

    it('accepts each case, or refuses it with code, reason and the wrong value', async () => {
      for (const { name, request, code, reason, says } of cases.filter((each) => kind === 'tracker' || !each.isSlow)) {
        const told = await tell(callers[kind], rpc, rpcs.get(rpc)?.requestSerialize(request) as Buffer);
        expect({ name, ...told }).toMatchObject({
          name,
          code,
          ...(reason === undefined ? {} : { reason }),
          ...(says === undefined ? {} : { details: expect.stringMatching(says) }),
        });
      }
    });

    // The gateway passes requests on to the tracker, which the long tests call directly as well.
    it.runIf(sized(!isPassedOn(kind, rpc), true))(
      'accepts or refuses every extreme value in every field, and every damaged request',
      async () => {
        const nth = sized(12, 1);
        const damaged = damagedMessages(type, valid(known)).filter((_, i) => i % nth === 0);
        const all = [...hostileMessages(type, valid(known), '', nth), ...damaged].filter(
          ({ bytes }) => !isProbe(rpc, bytes),
        );
        for (const { name, bytes } of all) expectOrderly(name, await tell(callers[kind], rpc, bytes));
        if (needs !== undefined) await callers[kind].call('JobService/SubmitJob', { job: needs });
        expect((await tell(callers[kind], rpc, encodeLoose(type, valid(known)))).code).toBe(expected);
      },
    );

    it('refuses a request that is not a message of its type', async () => {
      for (const { name, bytes } of unreadable) {
        expect({ name, ...(await tell(callers[kind], rpc, bytes)) }).toMatchObject({
          name,
          code: status.INVALID_ARGUMENT,
          reason: 'INVALID_ARGUMENT',
          details: expect.stringContaining('proto/lts/v1'),
        });
      }
    });

    it('refuses 5 MiB', async () => {
      const unknownField = Buffer.concat([
        Buffer.from([0xfa, 0x3f, 0x80, 0x80, 0xc0, 0x02]),
        Buffer.alloc(5 * 1024 * 1024),
      ]);
      expect(await tell(callers[kind], rpc, unknownField)).toMatchObject({ code: status.RESOURCE_EXHAUSTED });
    });
  });

  it('refuses the invalid jobs of a batch and accepts the others', async () => {
    const jobs = grounds.flatMap((ground) => hostileMessages('Job', ground, '', sized(5, 1)));
    const good = (n: number): Buffer => encodeLoose('Job', { task_id: `good-in-batch-${n}`, node_group: 'hostile' });
    for (let from = 0; from < jobs.length; from += 20) {
      const bytes = jobs.slice(from, from + 20).flatMap((each, n) => [each.bytes, good(from + n)]);
      const told = await callers[kind].tell<SubmitJobsResponse__Output>(
        'JobService/SubmitJobs',
        Buffer.concat(bytes.map(asJobsEntry)),
      );
      if (told.code !== 0 || !('answer' in told)) throw new Error(`the batch was refused: ${JSON.stringify(told)}`);
      const { results } = told.answer;
      expect(results.length).toBe(bytes.length);
      expect(results.filter((_, n) => n % 2 === 1).every(({ code }) => code === 0)).toBe(true);
      for (const { code, reason } of results)
        expect([status.OK, status.INVALID_ARGUMENT, ...ofLaterRelease(reason)]).toContain(code);
    }
  });

  it('lists all accepted jobs page by page', async () => {
    let token = '';
    let seen = 0;
    do {
      const page = await callers[kind].call<{ instances: object[]; next_page_token: string }>(
        'AdminService/ListInstances',
        { page_size: 1_000, page_token: token },
      );
      seen += page.instances.length;
      token = page.next_page_token;
    } while (token !== '');
    expect(seen).toBeGreaterThan(1_000);
  });
});

it('a worker can run all accepted jobs', async () => {
  const worker = await new WorkStream(callers.tracker, { group: 'hostile', nodeId: 'honest' }).join(1_000_000);
  const done = new Set<string>();
  await eventually(
    async () => {
      const fresh = worker.tasks.filter(({ instance_id: id }) => !done.has(id));
      for (const { instance_id: id } of fresh) done.add(id);
      if (fresh.length > 0)
        expect(
          await worker.report(
            ...fresh.map(({ instance_id: id, attempt }) => ({
              instance_id: id,
              attempt,
              incarnation: worker.incarnation,
              outcome: 'ATTEMPT_OUTCOME_SUCCESS',
            })),
          ),
        ).toEqual([]);
      const { queues } = await callers.tracker.call<ListQueuesResponse__Output>('AdminService/ListQueues', {
        node_group: 'hostile',
      });
      const isDone = done.size > 1_000 && queues[0]?.executing === 0 && worker.tasks.length === done.size;
      return isDone && (queues[0]?.ready === 0 || (await askForOtherNodes()));
    },
    { everyMs: 20, what: 'jobs have run, and nothing is ready or runs any more' },
  );
  expect(done.size).toBeGreaterThan(1_000);
  await worker.goodbye();
});

/** Whether all ready jobs ask for names or tags that no worker has. */
async function askForOtherNodes(): Promise<boolean> {
  const filter = { node_group: 'hostile', states: ['INSTANCE_STATE_READY'], with_parts: true, page_size: 100 };
  const { instances } = await callers.tracker.call<ListInstancesResponse__Output>('AdminService/ListInstances', filter);
  const reasons = await Promise.all(
    instances.map(async ({ instance_id }) => {
      const request = { instance_id };
      return (await callers.tracker.call<ExplainInstanceResponse__Output>('AdminService/ExplainInstance', request))
        .causes[0]?.reason;
    }),
  );
  return reasons.every((reason) => reason === 'WAIT_REASON_NO_NODE_FITS');
}

/** Wraps the bytes of a job as field 1 of SubmitJobsRequest. */
function asJobsEntry(job: Buffer): Buffer {
  const length: number[] = [];
  for (let left = job.length; ; left >>>= 7) {
    if (left < 128) {
      length.push(left);
      return Buffer.concat([Buffer.from([0x0a, ...length]), job]);
    }
    length.push((left & 127) | 128);
  }
}
