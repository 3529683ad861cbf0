import { describe, expect, it } from 'vitest';
import { type Flow, scene, step } from '../../harness/played/scene.ts';
import { submitKept } from '../../kit/submit-kept.ts';

const approval = { job: { wait: { approval: true, timeout: '2d' } } };
const awaiting = (signal: string): Flow['steps'][number] =>
  step(signal, [], { job: { wait: { signal, timeout: '1d' } } });
const cleanUp = step('clean-up', [], { on_any_failure: true });

it('nothing follows an optional workflow that ends in an approval which nobody gave', async () => {
  const { lts, effects, submit } = await scene();
  const job = { workflow: { steps: [step('ask'), step('ann', 'ask', approval)] } };
  await submit({ workflow: { steps: [step('review', [], { job, optional: true }), step('pay', 'review')] } });
  await lts.advance('3d');
  expect(effects).toEqual(['ask']);
});

it('nothing follows optional approvals that nobody gave', async () => {
  const { lts, effects, submit, stateOf } = await scene();
  const steps = [
    ...['ann', 'bob'].map((name) => step(name, [], { ...approval, optional: true })),
    step('pay', ['ann', 'bob'], { any: true }),
    step('other'),
    step('book', ['pay', 'other']),
  ];
  const run = await submit({ workflow: { steps } });
  await lts.client.workflows.reject(run, { step: 'ann' });
  await lts.advance('3d');
  expect([effects, await stateOf(run)]).toEqual([['other'], 'SUCCEEDED']);
});

it('a step that needs the result of a disabled one is refused, and fails if it is stored', async () => {
  const { lts, effects, submit, stateOf } = await scene();
  const steps = [
    step('risk', [], { disabled: true }),
    step('pay', [{ step: 'risk', conditions: [{ below: 5 }] }]),
    step('block', [{ step: 'risk', conditions: [{ above: 4 }] }]),
    step('note', 'risk', { input: 'risk' }),
  ];
  const job = { task_id: 't', node_group: 'g', payload: 'order', workflow: { steps } };
  await expect(submit(job)).rejects.toThrow('remove that condition');
  expect([await stateOf(await submitKept(lts, job)), effects]).toEqual(['FAILED', []]);
});

describe('a wait that nothing needs any more', () => {
  const race = [awaiting('x'), awaiting('y'), step('go', ['x', 'y'], { any: true }), cleanUp];

  it('is skipped when it has lost a race', async () => {
    const { lts, effects, submit, stateOf } = await scene();
    const run = await submit({ workflow: { steps: race } });
    await lts.client.signal(run, 'x');
    expect([await stateOf(run), effects]).toEqual(['SUCCEEDED', ['go']]);
    expect((await lts.client.workflows.steps(run)).find(({ name }) => name === 'y')?.state).toBe('SKIPPED');
  });

  it('fails nothing if its deadline passes while there is no worker', async () => {
    const { lts, effects, worker, startWorker, submit, stateOf } = await scene();
    const run = await submit({ workflow: { steps: race } });
    await worker.drain();
    await lts.client.signal(run, 'x');
    await lts.advance('2d');
    await startWorker();
    expect([await stateOf(run), effects]).toEqual(['SUCCEEDED', ['go']]);
  });

  it.each([
    ['STOP', ['ok']],
    ['GO_ON', ['ok', 'load']],
  ] as const)('does not hold the clean-up: %s', async (action, after) => {
    const { effects, broken, submit, stateOf } = await scene();
    broken.add('load');
    const steps = [step('ok', [], approval), step('load'), step('pay', [...after]), cleanUp];
    const run = await submit({ workflow: { steps, on_failure: action } });
    expect([await stateOf(run), effects]).toEqual(['FAILED', ['clean-up']]);
  });

  it('begins again when the retry of a step makes it needed', async () => {
    const { lts, effects, broken, submit, stateOf } = await scene();
    broken.add('load');
    const steps = [step('ok', [], approval), step('load'), step('pay', ['ok', 'load']), awaiting('end')];
    const run = await submit({ workflow: { steps } });
    broken.clear();
    await lts.client.workflows.retryStep(run, 'load');
    await lts.client.signal(run, 'end');
    expect([await stateOf(run), effects]).toEqual(['EXECUTING', ['load']]);
    await lts.client.workflows.approve(run, { step: 'ok' });
    expect([await stateOf(run), effects]).toEqual(['SUCCEEDED', ['load', 'pay']]);
  });
});

describe('the total timeout of a workflow', () => {
  it('outlasts its workers, cancels the steps and runs the clean-up', async () => {
    const { lts, effects, worker, startWorker, submit, stateOf } = await scene();
    const late = step('late', [{ step: 'ok', when: 'ALWAYS' }]);
    const steps = [
      step('charge'),
      step('ok', 'charge', { job: { wait: { approval: true } }, optional: true }),
      late,
      cleanUp,
    ];
    const run = await submit({ workflow: { steps, total_timeout: '4h' } });
    await lts.advance('3h');
    await worker.drain();
    await startWorker();
    await lts.advance('59m');
    expect(await stateOf(run)).toBe('EXECUTING');
    await lts.advance('1m');
    expect([await stateOf(run), effects]).toEqual(['FAILED', ['charge', 'clean-up']]);
    expect((await lts.client.get(run)).message).toContain('total_timeout of 4h');
  });

  it('ends a run that is held, but not its clean-up', async () => {
    const { lts, effects, submit, stateOf } = await scene();
    const pause = step('pause', [], { job: { wait: { timeout: '1h' } } });
    const slow = { ...cleanUp, job: { workflow: { steps: [pause, step('undo', 'pause')] } } };
    const steps = [pause, step('pay', 'pause'), slow];
    const run = await submit({ workflow: { steps, total_timeout: '40d', on_failure: 'HOLD' } });
    await lts.client.workflows.hold(run);
    await lts.advance('41d');
    expect([await stateOf(run), effects]).toEqual(['FAILED', ['undo']]);
  });
});

describe('items with signals of their own', () => {
  const flowOf = (ids: readonly unknown[]): Flow => ({
    steps: [
      step('find', [], { job: { type: 'echo', payload: JSON.stringify(ids.map((id) => ({ id }))) } }),
      step('each', 'find', {
        for_each: { step: 'find', signal_suffix: 'item.id' },
        job: { workflow: { steps: [awaiting('paid'), { name: 'ship', after: 'paid', job: { priority: 1 } }] } },
      }),
    ],
  });

  it('go on one by one', async () => {
    const { lts, effects, submit, stateOf } = await scene();
    const ids = Array.from({ length: 20 }, (_, id) => id);
    const run = await submit({ workflow: flowOf(ids) });
    await lts.client.signal(run, 'paid.7');
    expect([await stateOf(run), effects]).toEqual(['EXECUTING', ['{"id":7}']]);
    for (const id of ids) await lts.client.signal(run, `paid.${id}`);
    expect([await stateOf(run), effects.length]).toEqual(['SUCCEEDED', 20]);
  });

  it.each([[['a', 'a']], [['a', 'b\nc']], [['a', undefined]]])('do not begin with the ids %j', async (ids) => {
    const { submit, stateOf } = await scene();
    expect(await stateOf(await submit({ workflow: flowOf(ids) }))).toBe('FAILED');
  });
});
