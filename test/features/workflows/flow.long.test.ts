// System parts: none.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Instance } from '../../../services/job-client/index.ts';
import type { NewStep, NewWorkflow } from '../../../shared/job/new-fields.ts';
import { eventually } from '../../kit/eventually.ts';
import { storesFor } from '../../kit/sized.ts';
import { group, otherGroup, stateOf, Suite, type Work } from '../../harness/one-process/suite.ts';
import type { Visit } from '../../harness/one-process/witness.ts';

const step = (name: string, more: Partial<NewStep> = {}): NewStep => ({ name, job: { type: 'work' }, ...more });
const alarm = step('alarm', { on_any_failure: true });
const list = (text: string): NewStep => ({ name: 'list', job: { type: 'echo', payload: text } });
const each = (from: string, more: Partial<NewStep> = {}): NewStep =>
  step('each', { after: from, for_each: { step: from }, ...more });
const inPairs = { for_each: { step: 'list', max_parallel: 2 } };
const flow = (steps: NewStep[], more: Partial<NewWorkflow> = {}): Work => ({ workflow: { steps, ...more } });

describe.each(storesFor('sqlite'))('on %s,', (store) => {
  const suite = new Suite();
  const { witness } = suite;
  beforeAll(() => suite.start(store));
  afterAll(() => suite.stop());

  const failing = (task: string, ...units: string[]): void =>
    witness.on(task, (visit) => (units.includes(visit.unit) ? visit.fail() : visit.succeed()));
  const holding = (task: string): void => witness.on(task, () => undefined);
  const open = (task: string, unit: string): Promise<Visit> =>
    eventually(() => witness.visits(task, 'open').find((visit) => visit.unit === unit), { what: `${unit} has begun` });
  const explains = (id: string, text: string): Promise<unknown> =>
    eventually(async () => (await suite.lts('job', 'explain', id)).includes(text), { what: text });
  const partsOf = async (parent: string): Promise<Instance[]> => (await suite.client.list({ parent })).instances;
  const stepId = async (id: string, name: string): Promise<string> =>
    (await suite.client.workflows.steps({ instance_id: id })).find((one) => one.name === name)?.instance_id ?? '';

  describe.concurrent('a step for any failure', () => {
    it('waits for all others, gets the unhandled errors, and leaves the run FAILED, also with STOP', async () => {
      witness.on('any', (visit) =>
        visit.unit === 'slow' ? undefined : visit[visit.unit === 'alarm' ? 'succeed' : 'fail'](),
      );
      const steps = [
        alarm,
        step('a'),
        step('maybe', { optional: true }),
        step('slow'),
        step('never', { after: 'slow' }),
      ];
      const id = await suite.submit('any', flow(steps, { on_failure: 'STOP' }));
      await eventually(async () =>
        /\ba +FAILED[^]*alarm +any failure +WAITING/.test(await suite.lts('job', 'get', id)),
      );
      (await open('any', 'slow')).succeed();
      expect((await suite.ended(id)).message).toMatch(/^1 of 5 steps failed\na: Error: out of order$/);
      const { unit, inputs } = witness.visits('any').at(-1) ?? {};
      expect([unit, inputs]).toEqual(['alarm', { a: expect.stringContaining('out of order') as string }]);
      expect(witness.units('any')).toEqual(['a', 'alarm', 'maybe', 'slow']);
    });

    it('runs again for each run that fails, and not for the one that succeeds', async () => {
      failing('again', 'a');
      const first = await suite.run('again', flow([step('a'), alarm]));
      const second = await suite.retryFailed(first);
      witness.on('again');
      expect(await suite.retryFailed(second)).toMatchObject({
        state: 'INSTANCE_STATE_SUCCEEDED',
        message: 'a is done',
      });
      expect(witness.units('again')).toEqual(['a', 'a', 'a', 'alarm', 'alarm']);
    });

    it('runs before HOLD waits, and not after a cancel', async () => {
      failing('held', 'a');
      const id = await suite.submit('held', flow([step('a'), alarm], { on_failure: 'HOLD' }));
      await explains(id, 'somebody has to decide');
      expect(witness.units('held')).toEqual(['a', 'alarm']);
      witness.on('held');
      await suite.client.workflows.retryStep({ instance_id: id }, 'a', { force: true });
      expect(await suite.ended(id)).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', message: 'a@2 is done' });
      holding('cancel');
      const cancelled = await suite.submit('cancel', flow([step('a'), alarm]));
      await open('cancel', 'a');
      await suite.client.cancel({ instance_id: cancelled });
      expect([stateOf(await suite.ended(cancelled)), (await partsOf(cancelled)).length]).toEqual(['CANCELLED', 1]);
    });
  });

  describe.concurrent('a step for each item', () => {
    it('passes items and results unchanged and in order, whichever ends first', async () => {
      holding('order');
      const found = list('{"found":["a b","",2064875200729235458,{"x":[null]}]}');
      const steps = [found, each('list', { for_each: { step: 'list', path: 'found' } })];
      const id = await suite.submit('order', { ...flow(steps), payload: 'of the workflow' });
      const visits = await Promise.all(['0', '1', '2', '3'].map((unit) => open('order', unit)));
      expect(visits.map(({ payload }) => payload)).toEqual(['a b', '', '2064875200729235458', '{"x":[null]}']);
      for (const visit of visits.toReversed()) visit.succeed(visit.payload);
      expect((await suite.ended(id)).message).toBe('["a b","",2064875200729235458,{"x":[null]}]');
    });

    // Users of Argo and Airflow have reported runs that hang, fail or pass on nothing in this case.
    it('gives an empty list to the next steps, also through a second such step and in a retry', async () => {
      failing('empty', 'z');
      const more = [each('each', { name: 'more' }), step('sum', { after: 'more' }), step('z', { after: 'sum' })];
      await suite.retryFailed(await suite.run('empty', flow([list('[]'), each('list'), ...more])));
      expect(witness.units('empty')).toEqual(['sum', 'z', 'z']);
      expect(witness.visits('empty')[0]?.inputs).toEqual({ more: '[]' });
    });

    it('fails without a list, which a step for any failure learns', async () => {
      const run = await suite.run('none', flow([list('{}'), each('list'), alarm]));
      const error = 'its for_each needs a JSON list, and the result of list is none';
      expect(run.message).toBe(`1 of 3 steps failed\neach: ${error}`);
      expect(witness.visits('none').map(({ inputs }) => inputs)).toEqual([{ each: error }]);
    });

    it('runs only its failed items again, also in another group, and all of them from that step', async () => {
      failing('far', '1');
      const job = { type: 'work', node_group: otherGroup, sharding: { count: 1 } };
      const inner = { workflow: { steps: [step('inner', { job: { type: 'echo' } })] }, node_group: otherGroup };
      const steps = [list('[1,2]'), each('list', { job: inner }), each('each', { name: 'cut', job })];
      expect((await suite.run('far', flow(steps))).message).toBe(
        '["1 of 1 shards succeeded","1 of 1 shards succeeded"]',
      );
      failing('items', '1');
      const id = await suite.submit('items', flow([list('[1,2,3]'), each('list')], { on_failure: 'HOLD' }));
      await explains(id, 'somebody has to decide');
      expect(await suite.lts('job', 'get', id)).toMatch(/each +each item of list +FAILED .* 1 of 3 items failed/);
      witness.on('items');
      await suite.client.workflows.retryStep({ instance_id: id }, 'each');
      expect((await suite.ended(id)).message).toBe('["0 is done","1 is done","2 is done"]');
      expect(witness.units('items')).toEqual(['0', '1', '1', '2']);
      const { jobs } = await suite.client.retry({ instance_id: id, node_group: group, from_steps: ['each'] });
      await suite.ended(jobs[0]?.new_instance_id ?? '');
      expect(witness.units('items')).toHaveLength(7);
    });

    it('can wait for each item', async () => {
      const pause = { wait: { timeout: 1, succeed_on_timeout: true } };
      const run = await suite.run('pauses', flow([list('[1,2]'), each('list', { job: pause })]));
      expect([stateOf(run), (JSON.parse(run.message) as unknown[]).length]).toEqual(['SUCCEEDED', 2]);
    });

    it('lets a user skip an item, and begins no further one after a failure with STOP', async () => {
      holding('skip');
      const id = await suite.submit('skip', flow([list('[1,2,3]'), each('list', inPairs)]));
      const visits = [await open('skip', '0'), await open('skip', '1')];
      await explains(id, 'step each: step 2: max_parallel is 2');
      await suite.lts('step', 'skip', await stepId(id, 'each'), '2');
      await eventually(async () => !(await suite.lts('job', 'explain', id)).includes('max_parallel'));
      for (const visit of visits) visit.succeed('1');
      expect((await suite.ended(id)).message).toBe('[1,1,null]');
      failing('stop', '0', '1');
      const run = await suite.run('stop', flow([list('[1,2,3]'), each('list', inPairs)], { on_failure: 'STOP' }));
      expect([stateOf(run), witness.units('stop')]).toEqual(['FAILED', ['0', '1']]);
    });
  });

  it('max_parallel adds one as another ends, also after the worker of the run has left', async () => {
    const units = ['0', '1', '2', '3', '4'];
    const jobs = {
      steps: flow(
        units.map((name) => step(name)),
        { max_parallel: 2 },
      ),
      each: flow([list('[1,2,3,4,5]'), each('list', inPairs)]),
      shards: { type: 'work', sharding: { count: 5, max_parallel: 2 } },
    };
    const runs = await Promise.all(
      Object.entries(jobs).map(async ([task, job]) => {
        holding(task);
        const id = await suite.submit(task, job);
        await open(task, '0');
        (await open(task, '1')).succeed();
        await open(task, '2');
        await explains(id, 'max_parallel is 2');
        return { task, id, parent: task === 'each' ? await stepId(id, 'each') : id };
      }),
    );
    await suite.stopWorkers('w1', 'w2');
    await suite.startWorker('w1');
    for (const { task, id, parent } of runs) {
      await eventually(() => witness.units(task, 'stopped').length === 2);
      (await open(task, '2')).succeed();
      await open(task, '3');
      expect(await partsOf(parent)).toHaveLength(4);
      witness.on(task);
      for (const unit of ['0', '3']) (await open(task, unit)).succeed();
      expect([stateOf(await suite.ended(id)), witness.units(task, 'succeeded')]).toEqual(['SUCCEEDED', units]);
    }
  });
});
