/* No setting is silently ignored: on each kind of job it changes what happens, is refused, or is named in a warning. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { type handleUnaryCall, Server, ServerCredentials } from '@grpc/grpc-js';
import { expect, it, onTestFinished } from 'vitest';
import type { JobClient, JobInput } from '../../../services/job-client/index.ts';
import { policyOf } from '../../../services/job-tracker/core/admit/run-policy.ts';
import { type RunnerContext, stream } from '../../../services/task-tracker/index.ts';
import { decodeJob, encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { fieldsWhere, jobFieldNamed } from '../../../shared/job/job-fields.ts';
import { withEndlessRepeat } from '../../../shared/job/library/shorthands.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import { planOf } from '../../../shared/schedule/schedule-plan.ts';
import { played } from '../../kit/played.ts';
import { mark, names, type Probe, probes } from './setting-probes.ts';
import { type Host, minuteMs, Stage } from '../../harness/played/stage.ts';

/** In a step, false stands for an unset flag, so the one flag that is true by default is tried as true. */
const inStep = (job: Job, node_group = ''): Job => ({
  workflow: {
    steps: [
      { name: 's', job: { ...job, node_group, ...('rely_on_prev_cycle' in job && { rely_on_prev_cycle: true }) } },
    ],
  },
});
const kinds: Record<string, (fields: Job) => Job> = {
  runner: (fields) => fields,
  'cron schedule': (fields) => ({ cron_expression: '0 0 1 1 *', ...fields }),
  'repeating schedule': (fields) => ({ repeat_interval: 90 * minuteMs, repeat_count: -1, ...fields }),
  'job with shards': (fields) => ({ sharding: { count: 1 }, ...fields }),
  broadcast: (fields) => ({ sharding: { broadcast: true }, ...fields }),
  workflow: (fields) => ({ ...inStep({}), ...fields }),
  step: inStep,
  'step in another group': (fields) => inStep(fields, 'other'),
  wait: (fields) => ({ wait: { timeout: 10 * minuteMs }, ...fields }),
};

const fieldOf = ({ setting }: Probe): string => Object.keys(setting).join();

/** Submits a job, and tells whether the probe's setting was refused or warned of. */
async function isObjected(client: JobClient, task_id: string, job: Job, probe: Probe): Promise<boolean> {
  const [result] = await client.submitMany([{ ...job, task_id, node_group: 'g' } as JobInput]);
  const storedField = fieldOf(probe).replace('payload_text', 'payload');
  return result?.reason === 'INVALID_ARGUMENT' || result?.message.includes(storedField) === true;
}

it('each field has a probe', () => {
  expect(new Set([...names, ...probes.map(fieldOf)])).toEqual(
    new Set(fieldsWhere(({ writer }) => writer === 'anyone')),
  );
});

