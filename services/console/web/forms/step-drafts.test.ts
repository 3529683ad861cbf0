import { beforeAll, describe, expect, it, vi } from 'vitest';
import { changesOf, type Draft, draftOf, jobOf } from './draft.js';
import { loadTexts } from '../texts/texts.js';
import { hasHiddenValues, withJob, withNewStep, withoutStep, withWhen } from './step-drafts.js';

vi.mock('../state/preferences.js', () => ({ preferences: { value: { language: 'en' } } }));
beforeAll(() => loadTexts('en'));

/** As the console gets it, with much that its form does not show. */
const job = {
  task_id: 'nightly',
  node_group: 'etl',
  type: 'lts.workflow',
  cron_expression: '0 3 * * *',
  workflow: {
    on_failure: 'FAILURE_ACTION_STOP',
    steps: [
      {
        name: 'load',
        job: {
          type: 'load',
          max_retry_times: 3,
          placement: { tags: ['ssd'] },
          sharding: { count: 4 },
          payload: '/w==',
        },
      },
      { name: 'call', job: { type: 'lts.web-call', web_call: { url: 'http://a', headers: { key: '(hidden)' } } } },
      {
        name: 'check',
        job: { type: 'check', execution_timeout: '5000' },
        after: [{ step: 'load', when: 'EDGE_WHEN_ALWAYS', conditions: [{ path: 'rows', above: 3 }] }, { step: 'call' }],
        input: 'load',
      },
    ],
  },
} as const;

const before = draftOf(job as never);
const edited = (steps: Draft['steps']): unknown => changesOf(before, { ...before, steps }).job.workflow;

describe('an edit of a workflow', () => {
  it('keeps for_each with the step that it names', () => {
    const each = { name: 'each', after: [{ step: 'list' }], for_each: { step: 'list', max_parallel: 2 } };
    const steps = [
      { name: 'find', step: { name: 'list' } },
      { name: 'each', step: each },
    ];
    expect(edited(steps)).toMatchObject({ steps: [{}, { for_each: { step: 'find', max_parallel: 2 } }] });
    expect(withoutStep(steps, 'list')).toEqual([{ name: 'each', step: { name: 'each', after: [] } }]);
  });

  it('changes nothing that was not touched', () => {
    expect(changesOf(before, { ...before })).toEqual({ job: {}, fields: [] });
    expect(jobOf(before).workflow).toEqual(job.workflow);
  });

  it('renames a step for all that follow it, also if its name is that of another one for a moment', () => {
    const rename = (steps: Draft['steps'], name: string): Draft['steps'] =>
      steps.map((each) => (each.step.name === 'load' ? { ...each, name } : each));
    const { workflow } = job;
    const [load, call, check] = workflow.steps;
    expect(edited(rename(rename(before.steps, 'call'), 'read'))).toEqual({
      ...workflow,
      steps: [
        { ...load, name: 'read' },
        call,
        { ...check, after: [{ ...check.after[0], step: 'read' }, check.after[1]], input: 'read' },
      ],
    });
  });

  it('removes a step with all that names it', () => {
    expect(edited(withoutStep(before.steps, 'load'))).toMatchObject({
      steps: [{ name: 'call' }, { name: 'check', after: [{ step: 'call' }] }],
    });
    expect(JSON.stringify(edited(withoutStep(before.steps, 'load')))).not.toContain('load');
  });

  it('adds a step after another one, and changes only the fields that are named', () => {
    const { steps, added } = withNewStep(before.steps, 'load');
    const typed = steps.map((each) =>
      each.step.name === added ? { name: 'count', step: withJob(each.step, { type: 'count', node_group: '' }) } : each,
    );
    expect(edited(typed)).toMatchObject({
      steps: [{ name: 'load' }, { name: 'count', job: { type: 'count' }, after: [{ step: 'load' }] }, {}, {}],
    });
    const [load, , check] = before.steps;
    expect(withJob(load?.step ?? {}, { type: '' }).job).toEqual({ ...job.workflow.steps[0].job, type: undefined });
    expect(withWhen(check?.step ?? {}, 'load', '').after).toEqual([
      { step: 'load', conditions: [{ path: 'rows', above: 3 }] },
      { step: 'call' },
    ]);
  });

  it('says what cannot be submitted', () => {
    const submit = (steps: Draft['steps']) => () => jobOf({ ...before, steps });
    const [load, call, check] = before.steps as [Draft['steps'][0], Draft['steps'][0], Draft['steps'][0]];
    expect(submit([])).toThrow('Add the first step.');
    expect(submit([{ ...load, name: ' ' }, call, check])).toThrow('needs a name');
    expect(submit([{ ...load, name: 'call' }, call, check])).toThrow('Two steps have the name call.');
    const circle = { name: 'read', step: { ...load.step, after: [{ step: 'check' }] } };
    expect(submit([circle, call, check])).toThrow('wait for each other: read → check → read');
  });

  it('knows which steps have values that the cluster hides', () => {
    expect(before.steps.map(({ step }) => hasHiddenValues(step))).toEqual([false, true, false]);
  });
});
