import { describe, expect, it } from 'vitest';
import type { JobInput } from '../../../services/job-client/index.ts';
import { Outcome, type Runner } from '../../../services/task-tracker/index.ts';
import { type RunRef, type Scene, scene, step } from '../../harness/played/scene.ts';

const order = [step('charge'), step('ship', 'charge')];

/** Requires that only_failed is refused for a reason and changes nothing. Returns the effects of a forced retry. */
async function forced({ lts, effects, broken }: Scene, run: RunRef, reason: string): Promise<string[]> {
  broken.clear();
  const before = effects.length;
  const refusal = { reason: 'NOT_CHANGEABLE', message: expect.stringMatching(new RegExp(`${reason}.*--force`)) };
  await expect(lts.client.retry({ ...run, only_failed: true })).rejects.toMatchObject(refusal);
  await expect(lts.client.retry({ ...run, only_failed: true })).rejects.not.toThrow(/--from-step|run all/);
  await lts.advance('1m');
  expect(effects).toHaveLength(before);
  await lts.client.retry({ ...run, only_failed: true, force: true });
  await lts.advance('1m');
  return effects.slice(before);
}

describe('an order is not shipped after its refund', () => {
  it('by a failure handler, even one that has not started yet', async () => {
    const made = await scene();
    const handler = { node_group: 'g', type: 'lts.workflow', handler_type: 'echo', undoes: true };
    await made.lts.client.apply({ owner: 'o', revision: 1, jobs: [], failure_handlers: [handler] });
    made.broken.add('ship');
    const run = await made.submit({ workflow: { steps: order } });
    expect(await forced(made, run, '^CHANGED: .*failure handler')).toEqual(['ship']);
  });

  it('by a step for any end', async () => {
    const made = await scene();
    made.broken.add('ship');
    const run = await made.submit({
      workflow: { steps: [...order, step('settle', [{ step: 'ship', when: 'ALWAYS' }], { undoes: true })] },
    });
    expect(await forced(made, run, 'step settle')).toEqual(['ship', 'settle']);
  });

  it.each([
    { from_steps: ['check'] },
    { from_steps: ['check', 'refund'] },
    { from_steps: ['check', 'apology'] },
    { succeeded_steps: ['check'] },
    { skipped_steps: ['check'] },
  ])('by the choice %j, but only with a new charge', async (choice) => {
    const { lts, submit, broken, effects } = await scene();
    broken.add('check');
    const refund = step('refund', [{ step: 'check', when: 'FAILURE' }]);
    const run = await submit({
      workflow: {
        steps: [step('charge'), step('check', 'charge'), step('ship', 'check'), refund, step('apology', 'refund')],
      },
    });
    broken.clear();
    await expect(lts.client.retry({ ...run, ...choice })).rejects.toThrow(/^UNDECLARED: step refund/);
    await lts.client.retry({ ...run, from_steps: ['charge'] });
    await lts.advance('1m');
    expect(effects).toEqual(['charge', 'refund', 'apology', 'charge', 'check', 'ship']);
  });

  it('in a held workflow', async () => {
    const { lts, submit, broken, effects } = await scene();
    broken.add('ship');
    const steps = [...order, step('refund', [], { on_any_failure: true, undoes: true })];
    const run = await submit({ workflow: { steps, on_failure: 'HOLD' } });
    broken.clear();
    for (const change of ['retryStep', 'succeedStep', 'skipStep'] as const)
      await expect(lts.client.workflows[change](run, 'ship')).rejects.toThrow(/step refund.*--force/);
    await lts.client.workflows.retryStep(run, 'ship', { force: true });
    await lts.advance('1m');
    expect(effects).toEqual(['charge', 'refund', 'ship']);
  });
});

it('force repeats only the failed items, if one of them has a step for its failure', async () => {
  const made = await scene((effects) => ({
    pay: () => (effects.push('pay') === 2 ? Outcome.failed('the bank is down') : undefined),
  }));
  const inner = [step('pay', [], { job: { type: 'pay' } }), step('refund', [], { on_any_failure: true, undoes: true })];
  const steps = [
    step('list', [], { job: { type: 'echo', payload: '[1,2]' } }),
    step('each', 'list', { for_each: { step: 'list', max_parallel: 1 }, job: { workflow: { steps: inner } } }),
  ];
  expect(await forced(made, await made.submit({ workflow: { steps } }), 'step refund')).toEqual(['pay']);
});

it.each<[string, Partial<JobInput>]>([
  ['a run with numbered parts', { type: 'bill' }],
  ['a step with numbered parts', { workflow: { steps: [step('a', [], { job: { type: 'bill' } })] } }],
  ['a shard that has added parts', { type: 'billAndFail', sharding: { count: 1 } }],
])('%s does not lose its checkpoint unasked', async (_, job) => {
  const made = await scene((effects) => {
    const bill: Runner = async ({ checkpoint, save, addParts }) => {
      if (!checkpoint) await save(effects.push('charge'));
      await addParts([{ name: '1', payload: 'mail' }]);
    };
    return { bill, billAndFail: async (context) => (await bill(context), Outcome.failed('no stock')) };
  });
  made.broken.add('mail');
  expect(await forced(made, await made.submit(job), '^REPEATS: .*without its checkpoint')).toEqual(['charge', 'mail']);
});

it('a retried job with a trigger time keeps its place in an ordered key', async () => {
  const { lts, submit, broken, effects } = await scene();
  await lts.client.limits.setGroup({ node_group: 'g', key_in_order: true });
  const names = ['a', 'b', 'c', 'd'];
  for (const [i, name] of names.entries()) {
    broken.add(name);
    await submit({ task_id: name, payload: name, limit_key: 'k', ...(i % 2 === 1 && { delay: '1s' }) });
    await lts.advance('1m');
  }
  broken.clear();
  await lts.client.retry({ node_group: 'g', states: ['INSTANCE_STATE_FAILED'] });
  await lts.advance('1m');
  expect(effects).toEqual(names);
});

it.each(['submit', 'retry'])('a %s is no duplicate of a job that is too late to start', async (way) => {
  const { lts, submit, broken, effects, worker, startWorker } = await scene();
  broken.add('new');
  const failed = await submit({ payload: 'new' });
  broken.clear();
  await worker.drain();
  await submit({ payload: 'old', start_within: '1m' });
  await lts.advance('2m');
  await (way === 'submit' ? submit({ payload: 'new' }) : lts.client.retry(failed));
  await startWorker();
  await lts.advance('1m');
  expect(effects).toEqual(['new']);
});
