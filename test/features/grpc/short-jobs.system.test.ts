import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { encodeJob } from '../../../shared/grpc/codecs/job-codec.ts';
import type { Job, Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import type { RequestOf, ResponseOf, UnaryName } from '../../../shared/grpc/methods.ts';
import { newId, timeOfId } from '../../../shared/ids.ts';
import { expandJob } from '../../../shared/job/short/expand-job.ts';
import { Caller } from '../../harness/protocol/caller.ts';
import { startTrackerAndGateway, type TrackerAndGateway } from '../../harness/protocol/tracker-and-gateway.ts';

let services: TrackerAndGateway;
beforeAll(async () => void (services = await startTrackerAndGateway()));
afterAll(() => services.stop());

const text = { payload: Buffer.from('hï'), content_type: 'text/plain' };
const inSteps = (job: Job, more: Job = {}): Job => ({ ...more, workflow: { steps: [{ name: 's', job }] } });

describe.each(['gatewayAddress', 'trackerAddress'] as const)('at the %s', (node_group) => {
  let caller: Caller;
  beforeAll(() => void (caller = new Caller(services[node_group])));
  afterAll(() => caller.close());
  const call = <Name extends UnaryName>(name: Name, request: RequestOf<Name>): Promise<ResponseOf<Name>> =>
    caller.call(name, request as object);
  const submit = async (job: Job): Promise<string> =>
    (await call('JobService/SubmitJob', { job: { node_group, ...job } })).result?.instance_id ?? '';
  const stored = async (instance_id: string): Promise<Job__Output | null | undefined> =>
    (await call('AdminService/GetInstance', { instance_id })).instance?.job;
  const schedule = async (task_id: string): Promise<Job__Output | null | undefined> =>
    (await call('ScheduleService/GetSchedule', { node_group, task_id })).schedule?.job;

  it('a short job is the same submission as its full form, and as its resend', async () => {
    const short = { type: 'echo', payload_text: 'hï', delay: '90s' };
    const id = await submit(short);
    const full = { type: 'echo', ...text, task_id: id, trigger_time: timeOfId(id) + 90_000 };
    // The store refuses a known id with other content.
    for (const job of [full, short, { ...short, delay: '1m30s' }])
      expect(await submit({ ...job, instance_id: id })).toBe(id);
    expect(await stored(id)).toMatchObject(full);
    expect((await stored(await submit(short)))?.task_id).not.toBe(id);
  });

  it('steps are converted at any depth', async () => {
    const id = await submit(inSteps(inSteps({ payload_text: 'hï', script: { program: 'cat' } })));
    const type = { type: 'lts.workflow' };
    const full = inSteps(inSteps({ ...text, type: 'lts.script', script: { program: 'cat' } }, type), type);
    expect(await submit({ ...full, task_id: id, instance_id: id })).toBe(id);
  });

  it('a batch refuses only its contradictory jobs', async () => {
    const cases: [Job, string][] = [
      [{ payload_text: 'a', ...text }, 'payload_text is "a"; the job has a payload too'],
      [inSteps({ payload_text: 'a', ...text }), 'job.payload_text is "a"; the job has a payload too'],
      [{ delay: '1s', trigger_time: 2e12 }, 'the job has trigger_time'],
      [{ delay: '90' }, 'such as "90s"'],
      [{ delay: '367d' }, 'up to 366 days'],
      [inSteps({ delay: '1s' }), 'a step with `wait`'],
      [inSteps({ request_id: 'r' }), 'give it to the workflow'],
      [{ cron_expression: '@daily' }, 'give a name'],
      [{ replace_on_exist: true }, 'give a name'],
      [{ task_id: 'none', repeat_interval: 1_000, repeat_count: 0 }, 'how many runs'],
      [{ instance_id: 'order-1' }, 'there is request_id'],
    ];
    const jobs = [...cases.map(([job]) => job), { payload_text: '', delay: '366d' }];
    const { results } = await call('JobService/SubmitJobs', { jobs: jobs.map((job) => ({ node_group, ...job })) });
    expect(results).toMatchObject([
      ...cases.map(([, words]) => ({ reason: 'INVALID_ARGUMENT', message: expect.stringContaining(words) })),
      { outcome: 'SUBMIT_OUTCOME_ACCEPTED' },
    ]);
  });

  it('an update converts its fields, and fills in nothing', async () => {
    const kept = { task_id: 'updated', repeat_count: 5, content_type: 'application/json' };
    await submit({ ...kept, repeat_interval: 3_600_000, delay: '1h' });
    const update = (job: Job, fields: string[] = [], instance_id = ''): Promise<unknown> =>
      call('ScheduleService/UpdateSchedule', { node_group, task_id: 'updated', job, fields, instance_id });
    await update({ payload_text: '1', repeat_interval: 60_000 });
    expect(await schedule('updated')).toMatchObject({ ...kept, payload: Buffer.from('1') });
    const id = newId();
    await update({ payload_text: '2', delay: '1d' }, ['payload_text', 'delay'], id);
    await expect(update({ payload_text: '3', ...text })).rejects.toThrow('give only one');
    await expect(update({ delay: 'soon', priority: 1 })).rejects.toThrow('such as "90s"');
    expect(await schedule('updated')).toMatchObject({ payload: Buffer.from('2'), trigger_time: timeOfId(id) + 864e5 });
  });

  it('an applied short schedule equals its full form', async () => {
    const job = { node_group, task_id: 'applied', repeat_interval: 3_600_000 };
    const apply = async (more: Job): Promise<unknown> =>
      (await call('ScheduleService/ApplyDefinitions', { node_group, owner: 'app', jobs: [{ ...job, ...more }] }))
        .changes;
    expect(await apply({ payload_text: 'hï' })).toMatchObject([{ outcome: 'DEFINITION_OUTCOME_CREATED' }]);
    expect(await apply({ ...text, repeat_count: -1 })).toMatchObject([{ outcome: 'DEFINITION_OUTCOME_UNCHANGED' }]);
  });

  it('an id is enough in each call about one run', async () => {
    const run = { instance_id: await submit({ type: 'alone', delay: '1h', limit_key: 'k' }) };
    expect(await call('JobService/SignalJob', { ...run, name: 'paid' })).toEqual(run);
    expect(await call('JobService/RunNow', run)).toMatchObject({ changed: true });
    const [task] = (await call('TaskService/TakeTasks', { node_group, node_id: 'w', types: ['alone'] })).tasks;
    const attempt = { ...run, node_id: 'w', attempt: 1, fencing_token: task?.fencing_token ?? 0 };
    await call('JobService/SaveCheckpoint', { ...attempt, sequence: 1, value: 'half' });
    await call('JobService/RestKey', { ...attempt, delay: 1 });
    await call('TaskService/ExtendTask', attempt);
    await call('TaskService/EndTask', { ...attempt, outcome: 'ATTEMPT_OUTCOME_FAILED' });
    const retried = { instance_id: (await call('JobService/RetryJobs', run)).jobs[0]?.new_instance_id ?? '' };
    expect(await call('JobService/CancelJob', retried)).toMatchObject({ outcome: 'CANCEL_OUTCOME_CANCELLED' });
    const { entries } = await call('AdminService/ListAudit', { method: 'CancelJob', target: retried.instance_id });
    expect(entries).toMatchObject([{ node_group }]);

    const approval = { instance_id: await submit({ wait: { approval: true } }) };
    await call('JobService/ChangeWorkflow', { ...approval, change: 'WORKFLOW_CHANGE_APPROVE' });
    const missing = await caller.tell('JobService/CancelJob', { instance_id: newId() });
    expect(missing).toMatchObject({ reason: 'INSTANCE_NOT_FOUND' });
  });
});

it('the conversion keeps the fields of later releases, and the bytes of a full job', () => {
  const field999 = Buffer.from([0xb8, 0x3e, 1]);
  expect(expandJob(Buffer.concat([encodeJob({ delay: '1s' }), field999]), 'submit', newId).includes(field999)).toBe(
    true,
  );
  const full = encodeJob(inSteps(text, { task_id: 't', type: 'lts.workflow' }));
  expect(expandJob(full, 'submit', newId)).toBe(full);
});
