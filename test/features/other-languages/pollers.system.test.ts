// System parts: postgres.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { newId } from '../../../shared/ids.ts';
import { eventually } from '../../kit/eventually.ts';
import { Poller } from '../../harness/one-process/poller.ts';
import { stateOf, Suite } from '../../harness/one-process/suite.ts';

describe.each(['sqlite', 'postgres'] as const)('a worker that polls with JSON on %s', (store) => {
  const suite = new Suite();
  beforeAll(() => suite.start(store, { hasConsole: true }));
  afterAll(() => suite.stop());

  const poller = (group: string, nodeId = 'me'): Poller => new Poller(suite.consoleUrl, group, nodeId);
  const submit = (group: string, work: object = {}): Promise<string> =>
    suite.submit(group, { node_group: group, type: 'resize', ...work });

  it('takes, extends and ends a task, and may repeat its end', async () => {
    const me = poller('main');
    const taken = me.take({ lease: '30s' });
    const id = await submit('main', { payload: 'cat.png' });
    const task = await taken;
    expect([task.instance_id, atob(task.job.payload ?? '')]).toEqual([id, 'cat.png']);
    expect(await me.extend(task, { progress: 0.5, text: 'half', logs: [{ text: 'opened' }] })).toEqual({});
    expect(await suite.client.get({ instance_id: id })).toMatchObject({ progress: 0.5, progress_text: 'half' });
    await expect(poller('main', 'other').end(task, 'FAILED')).rejects.toThrow(
      /400 ATTEMPT_FOREIGN: .*by me, not by other/,
    );
    await expect(me.end(task, 'FAILED', { fencing_token: 1 })).rejects.toThrow(/ATTEMPT_FOREIGN: .*fencing_token 1/);
    await expect(poller('elsewhere').end(task, 'FAILED')).rejects.toThrow(/404 INSTANCE_NOT_FOUND/);
    expect(await me.end(task, 'SUCCESS', { message: 'small', logs: [{ level: 'WARN', text: 'closed' }] })).toEqual({});
    expect(await me.end(task, 'SUCCESS', { message: 'small' })).toEqual({ was_over: true });
    expect(await me.extend(task)).toEqual({ stop: 'STOP_REASON_OVER' });
    const run = await suite.client.get({ instance_id: id });
    expect([stateOf(run), run.message]).toEqual(['SUCCEEDED', 'small']);
    expect(await suite.lts('job', 'logs', id)).toMatch(/opened\n.*WARN.*closed/);
    expect(await suite.lts('job', 'show', id)).not.toMatch(/\blate\b/i);
  });

  it('declares rules and limits, and is told what is wrong with a declaration', async () => {
    const me = poller('declared');
    const rules = { type: 'resize', max_retry_times: 1, retry_policy: { delay: '1ms' }, execution_timeout: '1h' };
    const offer = { type_rules: [{ ...rules, limits: { max_running: 1 } }], max_tasks: 2 };
    const id = await submit('declared');
    await suite.submit('second', { node_group: 'declared', type: 'resize' });
    const first = await me.take(offer);
    expect(first).toMatchObject({ instance_id: id, job: { max_retry_times: 1, execution_timeout: '3600000' } });
    expect(await me.poll({ ...offer, wait: 0 })).toEqual([]);
    expect(await suite.lts('job', 'explain', '--task-id', 'second', '--group', 'declared')).toContain('as worker me');
    await me.end(first, 'EXCEPTION');
    for (let left = 2; left > 0; left--) await me.end(await me.take(offer), 'SUCCESS');
    expect(await suite.ended(id)).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', attempt: 2 });
    for (const [refusal, ...type_rules] of [
      [/type_rules.type .*one of the types that this worker runs/, { type: 'crop' }],
      [/type_rules.type .*each type once/, rules, rules],
      [/type_rules.resize.max_retry_times is -1/, { ...rules, max_retry_times: -1 }],
      [/type_rules.resize.limits.max_running is 0/, { ...rules, limits: { max_running: 0 } }],
      [/only an operator pauses a type/, { ...rules, limits: { paused: true } }],
    ] as const)
      await expect(me.poll({ type_rules, wait: 0 })).rejects.toThrow(refusal);
  });

  it('announces a cancel handler, which the command can skip', async () => {
    const me = poller('cleans');
    const offer = { types: ['resize', 'resize.cancelled'], type_rules: [{ type: 'resize', on_cancel: true }] };
    const cancelNext = async (...words: string[]): Promise<string> => {
      const id = await submit('cleans', { payload: 'cat.png' });
      const task = await me.take(offer);
      expect(task.instance_id).toBe(id);
      await suite.lts('job', 'cancel', '--group', 'cleans', ...words);
      await me.end(task, 'CANCELLED');
      return id;
    };
    await cancelNext('--task-id', 'cleans', '--skip-handlers');
    await cancelNext('--all', '--skip-handlers');
    const id = await cancelNext('--all');
    const { job } = await me.take(offer);
    expect([job.task_id, atob(job.payload ?? '')]).toEqual([`cancel:${id}`, 'cat.png']);
    const facts: unknown = JSON.parse((job.inputs as Record<string, string>)['lts.failure'] ?? '');
    expect(facts).toMatchObject({ instance_id: id, state: 'CANCELLED', steps: {} });
    const type = 'x'.repeat(125);
    const tooLong = { types: [type], type_rules: [{ type, on_cancel: true }], wait: 0 };
    await expect(me.poll(tooLong)).rejects.toThrow('the type of a cancel handler');
  });

  it('waits for the runs of several groups in one call', async () => {
    type Answers = { instances?: { instance_id: string; message: string }[]; refusals?: object[] };
    const me = poller('awaited');
    const pollRuns = (runs: object[], wait: string): Promise<Answers> =>
      me.call('AdminService/PollRuns', { runs, wait });
    const awaited = { instance_id: await submit('awaited', { payload: 'cat.png' }), node_group: 'awaited' };
    const idle = { instance_id: await submit('never-served') };
    expect(await pollRuns([awaited, idle], '0s')).toEqual({});
    const open = eventually(async () => (await pollRuns([awaited, idle], '10s')).instances);
    await me.end(await me.take(), 'SUCCESS', { message: 'small' });
    const { instance } = await me.call<{ instance: object }>('AdminService/GetInstance', {
      ...awaited,
      without_payload: true,
    });
    expect(await open).toEqual([instance]);
    const ignored = { instance_id: newId() };
    await submit('never-served', ignored);
    const wrong = [{ instance_id: newId() }, { ...idle, node_group: 'awaited' }, ignored, { instance_id: '7' }];
    const reasons = ['INSTANCE_NOT_FOUND', 'INSTANCE_NOT_FOUND', 'DUPLICATE_IGNORED', 'INVALID_ARGUMENT'];
    expect(await pollRuns([awaited, ...wrong], '0s')).toMatchObject({
      instances: [{ instance_id: awaited.instance_id, message: 'small' }],
      refusals: wrong.map(({ instance_id }, at) => ({ instance_id, reason: reasons[at] })),
    });
  });

  it('saves a checkpoint, sleeps until a signal, and learns of a cancel', async () => {
    const me = poller('naps');
    const id = await submit('naps');
    const first = await me.take();
    const save = { node_group: 'naps', instance_id: id, fencing_token: first.fencing_token, sequence: 1, value: '7' };
    await me.call('JobService/SaveCheckpoint', save);
    await me.end(first, 'SLEEPS', { delay: '1h' });
    expect(await me.poll({ wait: 0 })).toEqual([]);
    await me.call('JobService/SignalJob', { node_group: 'naps', instance_id: id, name: 'go', value: 'now' });
    const second = await me.take();
    expect(second).toMatchObject({ attempt: 2, run_state: { checkpoint: '7', signals: { go: 'now' } } });
    await me.call('JobService/CancelJob', { node_group: 'naps', instance_id: id });
    expect(await me.extend(second)).toEqual({ stop: 'STOP_REASON_CANCELLED' });
    await me.end(second, 'CANCELLED');
    expect(stateOf(await suite.ended(id))).toBe('CANCELLED');
  });

  it.each([
    ['FAILED', false],
    ['CANCELLED', true],
  ])('ends %s if it reports a success while its parts have not run', async (state, isCancelled) => {
    const [me, id] = [poller(state), await submit(state)];
    const task = await me.take();
    const parent = { instance_id: id, fencing_token: task.fencing_token };
    await me.call('JobService/SubmitJobs', { jobs: [{ task_id: 'part', node_group: state, type: 'other', parent }] });
    if (isCancelled) await me.call('JobService/CancelJob', { node_group: state, instance_id: id });
    await me.end(task, 'SUCCESS');
    expect(stateOf(await suite.ended(id))).toBe(state);
  });

  it('ends, extends and takes in one call, in which each item has its own answer', async () => {
    const [me, stranger] = [poller('swap'), poller('foreign')];
    for (const task_id of ['a', 'b', 'c']) await submit('swap', { task_id });
    const foreignId = await submit('foreign');
    const [a, b, foreign] = [me.named(await me.take()), me.named(await me.take()), await stranger.take()];
    const ends = [a, stranger.named(foreign), me.named(foreign)].map((end) => ({ ...end, outcome: 'SUCCESS' }));
    const poll = { types: ['resize'], max_tasks: 2, host: 'web-7', version: '9.8.7' };
    const refused = (reason: string): object => ({ error: { reason, message: expect.any(String) } });
    expect(await me.exchange({ poll, ends, extends: [b, { ...b, fencing_token: 1 }] })).toMatchObject({
      tasks: [{ job: { task_id: 'c' } }],
    });
    expect(await suite.lts('node', 'list')).toMatch(/web-7.*9\.8\.7|9\.8\.7.*web-7/);
    await eventually(async () => stateOf(await suite.client.get({ node_group: 'swap', task_id: 'a' })) === 'SUCCEEDED');
    expect(await me.exchange({ poll: { types: [] }, ends, extends: [b, { ...b, fencing_token: 1 }] })).toEqual({
      ends: [{ was_over: true }, refused('INVALID_ARGUMENT'), refused('INSTANCE_NOT_FOUND')],
      extends: [{}, refused('ATTEMPT_FOREIGN')],
      poll_error: { reason: 'INVALID_ARGUMENT', message: expect.stringContaining('name the job types') },
    });
    expect(stateOf(await suite.client.get({ instance_id: foreignId }))).toBe('EXECUTING');
  });

  it('gets the bounds of a period, passes them to parts, waits without a slot, and repeats only failed parts', async () => {
    const [me, node_group, tags] = [poller('bills'), 'bills', ['lts.can:period']];
    await me.call('AdminService/SetGroupLimits', { node_group, limits: { max_running: 1 } });
    const monthly = { cron_expression: '0 3 1 * *', time_zone: 'Europe/Berlin', data_period: { unit: 'MONTH' } };
    await submit('bills', monthly);
    await suite.lts(
      'schedule',
      'trigger',
      '--task-id',
      'bills',
      '--group',
      'bills',
      '--at',
      '2026-04-01T03:00:00+02:00',
    );
    const [from, until] = ['2026-03-01T00:00+01:00', '2026-04-01T00:00+02:00'].map((at) => String(Date.parse(at)));
    const data_period = { from, until, date: '2026-03-01' };
    const bill = async (outcomes: Record<string, string>): Promise<string> => {
      const run = await me.take({ tags });
      expect(run.job).toMatchObject({ data_period });
      const parent = { instance_id: run.instance_id, fencing_token: run.fencing_token };
      const jobs = ['ann', 'bob'].map((task_id) => ({ task_id, node_group, type: 'resize', parent }));
      await me.call('JobService/SubmitJobs', { jobs });
      await me.extend(run, { waiting: true });
      for (const [task_id, outcome] of Object.entries(outcomes)) {
        const part = await me.take({ tags });
        expect(part.job).toMatchObject({ task_id, data_period, root_run: { task_id: 'bills' } });
        await me.end(part, outcome);
      }
      await me.end(run, outcomes['bob'] ?? '');
      return run.instance_id;
    };
    await suite.startRetry(await suite.ended(await bill({ ann: 'SUCCESS', bob: 'FAILED' })));
    expect(stateOf(await suite.ended(await bill({ bob: 'SUCCESS' })))).toBe('SUCCEEDED');
  });

  it('gets no task in a poll that it has left', async () => {
    const slots = async (): Promise<string> => suite.lts('job', 'explain', probe);
    const probe = await submit('left', { type: 'other' });
    const leave = new AbortController();
    const left = poller('left', 'gone').poll({}, leave.signal);
    await eventually(async () => /NO_RUNNER/.test(await slots()));
    leave.abort();
    await expect(left).rejects.toThrow(/abort/);
    // These calls follow the abort through console and gateway.
    for (let round = 0; round < 3; round++) await poller('left').poll({ wait: 20, types: ['none'] });
    await submit('left', { task_id: 'next', on_worker_loss: 'FAIL' });
    expect(await poller('left').poll({})).toMatchObject([{ job: { task_id: 'next' } }]);
  });
});
