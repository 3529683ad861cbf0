import { describe, expect, it } from 'vitest';
import type { PlayedScheduler } from '../../../services/embedded/test-scheduler.ts';
import { Outcome, type Runner } from '../../../services/task-tracker/index.ts';
import { type Flow, type RunRef, type Scene, scene, step } from '../../harness/played/scene.ts';

/** Retries a run with only_failed, and settles. */
async function again({ lts }: Scene, run: RunRef, more: object = {}): Promise<RunRef> {
  const { jobs } = await lts.client.retry({ ...run, only_failed: true, ...more });
  await lts.advance('1m');
  return { ...run, instance_id: jobs[0]?.new_instance_id ?? '' };
}

/** Runs a workflow whose named steps fail, and repairs them. */
async function failed(steps: Flow['steps'], ...names: string[]): Promise<Scene & { run: RunRef }> {
  const made = await scene();
  await made.startWorker('bank');
  for (const name of names) made.broken.add(name);
  const run = await made.submit({ workflow: { steps } });
  await made.lts.advance('1m');
  made.broken.clear();
  return { ...made, run };
}

const nested = (steps: Flow['steps'], group = 'g'): Flow['steps'] => [
  step('inner', [], { job: { node_group: group, workflow: { steps } } }),
];

describe('only_failed', () => {
  const mail = step('mail', 'bill');
  const optional = [step('a', [], { optional: true }), step('bill', 'a'), mail];

  it.each([
    ['an optional step', optional],
    ['an optional step of a nested workflow', nested(optional)],
    [
      'an optional step with a branch of its own',
      [
        step('a', [], { optional: true }),
        step('b', [{ step: 'a', when: 'SUCCESS' }]),
        step('bill', [{ step: 'b', when: 'ALWAYS' }]),
        mail,
      ],
    ],
    ['a handled step', [step('a'), step('bill', [{ step: 'a', when: 'FAILURE' }]), mail]],
  ])('does not bill again after the failure of %s', async (_, steps) => {
    const made = await failed(steps, 'a', 'mail');
    made.broken.add('mail');
    const second = await again(made, made.run);
    made.broken.clear();
    expect([await made.stateOf(await again(made, second)), made.effects]).toEqual(['SUCCEEDED', ['bill', 'mail']]);
  });

  it('does not repeat a join that another branch has met', async () => {
    const made = await failed([step('a'), step('b'), step('bill', ['a', 'b'], { any: true })], 'a');
    expect([await made.stateOf(await again(made, made.run)), made.effects]).toEqual(['SUCCEEDED', ['b', 'bill', 'a']]);
  });

  it('keeps a step that succeeded when it was retried within the run', async () => {
    const ok = step('ok', [], { job: { wait: { signal: 'ok' } } });
    const made = await failed([step('bill'), mail, ok], 'bill');
    await made.lts.client.workflows.retryStep(made.run, 'bill');
    await made.lts.advance('367d');
    await again(made, made.run);
    expect(made.effects).toEqual(['bill', 'mail']);
  });

  const order = [step('charge'), step('ship', 'charge')];
  const undone = [...order, step('refund', [], { on_any_failure: true, undoes: true })];

  it.each([
    ['a step for any failure', undone, 'charge'],
    ['a handler', [...order, step('refund', [{ step: 'ship', when: 'FAILURE' }])], 'charge'],
    ['a nested workflow', nested(undone), 'inner'],
    ['a workflow in another group', nested(undone, 'bank'), 'inner'],
  ])('is refused after the compensation by %s', async (_, steps, from) => {
    const made = await failed(steps, 'ship');
    await expect(again(made, made.run)).rejects.toThrow(/may have undone|continued after its failed steps/);
    await again(made, made.run, { from_steps: [from] });
    expect(made.effects).toEqual(['charge', 'refund', 'charge', 'ship']);
  });

  it('is advised from the step before a FAILURE edge', async () => {
    const chat = { ...step('chat'), after: [{ step: 'ship', when: 'FAILURE' as const }], undoes: false };
    const made = await failed([...order, chat], 'ship');
    await expect(again(made, made.run)).rejects.toThrow(/continued after its failed steps.*--from-step ship/);
  });
});

describe('a step in another group', () => {
  const steps = [step('pay', [], { job: { node_group: 'bank' } })];

  it('is one failure, and runs again only with its workflow', async () => {
    const { lts, effects } = await failed(steps, 'pay');
    const { causes } = await (lts as PlayedScheduler).call('StatisticsService/ListFailures', {});
    for (const group of ['bank', 'g']) await lts.client.retry({ node_group: group, states: ['FAILED'] });
    await lts.advance('1m');
    expect([effects, causes.map(({ count }) => count)]).toEqual([['pay'], [1]]);
  });

  it('runs again by its id with a warning, and then not once more with its workflow', async () => {
    const made = await failed(steps, 'pay');
    const { instances } = await made.lts.client.list({ node_group: 'bank' });
    const { jobs } = await made.lts.client.retry({ node_group: 'bank', instance_id: instances[0]?.instance_id ?? '' });
    expect(jobs[0]?.message).toContain(made.run.instance_id);
    await made.lts.advance('1m');
    const last = await again(made, made.run);
    expect([await made.stateOf(last), made.effects]).toEqual(['SUCCEEDED', ['pay']]);
  });
});

