/** A step or handler that ran after a failure blocks the repair unless it undoes no work. */
import { describe, expect, it } from 'vitest';
import type { PlayedScheduler } from '../../../services/embedded/test-scheduler.ts';
import { type Flow, type RunRef, type Scene, scene, step } from '../../harness/played/scene.ts';

type Steps = Flow['steps'];

const order = [step('bill'), step('send', 'bill')];
const forAny = (more: Partial<Steps[number]> = {}): Steps => [
  ...order,
  step('tell', [], { on_any_failure: true, ...more }),
];
const nested = (steps: Steps, group = 'g'): Steps => [
  step('inner', [], { job: { node_group: group, workflow: { steps } } }),
];
const perItem = (steps: Steps): Steps => [
  step('list', [], { job: { type: 'echo', payload: '[1]' } }),
  step('each', 'list', { for_each: { step: 'list' }, job: { workflow: { steps } } }),
];
const places: [string, (steps: Steps) => Steps][] = [
  ['the workflow', (steps) => steps],
  ['a nested workflow', nested],
  ['another group', (steps) => nested(steps, 'bank')],
  ['an item', perItem],
];
const schedule = { node_group: 'g', task_id: 't' };

/** Runs a schedule once while the step `send` is broken. */
async function failed(workflow: Flow, given?: Scene): Promise<Scene & { run: RunRef }> {
  const made = given ?? (await scene());
  await made.startWorker('bank');
  made.broken.add('send');
  await made.submit({ cron_expression: '@never', workflow });
  const { instance_id } = await made.lts.client.schedules.trigger(schedule);
  await made.lts.advance('1m');
  made.broken.clear();
  return { ...made, run: { instance_id, node_group: 'g' } };
}

/** Retries the failed work, and returns the warning. */
async function retry({ lts }: Scene, request: object): Promise<string | undefined> {
  const { jobs } = await lts.client.retry({ node_group: 'g', only_failed: true, ...request });
  await lts.advance('1m');
  return jobs[0]?.message;
}

describe.each(places)('a step for any failure in %s', (_, place) => {
  it('that states nothing needs the answer that nothing was undone', async () => {
    const made = await failed({ steps: place(forAny()) });
    await expect(retry(made, made.run)).rejects.toThrow(/^UNDECLARED: .*step tell .* has run/);
    await retry(made, { ...made.run, nothing_undone: true });
    expect(made.effects).toEqual(['bill', 'tell', 'send']);
  });

  it.each([
    [{}, { undoes: true }],
    [{ undoes: true }, { undoes: false }],
  ])('that ran with %j and now has %j needs force, and counts as no edit', async (before, after) => {
    const made = await failed({ steps: place(forAny(before)) });
    await made.lts.client.schedules.update({ ...schedule, workflow: { steps: place(forAny(after)) } });
    await expect(retry(made, made.run)).rejects.toThrow(/step tell .* may have undone/);
    expect(await retry(made, { ...made.run, force: true })).toMatch(/^forced in spite of: step [^;]+ earlier work$/);
    expect(made.effects).toEqual(['bill', 'tell', 'send']);
  });
});

it.each([
  [{}, ['send', 'clean']],
  [{ from_steps: ['send'] }, ['send', 'clean']],
  [{ succeeded_steps: ['send'] }, ['clean']],
  [{ skipped_steps: ['send'] }, ['clean']],
])('a step for any end blocks the retry %j only until nothing is said to be undone', async (choice, effects) => {
  const made = await failed({ steps: [...order, step('clean', [{ step: 'send', when: 'ALWAYS' }])] });
  await expect(retry(made, { ...made.run, ...choice })).rejects.toThrow(/^UNDECLARED: step clean/);
  await retry(made, { ...made.run, ...choice, nothing_undone: true });
  expect(made.effects).toEqual(['bill', 'clean', ...effects]);
});

it.each([
  ['RUN_STEP', ['send']],
  ['STEP_SUCCEEDED', []],
  ['SKIP_STEP', []],
] as const)(
  'a notice blocks %s in a held workflow only until nothing is said to be undone',
  async (change, effects) => {
    const made = await failed({ steps: forAny(), on_failure: 'HOLD' });
    const request = { ...made.run, step: 'send', change: `WORKFLOW_CHANGE_${change}` } as const;
    const lts = made.lts as PlayedScheduler;
    await expect(lts.call('JobService/ChangeWorkflow', request)).rejects.toThrow(/^UNDECLARED: step tell/);
    await lts.call('JobService/ChangeWorkflow', { ...request, nothing_undone: true });
    await made.lts.advance('1m');
    expect([await made.stateOf(made.run), made.effects]).toEqual(['SUCCEEDED', ['bill', 'tell', ...effects]]);
  },
);

