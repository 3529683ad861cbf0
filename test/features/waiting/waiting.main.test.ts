// System parts: none.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Instance, NewStep } from '../../../services/job-client/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { storesFor } from '../../kit/sized.ts';
import { group, stateOf, Suite, type Work } from '../../harness/one-process/suite.ts';

const newYear = '0 0 1 1 *';
const stepsOf = (...steps: NewStep[]): Work => ({ workflow: { steps } });

describe.each(storesFor('sqlite'))('on %s,', (store) => {
  const suite = new Suite();
  const { witness } = suite;
  beforeAll(() => suite.start(store));
  afterAll(() => suite.stop());

  const named = (id: string): { instance_id: string; node_group: string } => ({ instance_id: id, node_group: group });
  const asleep = (id: string, attempt = 1): Promise<Instance> =>
    eventually(async () => {
      const run = await suite.client.get({ instance_id: id });
      return stateOf(run) === 'WAITING' && run.attempt === attempt ? run : undefined;
    });
  /** Returns the run of a step once it waits. */
  const waits = (id: string, step: string): Promise<Instance> =>
    eventually(async () => {
      const { instances } = await suite.client.list({ parent: id, states: ['WAITING'] });
      return instances.find(({ job }) => job?.task_id === step);
    });

  describe('a checkpoint', () => {
    it('is saved while its worker shuts down, and another worker goes on from it', async () => {
      await suite.startWorker('c1', { nodeGroup: 'counts' });
      witness.on('counter', (visit) => visit.unit === '1' || visit.succeed());
      const id = await suite.submit('counter', { type: 'counter', node_group: 'counts' });
      await eventually(() => witness.units('counter').includes('1'));
      await suite.stopWorkers('c1');
      expect((await suite.client.get({ instance_id: id })).run_state?.checkpoint).toBe('1');
      witness.on('counter');
      await suite.startWorker('c2', { nodeGroup: 'counts' });
      expect(await suite.ended(id)).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', run_state: null });
      expect(witness.units('counter')).toEqual(['0', '1', '1', '2']);
    });

    it.each<[string, Work, string]>([
      ['above 64 KiB', { type: 'save-payload', payload: 'x'.repeat(65_535) }, 'the checkpoint is "65537 bytes long"'],
      ['in a thread', { type: 'save-in-thread' }, 'a runner with thread: true cannot save'],
    ])('%s fails its attempt with the reason', async (name, work, reason) => {
      const run = await suite.run(name, work);
      expect([stateOf(run), run.message]).toEqual(['FAILED', expect.stringContaining(reason)]);
    });
  });

  describe('a sleep', () => {
    it('uses no retry, ends at any signal, and goes on until the right one has come', async () => {
      const id = await suite.submit('order', { type: 'await-paid' });
      await asleep(id);
      expect(await suite.lts('job', 'explain', id)).toContain('or until a signal comes');
      await suite.client.signal(named(id), 'constructor', 'other');
      await asleep(id, 2);
      await suite.client.runNow(named(id));
      await asleep(id, 3);
      await suite.client.signal({ task_id: 'order', node_group: group }, 'paid', '日本円');
      expect(await suite.ended(id)).toMatchObject({ message: '日本円', attempt: 4, retry_times: 0 });
    });

    it('of more than 366 days fails instead of ending early', async () => {
      const run = await suite.run('far', { type: 'sleep-until', payload: '2999-01-01' });
      expect([stateOf(run), run.message]).toEqual(['FAILED', expect.stringContaining('more than 366 days')]);
    });

    it('before the shards keeps them from starting', async () => {
      const run = await suite.run('framed', { type: 'sleep-before', sharding: { count: 1 } });
      expect(run).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', attempt: 2 });
    });

    it('does not give way to the next time of its schedule, outlives a suspension, and ends with a deletion', async () => {
      const name = { task_id: 'nightly', node_group: group };
      await suite.submit('nightly', { type: 'await-paid', repeat_interval: 200, repeat_count: -1 });
      const runs = async (): Promise<Instance[]> => (await suite.client.list(name)).instances;
      await eventually(async () => (await runs()).some(({ message }) => message.endsWith('still sleeps')));
      await suite.client.schedules.suspend(name);
      expect((await runs()).filter(({ attempt }) => attempt > 0).map(stateOf)).toEqual(['WAITING']);
      await suite.client.schedules.delete(name);
      expect((await runs()).filter(({ attempt }) => attempt > 0).map(stateOf)).toEqual(['CANCELLED']);
    });
  });

  describe('a step that waits', () => {
    const approval = { name: 'ok', job: { wait: { approval: true } } };

    it('keeps its deadline over a restart of all workers and a suspension of its schedule', async () => {
      const name = { task_id: 'payout', node_group: group };
      await suite.submit('payout', { ...stepsOf(approval), cron_expression: newYear });
      const { instance_id: id } = await suite.client.schedules.trigger(name);
      const step = await waits(id, 'ok');
      await suite.client.schedules.suspend(name);
      await suite.stopWorkers('w1', 'w2');
      expect(await waits(id, 'ok')).toMatchObject({ due_at: step.created_at + 366 * 86_400_000 });
      await suite.client.workflows.approve(named(id), { step: 'ok', comment: 'without a worker' });
      for (const nodeId of ['w1', 'w2']) await suite.startWorker(nodeId);
      expect(JSON.parse((await suite.ended(id)).message)).toMatchObject({ comment: 'without a worker' });
    });

    it('fails at its deadline for a handler, or succeeds there if it is told to', async () => {
      const run = await suite.run(
        'deadlines',
        stepsOf(
          { name: 'strict', job: { wait: { signal: 'paid', timeout: 1 } } },
          { name: 'remind', job: { type: 'work' }, after: [{ step: 'strict', when: 'FAILURE' }] },
          { name: 'mild', job: { wait: { approval: true, timeout: 1, succeed_on_timeout: true } } },
          { name: 'go', job: { type: 'work' }, after: 'mild' },
        ),
      );
      const inputs = Object.assign({}, ...witness.visits('deadlines').map((visit) => visit.inputs)) as object;
      expect([stateOf(run), inputs]).toEqual(['SUCCEEDED', { strict: 'no signal paid came within 1ms', mild: '' }]);
    });

    it('is not passed by run-now or a signal, and is asked anew when its rejected workflow runs again', async () => {
      const id = await suite.submit('twice', stepsOf(approval, { name: 'pay', job: { type: 'work' }, after: 'ok' }));
      const step = named((await waits(id, 'ok')).instance_id);
      await expect(suite.client.runNow(step)).rejects.toMatchObject({ reason: 'NOT_CHANGEABLE' });
      await expect(suite.client.signal(step, 'decision')).rejects.toMatchObject({ reason: 'NOT_CHANGEABLE' });
      await suite.client.workflows.reject(named(id), { step: 'ok' });
      const second = await suite.startRetry(await suite.ended(id));
      await waits(second, 'ok');
      expect(witness.units('twice')).toEqual([]);
      witness.on('twice', (visit) => visit.fail());
      await suite.client.workflows.approve(named(second), { step: 'ok' });
      const failed = await suite.ended(second);
      witness.on('twice');
      // The approval stays when only a later step runs again.
      expect([stateOf(await suite.retryFailed(failed)), witness.units('twice')]).toEqual(['SUCCEEDED', ['pay', 'pay']]);
    });

    it('ends with a cancel of its workflow', async () => {
      const id = await suite.submit('called-off', stepsOf(approval));
      const step = await waits(id, 'ok');
      await suite.client.cancel(named(id));
      expect([await suite.ended(id), await suite.ended(step.instance_id)].map(stateOf)).toEqual([
        'CANCELLED',
        'CANCELLED',
      ]);
      await expect(suite.client.workflows.approve(named(id), { step: 'ok' })).rejects.toThrow(
        'step ok has ended CANCELLED',
      );
    });

    it('as a job of its own waits again when it runs again', async () => {
      const first = await suite.submit('alone', { wait: { signal: 'go' } });
      await suite.client.cancel(named(first));
      const { jobs } = await suite.client.retry(named(first));
      const id = jobs[0]?.new_instance_id ?? '';
      await suite.client.signal(named(id), 'go', 'now');
      expect((await suite.ended(id)).message).toBe('now');
    });

    it.each<[Work, string]>([
      [{ wait: {} }, 'give timeout for a pause, or signal, or approval'],
      [{ wait: { signal: '@decision' } }, 'wait.signal is "@decision"'],
      [{ wait: { signal: 'a', approval: true } }, 'give only one'],
      [{ wait: { timeout: 1 }, cron_expression: newYear }, 'cron_expression is'],
      [stepsOf({ name: 'a', job: { wait: { timeout: 1 }, max_retry_times: 1 } }), 'max_retry_times is 1'],
      [stepsOf({ name: 'a', job: { wait: { timeout: 1 }, node_group: 'far' } }), 'waits in the group of its workflow'],
    ])('is refused as %j', async (work, reason) => {
      await expect(suite.submit('refused', work)).rejects.toThrow(reason);
    });
  });
});