it('a retry by filter keeps the order of a key over all pages', async () => {
  const { lts, effects, broken } = await scene();
  const events = Array.from({ length: 120 }, (_, at) => `event-${at}`);
  for (const event of events) broken.add(event);
  await lts.client.limits.setGroup({ node_group: 'g', key_in_order: true });
  await lts.client.submitMany(
    events.map((name) => ({ task_id: name, node_group: 'g', payload: name, limit_key: 'k' })),
  );
  await lts.settle();
  broken.clear();
  let token = '';
  do {
    const page = await lts.client.retry({ node_group: 'g', states: ['FAILED'], page_size: 70, page_token: token });
    token = page.next_page_token;
  } while (token !== '');
  await lts.settle();
  expect(effects).toEqual(events);
});

describe('the checkpoint and the signals of a failed run', () => {
  const charging = (effects: string[]): Record<string, Runner> => ({
    charge: async ({ checkpoint, save }) => {
      if (checkpoint) return effects.push('ship');
      effects.push('charge');
      await save('charged');
      return Outcome.failed('no stock');
    },
  });

  it.each([
    ['a step in another group', { workflow: { steps: [step('a', [], { job: { type: 'charge', node_group: 'b' } })] } }],
    ['a run of a schedule', { type: 'charge', repeat_interval: '1d', repeat_count: -1 }],
  ])('are kept by only_failed for %s', async (_, job) => {
    const { lts, effects, startWorker, submit } = await scene(charging);
    await startWorker('b');
    await submit(job);
    for (const onlyFailed of [false, true]) {
      await lts.advance('1m');
      await lts.client.retry({ node_group: 'g', task_id: 't', only_failed: onlyFailed });
    }
    await lts.advance('1m');
    expect(effects).toEqual(['charge', 'charge', 'ship']);
  });

  it('include an early signal, but no rejection', async () => {
    const made = await scene();
    const ok = step('ok', [], { job: { wait: { approval: true } } });
    const paid = step('paid', 'ok', { job: { wait: { signal: 'paid' } } });
    const run = await made.submit({ workflow: { steps: [ok, paid, step('ship', 'paid')] } });
    await made.lts.client.signal(run, 'paid');
    await made.lts.client.workflows.reject(run, { step: 'ok' });
    await made.lts.settle();
    const second = await again(made, run);
    await made.lts.client.workflows.approve(second, { step: 'ok' });
    expect([await made.stateOf(second), made.effects]).toEqual(['SUCCEEDED', ['ship']]);
  });

  it.each([
    ['once', 1],
    ['in each attempt', 9],
  ])('are kept by a runner that adds named parts %s', async (_, times) => {
    let adds = 0;
    const made = await scene((effects) => ({
      spread: async ({ checkpoint, save, addParts }) => {
        if (!checkpoint) effects.push('charge');
        if (adds++ < times)
          await addParts(
            ['a', 'b'].map((name) => ({ name, payload: name, priority: 0, ext_params: { z: '1', a: '' } })),
          );
        void save('added');
      },
    }));
    made.broken.add('b');
    const second = await again(made, await made.submit({ type: 'spread' }));
    expect(await made.stateOf(second)).toBe('FAILED');
    made.broken.clear();
    expect([await made.stateOf(await again(made, second)), made.effects]).toEqual(['SUCCEEDED', ['charge', 'a', 'b']]);
  });

  it('do not make a numbered part behind a named one run twice', async () => {
    const made = await scene(() => ({
      spread: async ({ save, addParts }) => {
        await save('begun');
        await addParts([
          { name: 'a', payload: 'a' },
          { name: '2', payload: 'b' },
        ]);
      },
    }));
    made.broken.add('a');
    const run = await made.submit({ type: 'spread' });
    made.broken.clear();
    expect([await made.stateOf(await again(made, run, { force: true })), made.effects]).toEqual([
      'SUCCEEDED',
      ['b', 'a'],
    ]);
  });

  it('do not bring back the parts of a payload that an edit has corrected', async () => {
    const made = await scene(() => ({
      spread: async ({ job, checkpoint, save, addParts }) => {
        if (!checkpoint) await addParts([{ name: 'pay', payload: job.text() }]);
        await save('added');
      },
    }));
    made.broken.add('wrong');
    const name = { node_group: 'g', task_id: 't' };
    const flowOf = (payload: string): Flow => ({ steps: [step('s', [], { job: { type: 'spread', payload } })] });
    await made.submit({ cron_expression: '@never', workflow: flowOf('wrong') });
    const { instance_id } = await made.lts.client.schedules.trigger(name);
    await made.lts.advance('1m');
    made.broken.clear();
    await made.lts.client.schedules.update({ ...name, workflow: flowOf('right') });
    await again(made, { instance_id, node_group: 'g' });
    expect(made.effects).toEqual(['right']);
  });

  it('include a save that the runner did not await', async () => {
    const made = await scene((effects) => ({
      charge: async ({ checkpoint, save }) => {
        if (checkpoint === 'charged') return effects.push('ship');
        effects.push('charge');
        void save('begun');
        await Promise.resolve();
        void save('charged');
        return Outcome.failed('no stock');
      },
    }));
    await again(made, await made.submit({ type: 'charge' }));
    expect(made.effects).toEqual(['charge', 'ship']);
  });

  it('do not hide a failed part from before the checkpoint', async () => {
    const made = await scene(() => ({
      spread: async ({ checkpoint, save, addParts }) => {
        if (checkpoint) return;
        await addParts(['a', 'b'].map((name) => ({ name, payload: name })));
        await save('added');
      },
    }));
    made.broken.add('b');
    const run = await made.submit({ type: 'spread' });
    made.broken.clear();
    expect([await made.stateOf(await again(made, run)), made.effects]).toEqual(['SUCCEEDED', ['a', 'b']]);
  });
});