const onFailure = (more: object): Steps => [...order, step('tell', [{ step: 'send', when: 'FAILURE' }], more)];

it('a step on a FAILURE edge blocks until it gets undoes: false', async () => {
  const made = await failed({ steps: onFailure({}) });
  const request = { ...made.run, from_steps: ['send'] };
  await expect(retry(made, request)).rejects.toThrow('does not state in undoes');
  await made.lts.client.schedules.update({ ...schedule, workflow: { steps: onFailure({ undoes: false }) } });
  await retry(made, request);
  expect(made.effects).toEqual(['bill', 'tell', 'send']);
});

it.each([
  ['after a notice', [...onFailure({ undoes: false }), step('refund', 'tell', { undoes: true })]],
  ['inside a step for any failure', forAny({ job: { workflow: { steps: [step('refund', [], { undoes: true })] } } })],
])('a declared refund %s blocks', async (_, steps) => {
  const made = await failed({ steps });
  await expect(retry(made, { ...made.run, from_steps: ['send'] })).rejects.toThrow('may have undone');
});

it.each([
  [false, false, /^$/, ['bill', 'send']],
  [false, true, /may have undone/, ['bill']],
  [true, false, /may have undone/, ['bill']],
])('a failure handler that ran with undoes %s and now has %s %s', async (before, after, text, effects) => {
  const made = await scene();
  const declare = (revision: number, undoes: boolean): Promise<unknown> =>
    made.lts.client.apply({
      owner: 'o',
      revision,
      jobs: [],
      failure_handlers: [{ node_group: 'g', type: 'lts.workflow', handler_type: 'echo', undoes }],
    });
  await declare(1, before);
  await failed({ steps: order }, made);
  await declare(2, after);
  expect(await retry(made, { states: ['FAILED'] })).toMatch(text);
  expect(made.effects).toEqual(effects);
});

describe('an optional step of a run that has succeeded', () => {
  const steps = [
    step('load'),
    step('enrich', 'load', { optional: true, job: { workflow: { steps: order } } }),
    step('publish', 'enrich'),
  ];

  it('goes on with its saved work, and repeats its successors, only if the run is named', async () => {
    const made = await failed({ steps });
    await retry(made, { states: ['SUCCEEDED'] });
    expect(made.effects.splice(0)).toEqual(['load', 'bill', 'publish']);
    expect(await retry(made, made.run)).toMatch(/run again \(enrich\).*repeat their work: publish/);
    expect(made.effects).toEqual(['send', 'publish']);
  });

  it('goes on after a retry that has kept its failure', async () => {
    const first = await scene();
    first.broken.add('publish');
    const made = await failed({ steps }, first);
    await retry(made, made.run);
    const [newest] = (await made.lts.client.list(schedule)).instances;
    await retry(made, { instance_id: newest?.instance_id });
    expect(made.effects).toEqual(['load', 'bill', 'publish', 'send', 'publish']);
  });
});