/** Plays jobs whose workers come late and are then killed. Returns all that could be seen of each, or undefined after an objection. */
async function observe(jobs: readonly { job: Job; probe: Probe }[]): Promise<(string | undefined)[]> {
  const stage = await Stage.start();
  onTestFinished(() => stage.close());
  const { client, clock } = stage;
  const seen = jobs.map((): unknown[] => []);
  const note = (task: string, ...what: unknown[]): unknown =>
    seen[Number.parseInt(task, 10)]?.push([clock.now(), ...what]);
  const runners = (host: Host) => async (context: RunnerContext) => {
    const { job, rootTaskId, shard, period } = context;
    note(rootTaskId, job.type, job.text(), job.contentType, job.extParams, shard, period, job.priority);
    const items = [1, 2];
    const process = (): Promise<boolean> => host.spend(3 * minuteMs);
    if (jobs[Number(rootTaskId)]?.probe.setting.stream)
      await stream({ fetch: (_, { limit }) => items.splice(0, limit), process })(context);
    else await process();
    if (jobs[Number(rootTaskId)]?.probe.fails) throw new Error('fails');
  };
  const startWorkers = () =>
    Promise.all(
      ['g', 'other'].map((group) =>
        stage.startWorker(group, (host) => ({ nodeId: group, runners: runners(host), workThreads: 500 })),
      ),
    );
  const submit = (i: number, job: Job, probe: Probe): Promise<boolean> =>
    stage.during(isObjected(client, `${i}`, job.followers ? { ...job, followers: [`${i}-follower`] } : job, probe));
  const duplicate = async (): Promise<void> => {
    for (const [i, { job, probe }] of jobs.entries())
      if (probe.isDuplicated) await submit(i, { ...job, title: 'again' }, probe);
  };
  client.onResult(({ task_id }) => void note(task_id, 'result'));
  for (const node_group of ['g', 'other'])
    await client.limits.setKey({ node_group, limit_key: 'paused', paused: true });
  const objections: boolean[] = [];
  for (const [i, { job, probe }] of jobs.entries()) {
    if (probe.earlier) await submit(i, probe.earlier, probe);
    objections.push(await submit(i, job, probe));
    if (job.followers) await client.submit({ node_group: 'g', task_id: `${i}-follower`, cron_expression: '@never' });
    if (probe.setting.follows_all)
      await client.submit({ node_group: 'g', task_id: `leader-${i}`, followers: [`${i}`] });
  }
  await duplicate();
  await stage.advance(5 * minuteMs);
  // Steps come late too, since workers for them are missing at first.
  const coordinator = await stage.startWorker('g', () => ({ runners: { none: () => '' } }));
  await stage.advance(2 * minuteMs);
  await stage.stop(coordinator);
  const first = await startWorkers();
  await stage.advance(2 * minuteMs);
  await duplicate();
  for (const [i, { probe }] of jobs.entries())
    if (probe.isMessaged)
      await stage.during(client.messages.send({ node_group: 'g', task_id: `${i}` }, 'a').catch(() => undefined));
  for (const worker of first) await stage.kill(worker);
  await startWorkers();
  await stage.advance(30 * minuteMs);
  const listed = async (filter: object): Promise<unknown[]> => {
    const { instances } = await client.list({ node_group: 'g', ...filter });
    return Promise.all(
      instances.map(async ({ state, ended_at, job, instance_id: parent }) => [
        state,
        ended_at,
        job?.title,
        job?.description,
        job?.priority,
        await listed({ parent }),
      ]),
    );
  };
  for (const { job } of (await client.list({ node_group: 'other', with_jobs: true, page_size: 500 })).instances)
    note(job?.root_run?.task_id ?? '', job?.title, job?.description);
  return Promise.all(
    jobs.map(async ({ job }, i) =>
      objections[i]
        ? undefined
        : JSON.stringify([seen[i], planOf(withEndlessRepeat(job), 0), await listed({ task_id: `${i}` })]),
    ),
  );
}

it.each(Object.entries(kinds))('no setting of a %s is ignored', async (_kind, jobOf) => {
  // The last probe sets nothing, so a difference that no setting has caused fails the test.
  const control: Probe = { setting: { type: '' } };
  const all = [...probes, control];
  const seen = await observe(
    all.flatMap((probe) =>
      [{}, probe.setting].map((setting) => ({ probe, job: jobOf({ ...probe.base, ...setting }) })),
    ),
  );
  const ignored = all.filter((_, i) => seen[2 * i + 1] !== undefined && seen[2 * i] === seen[2 * i + 1]);
  expect(ignored.map((each) => JSON.stringify(each))).toEqual([JSON.stringify(control)]);
});

