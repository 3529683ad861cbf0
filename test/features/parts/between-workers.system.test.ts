import { once } from 'node:events';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { CancelledRuns } from '../../../services/job-tracker/core/complete/cancelled-runs.ts';
import { DoNotRetry, Outcome, RetryLater, type Runner } from '../../../services/task-tracker/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { type Scene, scene, step } from '../../harness/played/scene.ts';

const job = { task_id: 't', node_group: 'g', type: 'work' };

describe('a runner that has returned and waits for its parts', () => {
  async function handedOver(ending: Runner, between?: (made: Scene) => Promise<unknown>): Promise<Scene> {
    const made = await scene((effects) => ({
      work: async (context) => {
        if (context.checkpoint) return effects.push('next');
        effects.push('first');
        await context.addParts([{ name: 'p', payload: 'part', trigger_time: +context.scheduledTime + 60_000 }]);
        return ending(context);
      },
    }));
    await made.submit(job);
    await made.worker.drain();
    await between?.(made);
    await (await made.startWorker()).drain();
    await made.startWorker();
    await made.lts.advance('2m');
    return made;
  }
  const sleep: Runner = ({ save }) => save(1).then(() => Outcome.sleep('1h'));
  const name = { task_id: 't', node_group: 'g' };

  it('is not called again after a deployment', async () => {
    const { lts, effects } = await handedOver(() => 'done');
    expect([(await lts.client.get(name)).message, effects]).toEqual(['done', ['first', 'part']]);
  });

  it('keeps its sleep', async () => {
    const { lts, effects } = await handedOver(sleep);
    expect(effects).toEqual(['first', 'part']);
    await lts.advance('1h');
    expect(effects).toEqual(['first', 'part', 'next']);
  });

  it('wakes for a signal that comes between two workers', async () => {
    const { effects } = await handedOver(sleep, ({ lts }) => lts.client.signal(name, 'go'));
    expect(effects).toEqual(['first', 'part', 'next']);
  });

  it('does not go on after a failed part', async () => {
    const { lts, effects } = await handedOver(sleep, async ({ broken }) => broken.add('part'));
    expect([(await lts.client.get(name)).state, effects]).toEqual(['INSTANCE_STATE_FAILED', ['first']]);
  });
});

it('a runner that answers each error with a later try uses no retry for a deployment', async () => {
  const { lts, effects, worker, startWorker, stateOf } = await scene((done) => ({
    work: ({ signal }) => done.push('try') > 1 || once(signal, 'abort').then(() => new RetryLater('1s')),
  }));
  const { instance_id } = await lts.client.submit(job);
  await eventually(() => effects.length > 0);
  await worker.drain();
  await startWorker();
  expect(await stateOf({ instance_id, node_group: 'g' })).toBe('SUCCEEDED');
});

it.each([
  ['has completed', false, ['began', 'paid']],
  ['has stopped', true, ['began', 'began', 'paid']],
])('a part that %s after the end of its run is paid once by only_failed', async (_, stops, expected) => {
  const gate = { isOpen: false };
  const { lts, effects } = await scene((done) => ({
    pay: async (context) => {
      done.push('began');
      await eventually(() => gate.isOpen);
      if (!stops || !context.signal.aborted) done.push('paid');
    },
    work: async ({ addParts }) => {
      await addParts([{ name: '1', type: 'pay' }]);
      await eventually(() => done.length > 0);
      if (!gate.isOpen) throw new DoNotRetry('broken');
    },
  }));
  const { instance_id } = await lts.client.submit(job);
  await eventually(async () => (await lts.client.list({ parent: instance_id, states: ['CANCELLING'] })).instances[0]);
  await lts.settle({ whileRunning: true });
  gate.isOpen = true;
  await lts.settle();
  await lts.client.retry({ instance_id, node_group: 'g', only_failed: true });
  await lts.settle();
  expect(effects).toEqual(expected);
});

describe('a step in another group', () => {
  const steps = [step('pay', [], { job: { node_group: 'bank' } })];

  it.each([
    ['its workflow', steps],
    ['an outer workflow', [step('inner', [], { job: { workflow: { steps } } })]],
  ])('is cancelled with %s between two workers', async (_, all) => {
    const { lts, effects, worker, startWorker, submit } = await scene();
    const run = await submit({ workflow: { steps: all } });
    await worker.drain();
    await lts.client.cancel(run);
    await lts.settle();
    const [pay] = (await lts.client.list({ node_group: 'bank' })).instances;
    await startWorker('bank');
    expect([pay?.state, effects]).toEqual(['INSTANCE_STATE_CANCELLED', []]);
    await lts.client.retry({ instance_id: pay?.instance_id ?? '', node_group: 'bank' });
    await lts.settle();
    expect(effects).toEqual(['pay']);
  });

  it('does not start if the cancel of its workflow was lost on the way', async () => {
    const lost = vi.spyOn(CancelledRuns.prototype, 'add').mockReturnValue();
    onTestFinished(() => lost.mockRestore());
    const { lts, effects, worker, startWorker, submit } = await scene();
    const run = await submit({ workflow: { steps } });
    await worker.drain();
    await lts.client.cancel(run);
    const stateOfStep = async (): Promise<unknown> =>
      (await lts.client.list({ node_group: 'bank' })).instances[0]?.state;
    await lts.settle();
    expect(await stateOfStep()).toBe('INSTANCE_STATE_READY');
    await startWorker('bank');
    expect([await stateOfStep(), effects]).toEqual(['INSTANCE_STATE_CANCELLED', []]);
  });

  it('rests the key of its workflow', async () => {
    const { lts, effects, startWorker, submit } = await scene(() => ({ call: ({ restKey }) => restKey('1h') }));
    await startWorker('bank');
    await submit({
      limit_key: 'k',
      workflow: { steps: [step('a', [], { job: { node_group: 'bank', type: 'call' } })] },
    });
    await submit({ limit_key: 'k', task_id: 'next', payload: 'next' });
    await lts.advance('59m');
    expect(effects).toEqual([]);
    await lts.advance('2m');
    expect(effects).toEqual(['next']);
  });
});