describe('only_failed after an edit of the schedule', () => {
  const ship = step('ship', 'charge');
  const charge = (job: object): Flow['steps'][number] => step('charge', [], { job });

  async function edited(before: Flow['steps'], after: Flow['steps']): Promise<Scene & { run: RunRef }> {
    const made = await scene();
    const name = { node_group: 'g', task_id: 't' };
    await made.startWorker('bank');
    made.broken.add('ship');
    await made.submit({ cron_expression: '@never', workflow: { steps: before } });
    const { instance_id } = await made.lts.client.schedules.trigger(name);
    await made.lts.advance('1m');
    made.broken.clear();
    await made.lts.client.schedules.update({ ...name, workflow: { steps: after } });
    return { ...made, run: { instance_id, node_group: 'g' } };
  }

  it.each([
    [{ node_group: 'bank' }, { max_retry_times: 2 }],
    [{}, { ext_params: { region: 'eu' } }],
  ])('keeps a succeeded step with %j that has got %j', async (job, change) => {
    const made = await edited([charge(job), ship], [charge({ ...job, ...change }), ship]);
    await again(made, made.run);
    expect(made.effects).toEqual(['charge', 'ship']);
  });

  it('is refused if a new step would make a succeeded one run again', async () => {
    const made = await edited([step('charge'), ship], [step('check'), step('charge', 'check'), ship]);
    await expect(again(made, made.run)).rejects.toThrow('step charge has succeeded');
  });
});

it('a retry from a step keeps a signal that no wait has taken', async () => {
  const made = await scene();
  made.broken.add('a');
  const steps = [step('a'), step('paid', 'a', { job: { wait: { signal: 'paid' } } }), step('ship', 'paid')];
  const run = await made.submit({ workflow: { steps }, trigger_time: made.lts.now.getTime() + 1 });
  await made.lts.client.signal(run, 'paid');
  await made.lts.advance('1m');
  made.broken.clear();
  await again(made, run, { from_steps: ['a'] });
  expect(made.effects).toEqual(['a', 'ship']);
});

it('only_failed pays nobody twice if a new part comes first', async () => {
  const customers = ['ann', 'bob', 'eve'];
  const made = await scene(() => ({
    work: ({ addParts }) => addParts(customers.map((name) => ({ name, payload: name }))),
  }));
  made.broken.add('bob');
  const run = await made.submit({ type: 'work' });
  made.broken.clear();
  customers.unshift('new');
  const second = await again(made, run);
  expect((await made.lts.client.get(second)).state).toBe('INSTANCE_STATE_SUCCEEDED');
  expect(made.effects).toEqual(['ann', 'eve', 'new', 'bob']);
});

it('only_failed with another payload begins without the checkpoint', async () => {
  const made = await scene((effects) => ({
    work: async ({ job, checkpoint, save }) => {
      if (!checkpoint) await save(effects.push(`head of ${job.text()}`));
      return job.text() === 'b.csv' || Outcome.failed('the wrong file');
    },
  }));
  await made.submit({ cron_expression: '@never', workflow: { steps: [step('a.csv', [], { job: { type: 'work' } })] } });
  const name = { node_group: 'g', task_id: 't' };
  const { instance_id } = await made.lts.client.schedules.trigger(name);
  await made.lts.settle();
  const steps = [step('a.csv', [], { job: { type: 'work', payload: 'b.csv' } })];
  await made.lts.client.schedules.update({ ...name, workflow: { steps } });
  await again(made, { instance_id, node_group: 'g' });
  expect(made.effects).toEqual(['head of a.csv', 'head of b.csv']);
});