describe('a step that names the steps that it undoes', () => {
  const shop = (more: Partial<Steps[number]>): Steps => [
    step('reserve'),
    step('charge', 'reserve'),
    step('pack', 'charge'),
    step('send', 'pack'),
    step('refund', [], { on_any_failure: true, ...more }),
  ];
  const firstRun = ['reserve', 'charge', 'pack', 'refund'];

  it('refuses a retry that keeps one of them, and passes one that runs all again', async () => {
    const made = await failed({ steps: shop({ undoes: ['reserve', 'charge'] }) });
    const from = (name: string): Promise<unknown> => retry(made, { ...made.run, from_steps: [name] });
    await expect(from('pack')).rejects.toThrow('undoes reserve, charge, which would not run again');
    await expect(from('charge')).rejects.toThrow(
      'undoes reserve, which would not run again; retry with --from-step reserve',
    );
    expect(made.effects).toEqual(firstRun);
    await from('reserve');
    expect(made.effects).toEqual([...firstRun, 'reserve', 'charge', 'pack', 'send']);
  });

  it('keeps the steps that it does not name, and counts when the names come after the failure', async () => {
    const made = await failed({ steps: shop({ undoes: true }) });
    await made.lts.client.schedules.update({ ...schedule, workflow: { steps: shop({ undoes: ['charge'] }) } });
    await expect(retry(made, { ...made.run, from_steps: ['pack'] })).rejects.toThrow('undoes charge');
    await retry(made, { ...made.run, from_steps: ['charge'] });
    expect(made.effects).toEqual([...firstRun, 'charge', 'pack', 'send']);
  });

  it.each([
    [{ undoes: true }, {}],
    [{ undoes: ['charge'] }, { force: true }],
  ])('with %j lets a retry with %j keep the charge', async (more, request) => {
    const made = await failed({ steps: shop(more) });
    await retry(made, { ...made.run, from_steps: ['pack'], ...request });
    expect(made.effects).toEqual([...firstRun, 'pack', 'send']);
  });

  it.each(places.slice(1))('needs force in %s', async (_, place) => {
    const made = await failed({ steps: place(shop({ undoes: ['charge'] })) });
    await expect(retry(made, made.run)).rejects.toThrow(/step refund .* undoes charge/);
  });

  it.each([
    [{ undoes: ['chrage'] }, 'there is no such step'],
    [{ undoes: ['refund'] }, 'not itself'],
    [{ undoes: [] }, 'give true, false, or the names of steps'],
    [{ undoes: false, undone_steps: ['charge'] }, 'give only one of them'],
  ])('is refused with %j', async (more, text) => {
    await expect((await scene()).submit({ workflow: { steps: shop(more) } })).rejects.toThrow(text);
  });
});

describe('a step that is retried alone after an undo', () => {
  const shop = (undoes: true | string[] = ['charge']): Steps => [
    step('charge'),
    step('pack', 'charge'),
    step('send', 'pack'),
    step('survey'),
    step('tell', [{ step: 'send', when: 'FAILURE' }], { undoes: false }),
    step('refund', [{ step: 'send', when: 'FAILURE' }], { undoes }),
  ];

  /** Retries the newest run of a step by its own id. */
  async function retryAlone(made: Scene & { run: RunRef }, name: string, more = {}): Promise<string | undefined> {
    const find = async (parent: string): Promise<RunRef | undefined> => {
      for (const { instance_id, job } of (await made.lts.client.list({ parent })).instances) {
        const found = job?.task_id === name ? { instance_id, node_group: job.node_group } : await find(instance_id);
        if (found) return found;
      }
      return undefined;
    };
    return retry(made, { ...(await find(made.run.instance_id)), only_failed: false, ...more });
  }

  it.each([
    ['the workflow', shop()],
    ['a nested workflow', nested(shop())],
    ['an item', perItem(shop())],
    [
      'a step of the workflow',
      [
        step('charge'),
        step('ship', 'charge', { job: { workflow: { steps: [step('send')] } } }),
        step('refund', [], { on_any_failure: true, undoes: ['charge'] }),
      ],
    ],
  ])('needs force in %s if it builds on an undone step', async (_, steps) => {
    const made = await failed({ steps });
    made.effects.length = 0;
    await expect(retryAlone(made, 'send')).rejects.toThrow(
      /^CHANGED: step refund .* undoes charge.*--from-step charge/,
    );
    expect(made.effects).toEqual([]);
    await retryAlone(made, 'send', { force: true });
    expect(made.effects).toEqual(['send']);
  });

  it('needs force again after a forced retry has failed', async () => {
    const made = await failed({ steps: shop() });
    made.broken.add('send');
    await retryAlone(made, 'send', { force: true });
    const [alone] = (await made.lts.client.list({ node_group: 'g', task_id: `${made.run.instance_id}/send` }))
      .instances;
    await expect(retry(made, { instance_id: alone?.instance_id })).rejects.toThrow('undoes charge');
  });

  it.each(['refund', 'survey', 'tell'])('passes for %s', async (name) => {
    const given = await scene();
    given.broken.add(name);
    const made = await failed({ steps: shop() }, given);
    made.effects.length = 0;
    await retryAlone(made, name);
    expect(made.effects).toEqual([name]);
  });

  it('passes after the undone step has run again', async () => {
    const made = await failed({ steps: shop() });
    made.effects.length = 0;
    await retryAlone(made, 'charge');
    await retryAlone(made, 'send');
    expect(made.effects).toEqual(['charge', 'send']);
  });

  it('needs force if the undo names no steps', async () => {
    const made = await failed({ steps: shop(true) });
    await expect(retryAlone(made, 'send')).rejects.toThrow(/step refund .* may have undone .* --from-start/);
    expect(made.effects).not.toContain('send');
  });
});
