import { describe, expect, it, vi } from 'vitest';
import { changesOf, draftOf, jobOf } from './draft.ts';
import { problemsOf } from './problems.ts';
import { hasHiddenValues, withNewStep } from './step-drafts.ts';
import { listAt, type Values, withValue } from './values.ts';
import { lostConditions, withoutStep } from './step-order.ts';

vi.mock('../state/preferences.ts', () => ({ preferences: { value: { language: 'en' } } }));

const editOf = (from: Values, to: Values): ReturnType<typeof changesOf> => changesOf(jobOf(from), jobOf(to));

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
        of_a_later_release: true,
        job: {
          type: 'load',
          max_retry_times: 3,
          placement: { tags: ['ssd'] },
          sharding: { count: 4 },
          payload: '/w==',
          of_a_later_release: 1,
        },
      },
      {
        name: 'call',
        job: { type: 'lts.web-call', web_call: { url: 'http://a', headers: { key: '(hidden)' } } },
        after: [{ step: 'load' }],
        for_each: { step: 'load', max_parallel: 2 },
      },
      {
        name: 'check',
        job: { type: 'check', execution_timeout: '5000' },
        after: [{ step: 'load', when: 'EDGE_WHEN_ALWAYS', conditions: [{ path: 'rows', above: 3 }] }, { step: 'call' }],
        input: 'load',
      },
    ],
  },
} as const;

const before = draftOf(job);
const steps = listAt(before, 'workflow.steps');
const withSteps = (changed: readonly Values[]): Values => withValue(before, 'workflow.steps', changed);
const saved = (draft: Values): unknown => editOf(before, draft).job['workflow'];
const renamed = (draft: Values, name: string | undefined): Values => withValue(draft, 'workflow.steps.0.name', name);

describe('an edit of a workflow', () => {
  it('changes nothing that was not touched', () => {
    expect(editOf(before, { ...before })).toEqual({ job: {}, fields: [] });
    expect(jobOf(before)).toEqual(job);
  });

  it('renames a step for all that follow it, also if its name is that of another one for a moment', () => {
    const [load, call, check] = job.workflow.steps;
    expect(saved(renamed(renamed(before, 'call'), 'read'))).toEqual({
      ...job.workflow,
      steps: [
        { ...load, name: 'read' },
        { ...call, after: [{ step: 'read' }], for_each: { step: 'read', max_parallel: 2 } },
        { ...check, after: [{ ...check.after[0], step: 'read' }, check.after[1]], input: 'read' },
      ],
    });
  });

  it('removes a step with all that names it', () => {
    const workflow = saved(withSteps(withoutStep(steps, 'load')));
    expect(workflow).toMatchObject({ steps: [{ name: 'call' }, { name: 'check', after: [{ step: 'call' }] }] });
    expect(JSON.stringify(workflow)).not.toMatch(/load|for_each/);
  });

  const [a, b, gone] = [{ step: 'a' }, { step: 'b' }, { step: 'gone' }];
  const always = { when: 'EDGE_WHEN_ALWAYS' };
  const large = { ...a, conditions: [{ above: 1 }] };
  it.each<[removed: Values, next: Values, then: Values, warnings: number]>([
    [{ after: [large] }, { after: [gone] }, { after: [large] }, 0],
    [{ after: [a, b] }, { after: [gone], any: true }, { after: [a, b] }, 0],
    [{ after: [a, b], any: true }, { after: [gone] }, { after: [a, b], any: true }, 0],
    [{ after: [a] }, { after: [gone, { ...a, ...always }] }, { after: [a] }, 0],
    [{ after: [large] }, { after: [{ ...gone, ...always }] }, { after: [{ ...a, ...always }] }, 0],
    [{ after: [a] }, { after: [{ ...gone, when: 'EDGE_WHEN_FAILURE' }] }, { after: [a] }, 1],
    [{ after: [a] }, { after: [gone], input: 'gone' }, { after: [a] }, 1],
    [{ after: [large] }, { after: [gone, b] }, { after: [b, large] }, 1],
  ])('passes %j on to %j', (removed, next, then, warnings) => {
    const both = [{ _key: 'gone', ...removed }, next] as const;
    expect(withoutStep(both, 'gone')).toEqual([then]);
    expect(lostConditions(both, both[0])).toHaveLength(warnings);
  });

  it('adds a step after another one', () => {
    const [load, ...others] = job.workflow.steps;
    const added = { name: 'step-4', job: {}, after: [{ step: 'load' }] };
    expect(saved(withSteps(withNewStep(steps, 0)))).toEqual({ ...job.workflow, steps: [load, added, ...others] });
  });

  it('says what cannot be submitted', () => {
    const problems = (draft: Values): string[] => problemsOf(draft).map(({ path, text }) => `${path}: ${text}`);
    expect(problems(withSteps([]))).toEqual(['workflow.steps: Add the first step.']);
    expect(problems(renamed(before, undefined))).toEqual(['workflow.steps.0.name: This is required.']);
    expect(problems(renamed(before, 'call'))).toEqual(['workflow.steps.1.name: Two steps have the name call.']);
    expect(problems(withValue(renamed(before, 'read'), 'workflow.steps.0.after', [{ step: 'call' }]))).toEqual([
      'workflow.steps: These steps wait for each other: read → call → read',
    ]);
  });

  it('knows which steps have values that the cluster hides', () => {
    expect(steps.map(hasHiddenValues)).toEqual([false, true, false]);
  });
});