/** Starts servers that note their requests. Returns a job for each built-in kind. */
async function builtInJobs(requests: string[]): Promise<Job[]> {
  const web = createServer(
    (request, response) =>
      void text(request).then((body) => response.end(`${requests.push(request.rawHeaders.join() + body)}`)),
  );
  await once(web.listen(0, '127.0.0.1'), 'listening');
  const [grpc, same] = [new Server(), (bytes: Buffer): Buffer => bytes];
  const handle: handleUnaryCall<Buffer, Buffer> = ({ metadata, request }, reply) => {
    requests.push(JSON.stringify(metadata) + request.toString());
    reply(null, Buffer.alloc(0));
  };
  grpc.register('/a.B/C', handle, same, same, 'unary');
  const port = await promisify(grpc.bindAsync.bind(grpc))('127.0.0.1:0', ServerCredentials.createInsecure());
  onTestFinished(() => {
    web.close();
    grpc.forceShutdown();
  });
  return [
    { script: { program: 'sh', text: 'env; cat' } },
    { web_call: { url: `http://127.0.0.1:${(web.address() as AddressInfo).port}/` } },
    {
      grpc_call: { address: `127.0.0.1:${port}`, method: 'a.B/C', plain_text: true },
      content_type: 'application/protobuf',
    },
  ];
}

it('no setting of a script or a call is ignored', async () => {
  const requests: string[] = [];
  const lts = await played({
    workers: [{ nodeGroup: 'g', runners: () => '', allow: { programs: ['sh'], targets: ['127.0.0.1'] } }],
  });
  const policy = (job: Job): unknown => policyOf(decodeJob(encodeJob(job)));
  const ignored: string[] = [];
  for (const work of await builtInJobs(requests))
    for (const [i, probe] of probes.entries()) {
      const [field, fields, task_id] = [
        fieldOf(probe),
        { ...probe.base, ...probe.setting },
        `${Object.keys(work)[0]} ${i}`,
      ];
      // The tracker treats these jobs as those of a runner, so only their content needs a run.
      if (jobFieldNamed(field)?.kind !== 'content') expect(policy({ ...work, ...fields })).toEqual(policy(fields));
      else if (!(field in work) && !(await isObjected(lts.client, task_id, { ...work, ...fields }, probe))) {
        await lts.settle({ busyTimeoutMs: 120_000 });
        const { instance_id: parent, state } = await lts.client.get({ node_group: 'g', task_id });
        const [shard] = (await lts.client.list({ parent })).instances;
        const got = [...requests.splice(0), ...(await lts.logs(shard?.instance_id ?? parent))].join();
        if (state === 'INSTANCE_STATE_SUCCEEDED' && !got.includes(mark)) ignored.push(`${task_id}: ${field}`);
      }
    }
  expect(ignored).toEqual([]);
});

it('the library logs a warning of a submit and of an update once, and apply also returns it', async () => {
  const logged: unknown[] = [];
  const log: Logger = {
    ...{ debug() {}, info() {}, error() {} },
    child: () => log,
    warn: (event, fields) => {
      if (event === 'job.warning') logged.push(fields?.['warning']);
    },
  };
  const { client } = await played({ log });
  await client.calendars.put({ name: 'work', rules: [{ days: ['SAT-SUN'] }] });
  const on = (day: string) => ({ cron_expression: `0 9 * * ${day}`, time_zone: 'UTC', calendar: { name: 'work' } });
  const schedule = { node_group: 'g', task_id: 's' };
  for (const task_id of ['a', 'b']) await client.submit({ node_group: 'g', task_id, ...on('SAT') });
  await client.submit({ ...schedule, ...on('MON') });
  await client.calendars.put({ name: 'other', rules: [{ days: ['SAT-SUN'] }] });
  await client.schedules.update({ ...schedule, ...on('SAT'), calendar: { name: 'other' } });
  expect(logged.splice(0).filter((text) => String(text).includes('does not fire'))).toEqual([
    expect.stringContaining('with calendar work'),
    expect.stringContaining('with calendar other'),
  ]);
  const { changes } = await client.apply({ owner: 'o', revision: 1, jobs: [{ ...schedule, ...on('SUN') }] });
  const warnings = changes.flatMap((change) => change.warnings);
  expect(warnings).toEqual([expect.stringContaining('with calendar work')]);
  await client.limits.setGroup({ node_group: 'g', key_in_order: true });
  await client.limits.setKey({ node_group: 'g', limit_key: 'k', max_running: 5 });
  expect(logged).toEqual([`s: ${String(warnings[0])}`, expect.stringContaining('max_running has no effect')]);
});
