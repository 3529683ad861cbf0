// System parts: none.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { NewStep } from '../../../shared/job/new-fields.ts';
import { eventually } from '../../kit/eventually.ts';
import { storesFor } from '../../kit/sized.ts';
import { workflowRules } from '../../kit/workflow-rules.ts';
import { group, otherGroup, stateOf, Suite } from '../../harness/one-process/suite.ts';

const step = (name: string, more: Partial<NewStep> = {}): NewStep => ({ name, job: { type: 'work' }, ...more });
const far = { type: 'single', node_group: otherGroup };

describe.each(storesFor('sqlite'))('a workflow on %s', (store) => {
  const suite = new Suite();
  const { witness } = suite;
  beforeAll(() => suite.start(store));
  afterAll(() => suite.stop());

  const failing = (task: string, ...units: string[]): void =>
    witness.on(task, (visit) => (units.includes(visit.unit) ? visit.fail() : visit.succeed()));
  const explains = (id: string, text: string): Promise<unknown> =>
    eventually(async () => (await suite.lts('job', 'explain', id)).includes(text), { what: text });

  it('follows the rules in its documentation', async () => {
    const rules = workflowRules();
    const seen = rules.map(async ({ rule, steps, failing: units }, at) => {
      const task = `rule-${at}`;
      failing(task, ...units);
      const run = await suite.run(task, { workflow: { steps: steps.map((each) => step('', each as NewStep)) } });
      return [rule, witness.units(task), stateOf(run)];
    });
    expect(await Promise.all(seen)).toEqual(rules.map(({ rule, running, state }) => [rule, running, state]));
  });

  it('runs a join only after the failed step before it has run again', async () => {
    failing('join', 'a');
    const steps = [step('a'), step('a2', { after: 'a' }), step('b'), step('publish', { after: ['a2', 'b'] })];
    const id = await suite.submit('join', { workflow: { steps, on_failure: 'HOLD' } });
    await explains(id, 'somebody has to decide');
    witness.on('join');
    await suite.lts('step', 'retry', id, 'a');
    expect(stateOf(await suite.ended(id))).toBe('SUCCEEDED');
    expect(
      witness
        .visits('join')
        .map(({ unit }) => unit)
        .slice(2),
    ).toEqual(['a@2', 'a2', 'publish']);
  });

  it.each([
    [
      ['skip', 'succeed'],
      ['a', 'b'],
    ],
    [['succeed', 'skip'], ['a']],
    [
      ['skip', 'succeed', 'skip', 'retry'],
      ['a', 'a@2', 'b'],
    ],
  ])('takes the last decision about a step: %j', async (decisions, units) => {
    const task = decisions.join('-');
    failing(task, 'a');
    const id = await suite.submit(task, {
      workflow: { steps: [step('a'), step('b', { after: 'a' }), step('open', { job: { type: 'lacking' } })] },
    });
    await eventually(async () => /\ba +FAILED/.test(await suite.lts('job', 'get', id)));
    witness.on(task);
    await suite.lts('workflow', 'hold', id);
    for (const decision of decisions) expect(await suite.lts('step', decision, id, 'a')).toMatch(/STEP/);
    await suite.lts('workflow', 'release', id);
    // A step that waits for a worker has kept the workflow open. Its cancel ends it.
    const { instances } = await suite.client.list({ parent: id });
    const open = instances.find(({ job }) => job?.task_id === 'open');
    await suite.client.cancel({ instance_id: open?.instance_id ?? '', node_group: group });
    expect((await suite.ended(id)).message).toMatch(/^1 of 3 steps failed\nopen/);
    expect(witness.units(task)).toEqual(units);
  });

  it('is changed by the library as by the command, and both list the same steps', async () => {
    failing('library', 'a', 'b', 'c');
    const steps = [step('a'), step('b'), step('c'), step('d', { after: ['a', 'b'] }), step('e', { after: 'c' })];
    const id = await suite.submit('library', { workflow: { steps, on_failure: 'HOLD' } });
    const { workflows } = suite.client;
    const run = { instance_id: id };
    const states = async (): Promise<string> => (await workflows.steps(run)).map(({ state }) => state).join();
    await explains(id, 'somebody has to decide');
    witness.on('library');
    await workflows.hold({ task_id: 'library', node_group: group }, { until: new Date(Date.now() + 3_600_000) });
    await workflows.retryStep(run, 'a');
    await workflows.succeedStep(run, 'b');
    await workflows.skipStep(run, 'c');
    await eventually(async () => (await states()) === 'SUCCEEDED,MARKED SUCCEEDED,SKIPPED,READY,SKIPPED');
    await expect(workflows.skipStep(run, 'z')).rejects.toThrow('the workflow has no such step');
    await expect(workflows.hold(run, { until: 1_800_000_000 })).rejects.toThrow('seconds');
    await workflows.release(run);
    expect(stateOf(await suite.ended(id))).toBe('SUCCEEDED');
    const printed = JSON.parse(await suite.lts('job', 'get', id, '--output', 'json')) as { steps: object[] };
    expect(await workflows.steps(run)).toMatchObject(printed.steps);
    await expect(workflows.retryStep(run, 'c')).rejects.toMatchObject({ reason: 'NOT_CHANGEABLE' });
  });

  it('cannot be changed before its time, and says so', async () => {
    const id = await suite.submit('later', { workflow: { steps: [step('a')] }, trigger_time: Date.now() + 3_600_000 });
    expect(await suite.lts('step', 'skip', id, 'a')).toContain(
      'has not begun; only a workflow that runs can be changed',
    );
  });

  it('treats its only step as any other if that is in another group', async () => {
    const only = async (task: string, more: Partial<NewStep>): Promise<unknown[]> => {
      failing(task, 'a');
      const run = await suite.run(task, { workflow: { steps: [step('far', { job: far, ...more })] } });
      return [stateOf(run), witness.units(task)];
    };
    expect(await only('disabled', { disabled: true })).toEqual(['SUCCEEDED', []]);
    expect(await only('optional', { optional: true })).toEqual(['SUCCEEDED', ['a']]);
    expect(await only('plain', {})).toEqual(['FAILED', ['a']]);
    failing('held', 'a');
    const id = await suite.submit('held', { workflow: { steps: [step('far', { job: far })], on_failure: 'HOLD' } });
    await explains(id, 'somebody has to decide');
    witness.on('held');
    await suite.lts('step', 'retry', id, 'far');
    expect(await suite.ended(id)).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', message: 'a is done' });
  });

  it('gives the first steps of an inner workflow its inputs, and compares with true', async () => {
    witness.on('inner', (visit) => visit.succeed('{"ok":true}'));
    const after = [{ step: 'a', conditions: [{ path: 'ok', equals: true }] }];
    const inner = { workflow: { steps: [step('first'), step('second', { after: 'first' })] } };
    await suite.run('inner', { workflow: { steps: [step('a'), step('inner', { job: inner, after })] } });
    expect(witness.visits('inner').map(({ inputs = {} }) => Object.keys(inputs))).toEqual([[], ['a'], ['first']]);
  });

  it('runs a step whose inputs are too large together, with the largest one shortened', async () => {
    const names = Array.from({ length: 18 }, (_, i) => `s${i}`);
    witness.on('large', (visit) => visit.succeed('x'.repeat(visit.unit === 's0' ? 70_000 : 60_000)));
    const steps = [...names.map((name) => step(name)), step('sum', { after: names }), step('other', { after: 's0' })];
    const run = await suite.run('large', { workflow: { steps } });
    expect(run.state).toBe('INSTANCE_STATE_SUCCEEDED');
    const { instances } = await suite.client.list({ parent: run.instance_id });
    const sizesOf = async (name: string): Promise<number[]> => {
      const { instance_id = '' } = instances.find(({ job }) => job?.task_id === name) ?? {};
      const { inputs = {} } = (await suite.client.get({ instance_id })).job ?? {};
      return ['s0', 's1'].map((each) => Buffer.byteLength(inputs[each] ?? ''));
    };
    expect([await sizesOf('sum'), await sizesOf('other')]).toEqual([
      [1_024, 60_000],
      [70_000, 0],
    ]);
  });

  it('keeps over several runs what has succeeded, but not what a person wants to run again', async () => {
    failing('chain', 'z');
    const steps = [step('a'), step('bill', { after: 'a' }), step('z', { after: 'bill' })];
    const first = await suite.run('chain', { workflow: { steps } });
    failing('chain', 'a');
    const { jobs } = await suite.client.retry({ instance_id: first.instance_id, node_group: group, from_steps: ['a'] });
    const second = await suite.ended(jobs[0]?.new_instance_id ?? '');
    failing('chain', 'z');
    const third = await suite.retryFailed(second);
    await suite.retryFailed(third);
    expect(
      witness
        .visits('chain')
        .map(({ unit }) => unit)
        .join(' '),
    ).toBe('a bill z a a bill z z');
  });

  it('runs all shards of a step again if a step before it runs again', async () => {
    failing('stale', 'a', '1');
    const cut = { type: 'work', sharding: { count: 2 } };
    const steps = [step('a'), step('cut', { job: cut, after: [{ step: 'a', when: 'ALWAYS' }] })];
    await suite.forceRetry(await suite.run('stale', { workflow: { steps } }));
    expect(witness.units('stale')).toEqual(['0', '0', '1', '1', 'a', 'a']);
  });
});
