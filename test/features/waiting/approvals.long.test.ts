import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { credentials, Metadata } from '@grpc/grpc-js';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { type Instance, JobClient, type NewJob } from '../../../services/job-client/index.ts';
import { type RunningStandalone, startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { Outcome, type Runners, TaskTracker } from '../../../services/task-tracker/index.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { fromGrpcError } from '../../../shared/errors/grpc-status.ts';
import { contract } from '../../../shared/grpc/contract.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { createAccess } from '../../kit/access-folder.ts';
import { eventually } from '../../kit/eventually.ts';
import { type Ended, lts } from '../../kit/lts.ts';

/* Signals and approvals as people use them: with tokens, by command and library. */

const folder = mkdtempSync(join(tmpdir(), 'lts-approvals-'));
const access = join(folder, 'access');
const group = 'test:shop';
const people = {
  ada: `operate:${group}`,
  bob: `operate:${group}`,
  hook: `submit:${group}`,
  viewer: `read:${group}`,
  runner: `work:${group}`,
  stranger: 'operate:other',
  outsider: 'work:other',
};
type Person = keyof typeof people | 'admin';
let suite: RunningStandalone;
let worker: TaskTracker;
const clients: JobClient[] = [];

const runners: Runners = {
  echo: ({ job }) => job.text(),
  order: async ({ save, signals }) => {
    if (signals['paid'] !== undefined) return signals['paid'];
    await save({ page: 7 });
    return Outcome.sleep('1h');
  },
};
const question = 'Pay out 120 € to <b>Ada</b>?';
const payout: NewJob['workflow'] = {
  steps: [
    { name: 'ok', job: { wait: { approval: true, text: question, timeout: 172_800_000 } } },
    { name: 'pay', job: { type: 'echo' }, after: 'ok' },
  ],
};

beforeAll(async () => {
  await createAccess(access, people);
  const flags = {
    listen: '127.0.0.1:0',
    trackerListen: '127.0.0.1:0',
    consoleListen: 'none',
    access,
    dataDir: join(folder, 'data'),
  };
  suite = await startStandalone(loadSettings(standaloneSettings, { flags, env: {} }).values, { log: silentLogger });
  const own = { access: join(access, 'runner'), dataDir: join(folder, 'worker') };
  worker = new TaskTracker({ trackers: [suite.trackerAddress], nodeGroup: group, runners, ...own });
  await worker.start();
});
afterAll(async () => {
  await Promise.all([worker.drain(0), ...clients.map((client) => client.close())]);
  await suite.drain();
  rmSync(folder, { recursive: true, force: true });
});

describe.each(['gateway', 'tracker'] as const)('at the %s', (node) => {
  const run = (person: Person, ...words: string[]): Promise<Ended> => {
    const target = node === 'gateway' ? suite.address : suite.trackerAddress;
    return lts([...words, '--target', target, '--access', join(access, person), '--namespace', 'test']);
  };
  const as = (person: Person): JobClient => {
    const where = node === 'gateway' ? { gateway: suite.address } : { trackers: [suite.trackerAddress] };
    clients.unshift(
      new JobClient({ ...where, access: join(access, person), namespace: 'test', submitTimeout: 60_000 }),
    );
    return clients[0] as JobClient;
  };
  let ada: JobClient;
  beforeAll(() => void (ada = as('ada')));

  const submit = async (task: string, job: Partial<NewJob>): Promise<string> =>
    (await as('hook').submit({ task_id: `${task}-${node}`, node_group: 'shop', ...job })).instance_id;
  const until = (id: string, check: (run: Instance) => boolean): Promise<Instance> =>
    eventually(async () => [await ada.get({ instance_id: id })].find(check), { what: `a change of ${id}` });
  const ended = (id: string): Promise<Instance> => until(id, ({ ended_at: at }) => at > 0);
  const firstStep = (id: string): Promise<string> =>
    eventually(async () => (await ada.workflows.steps({ instance_id: id }))[0]?.instance_id || undefined, {
      what: 'the first step',
    });
  const audited = (target: string, method: string): Promise<Record<string, string>> =>
    eventually(
      async () => {
        const entries = JSON.parse((await run('admin', 'audit', 'list', '-o', 'json')).out) as Record<string, string>[];
        return entries.findLast((each) => each['target'] === target && each['method'] === method && !each['reason']);
      },
      { what: 'the entry of the audit' },
    );

  it('only an operator of the group approves, and result, audit and command name that person', async () => {
    const id = await submit('payout', { workflow: payout });
    const step = await firstStep(id);
    const waiting = (await run('viewer', 'job', 'get', id)).out;
    const { created_at: begunAt } = await ada.get({ instance_id: step });
    for (const text of [
      question,
      'waits for an approval',
      new Date(begunAt + 172_800_000).toISOString(),
      `(or reject) ${step}`,
    ])
      expect(waiting).toContain(text);
    const listed = async (): Promise<string> => (await run('viewer', 'problem', 'list')).out;
    await eventually(async () => (await listed()).includes(`${question} (lts step approve ${step})`), {
      what: 'the problem',
    });

    for (const person of ['hook', 'viewer', 'runner', 'stranger'] as const)
      expect([person, (await run(person, 'step', 'approve', id, 'ok')).err]).toEqual([
        person,
        expect.stringContaining('NOT_PERMITTED'),
      ]);
    expect(await run('ada', 'step', 'approve', id, 'ok', '--comment', 'as agreed')).toMatchObject({ code: 0 });
    expect((await ended(id)).state).toBe('INSTANCE_STATE_SUCCEEDED');
    expect(JSON.parse((await ended(step)).message)).toMatchObject({
      decision: 'approved',
      by: 'ada',
      comment: 'as agreed',
    });
    for (const shown of [id, step])
      expect((await run('viewer', 'job', 'get', shown)).out).toMatch(/approved by ada at \S+: as agreed/);
    expect(await audited(id, 'ChangeWorkflow')).toMatchObject({
      caller: 'ada',
      new_value: expect.stringMatching(/APPROVE.*as agreed/),
    });
    expect((await run('bob', 'step', 'reject', step)).err).toContain('was approved by ada');
    await eventually(async () => !(await listed()).includes(step), { what: 'the end of the problem' });
  });

  it('the problem of an item names the steps around it, and its run takes the decision', async () => {
    const each = { name: 'each', after: 'list', for_each: { step: 'list' }, job: { wait: { approval: true } } };
    const id = await submit('items', {
      workflow: { steps: [{ name: 'list', job: { type: 'echo', payload: '["a"]' } }, each] },
    });
    const form = new RegExp(`Step each/0 of task items-${node} .* \\(lts step approve (\\S+)\\)`);
    const item = await eventually(async () => form.exec((await run('viewer', 'problem', 'list')).out)?.[1], {
      what: 'the problem',
    });
    await run('ada', 'step', 'approve', item);
    expect((await ended(id)).state).toBe('INSTANCE_STATE_SUCCEEDED');
  });

  it('the library rejects the run that waits, and approves by task and step', async () => {
    const [no, yes] = [await submit('no', { workflow: payout }), await submit('yes', { workflow: payout })];
    const [step] = [await firstStep(no), await firstStep(yes)];
    await as('bob').workflows.reject({ instance_id: step }, { comment: 'too much' });
    await ada.workflows.approve({ task_id: `yes-${node}`, node_group: 'shop' }, { step: 'ok' });
    expect(JSON.parse((await ended(step)).message)).toMatchObject({
      decision: 'rejected',
      by: 'bob',
      comment: 'too much',
    });
    expect([(await ended(no)).state, (await ended(yes)).state]).toEqual([
      'INSTANCE_STATE_FAILED',
      'INSTANCE_STATE_SUCCEEDED',
    ]);
  });

  it('a submitter or operator signals a sleeper, whose state only inspectors see', async () => {
    const id = await submit('order', { type: 'order' });
    const asleep = (attempt: number): Promise<Instance> =>
      until(id, (each) => each.attempt === attempt && each.state === 'INSTANCE_STATE_WAITING');
    await asleep(1);
    for (const person of ['viewer', 'runner', 'stranger'] as const)
      await expect(as(person).signal({ instance_id: id, node_group: 'shop' }, 'paid')).rejects.toMatchObject({
        reason: 'NOT_PERMITTED',
      });
    expect(await as('hook').signal({ instance_id: id }, 'packed', { card: '4111' })).toBe(id);
    expect((await asleep(2)).run_state).toEqual({
      checkpoint: '{"page":7}',
      signals: { packed: '{"card":"4111"}' },
      unseen_signals: [],
      signal_times: { packed: expect.any(Number) as number },
    });
    const shown = (await run('ada', 'job', 'get', id)).out;
    expect(shown).toMatch(
      /checkpoint +\{"page":7\}\nsignal packed +\{"card":"4111"\}[^]*retries +0 of 0[^]*SLEEPS[^]*SLEEPS/,
    );
    expect((await run('viewer', 'job', 'get', id, '-o', 'json')).out).not.toMatch(/page|card/);
    const entry = await audited(id, 'SignalJob');
    expect([entry['caller'], JSON.parse(entry['new_value'] ?? '')]).toMatchObject([
      'hook',
      { name: 'packed', value: '15 bytes' },
    ]);

    await expect(ada.signal({ instance_id: id }, 'packed', 'other')).rejects.toThrow('with another value');
    await expect(ada.signal({ instance_id: id }, 'large', 'x'.repeat(65_537))).rejects.toThrow('at most 64 KiB');
    await expect(ada.signal({ instance_id: id }, 'large', 'x'.repeat(65_530))).rejects.toThrow('has no room');
    await expect(ada.signal({ instance_id: id }, 'set', new Set())).rejects.toThrow('value has a Set');
    expect((await run('ada', 'job', 'signal', id, 'large', '--value', '€'.repeat(30_000))).err).toContain(
      'at most 64 KiB',
    );
    expect(await run('ada', 'job', 'signal', id)).toMatchObject({
      code: 2,
      err: expect.stringContaining('name the signal'),
    });

    const byTask = ['--task-id', `order-${node}`, '--group', 'shop'];
    expect(await run('ada', 'job', 'signal', ...byTask, 'paid', '--value', '120')).toMatchObject({
      code: 0,
      out: expect.stringContaining(id),
    });
    expect(await ended(id)).toMatchObject({ message: '120', run_state: null });
    expect((await run('hook', 'job', 'signal', id, 'late')).err).toContain('has ended SUCCEEDED; it takes no signal');
  });

  it('only a worker of the group reaches a checkpoint, and only while its attempt runs', async () => {
    const id = await submit('saved', { type: 'order' });
    await until(id, (each) => each.attempt === 1 && each.state === 'INSTANCE_STATE_WAITING');
    const authority = credentials.createSsl(readFileSync(join(access, 'admin/ca.crt')));
    const address = node === 'gateway' ? suite.address : suite.trackerAddress;
    const jobs = new contract.JobService(address, authority, {
      'grpc.ssl_target_name_override': 'server.lts.internal',
    });
    onTestFinished(() => jobs.close());
    const refusal = (person: Person, nodeGroup: string): Promise<string> => {
      const metadata = new Metadata();
      metadata.set('authorization', `Bearer ${readFileSync(join(access, person, 'token'), 'utf8').trim()}`);
      const request = { instance_id: id, node_group: nodeGroup, fencing_token: 1, sequence: 1, value: '0' };
      return new Promise((resolve) =>
        jobs.saveCheckpoint(request, metadata, (error) => resolve(fromGrpcError(error).reason)),
      );
    };
    for (const person of ['ada', 'hook', 'admin', 'outsider'] as const)
      expect([person, await refusal(person, group)]).toEqual([person, 'NOT_PERMITTED']);
    expect(await refusal('runner', group)).toBe('ATTEMPT_OVER');
    expect(await refusal('outsider', 'other')).toBe('ATTEMPT_OVER');
    expect((await ada.get({ instance_id: id })).run_state?.checkpoint).toBe('{"page":7}');
  });

  it('--wait says what the steps of a workflow wait for', async () => {
    const steps = [
      { name: 'ok', job: { wait: { approval: true } } },
      { name: 'paid', job: { wait: { signal: 'paid' } } },
    ];
    const input = JSON.stringify({ task_id: `waited-${node}`, node_group: 'shop', workflow: { steps } });
    writeFileSync(join(folder, 'job.json'), input);
    const { err } = await run(
      'admin',
      'job',
      'submit',
      '--file',
      join(folder, 'job.json'),
      '--wait',
      '--wait-timeout',
      '9s',
    );
    expect(
      err
        .split('\n')
        .filter((line) => line.includes(' waits: '))
        .toSorted(),
    ).toEqual([
      expect.stringMatching(/APPROVAL: step ok: .* lts step approve/),
      expect.stringMatching(/SLEEPS: step paid: .* lts job signal/),
    ]);
  });

  it('apply and export keep the waits of a schedule', async () => {
    const waits = [
      { approval: true, text: '发货？\nReally?', timeout: 60_000 },
      { signal: 'paid', timeout: 1_000, succeed_on_timeout: true },
      { timeout: 5_000 },
    ];
    const steps = waits.map((wait, i) => ({ name: `s${i}`, job: { wait } }));
    const job = { task_id: `yearly-${node}`, node_group: 'shop', cron_expression: '0 0 1 6 *', workflow: { steps } };
    const file = join(folder, 'definitions.yaml');
    writeFileSync(file, JSON.stringify({ jobs: [job] }));
    expect(await run('admin', 'apply', file)).toMatchObject({ code: 0 });
    const { out } = await run('admin', 'export');
    expect((parse(out) as { jobs: object[] }).jobs).toContainEqual(expect.objectContaining({ task_id: job.task_id }));
    expect((parse(out) as { jobs: object[] }).jobs.at(-1)).toMatchObject({ workflow: { steps } });
    writeFileSync(file, out);
    expect((await run('admin', 'apply', file)).out).not.toMatch(/created|updated|changed:/i);
  });
});
