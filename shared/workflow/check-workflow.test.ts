import { describe, expect, it } from 'vitest';
import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import { decodeJob, encodeJob } from '../grpc/codecs/job-codec.ts';
import { withoutSecrets } from '../job/built-in-jobs.ts';
import { withSecretsOf } from '../job/kept-values.ts';
import { checkDecodedJob, checkJob } from '../job/check-job.ts';

const work = { type: 'work' };

function check(steps: unknown, more: object = {}): Job {
  return checkJob({ task_id: 'nightly', node_group: 'etl', workflow: { steps }, ...more });
}

describe('the check of workflows', () => {
  it('takes a bare name in after, completes types, and accepts its own result as bytes', () => {
    const job = check([
      { name: 'load', job: { script: { program: 'load.sh', environment: { KEY: 'hunter2' } } } },
      { name: 'check', job: { type: 'check', node_group: 'quality', priority: 0 }, after: ['load'] },
      { name: 'undo', job: { type: 'undo' }, after: [{ step: 'check', when: 'FAILURE' }] },
    ]);
    expect(job.type).toBe('lts.workflow');
    const [load, second, undo] = job.workflow?.steps ?? [];
    expect(load?.job?.type).toBe('lts.script');
    expect(second).toMatchObject({ after: [{ step: 'load' }], job: { priority: 0, node_group: 'quality' } });
    expect(undo?.after).toEqual([{ step: 'check', when: 'EDGE_WHEN_FAILURE' }]);
    const decoded = decodeJob(encodeJob(job));
    expect(() => checkDecodedJob(decoded)).not.toThrow();
    const shown = withoutSecrets(decoded);
    expect(JSON.stringify(shown)).not.toContain('hunter2');
    expect(withSecretsOf(shown, decoded)).toEqual(decoded);
  });

  it.each([
    ['a circle', [step('a', 'c'), step('b', 'a'), step('c', 'b'), step('d')], /a → b → c → a/],
    ['a step that follows itself', [step('a', 'a')], /a → a/],
    ['an unknown step', [step('a'), step('b', 'A')], /after of step b is "A"; there is no such step; there are a, b/],
    ['two steps of one name', [step('a'), step('a')], /two steps have that name/],
    ['no steps', [], /give the steps/],
    ['a step without a job', [{ name: 'a' }], /step a does nothing; give its job/],
    ['a step that is a schedule', [{ name: 'a', job: { type: 'x', cron_expression: '@daily' } }], /whole workflow/],
    [
      'a step with a task_id',
      [{ name: 'a', job: { task_id: 'x' } }],
      /steps\[0\]\.job\.task_id.*name the step instead/,
    ],
    ['an input that does not come before', [step('a'), { ...step('b'), input: 'a' }], /one of the steps in after/],
    ['the name of another tool', [{ ...step('a'), depends_on: ['b'] }], /name the steps before it in after/],
    [
      'a condition on nothing',
      [step('a'), { ...step('b'), after: [{ step: 'a', conditions: [{ path: 'x' }] }] }],
      /give equals/,
    ],
    ['too much data', [{ name: 'a', job: { payload: 'x'.repeat(2 ** 20) } }, step('b')], /at most 1 MiB in all/],
  ])('refuses %s', (_what, steps, message) => {
    expect(() => check(steps)).toThrow(message);
  });

  it('refuses what belongs to the steps, and more than 8 workflows in each other', () => {
    expect(() => check([step('a')], { max_retry_times: 2 })).toThrow('max_retry_times is 2; give it to the steps');
    const nested = (depth: number): object =>
      depth === 0 ? work : { workflow: { steps: [{ name: 'in', job: nested(depth - 1) }] } };
    expect(() => check([{ name: 'a', job: nested(7) }])).not.toThrow();
    expect(() => check([{ name: 'a', job: nested(8) }])).toThrow('at most 8 workflows can be in each other');
  });

  it('takes numbers, true and false in equals as their text, unless digits may be lost already', () => {
    const equalsOf = (equals: unknown): unknown =>
      check([step('a'), { ...step('b'), after: [{ step: 'a', conditions: [{ equals }] }] }]).workflow?.steps?.[1]
        ?.after?.[0]?.conditions?.[0]?.equals;
    expect([true, 2.5, 20648752007292354581n].map(equalsOf)).toEqual(['true', '2.5', '20648752007292354581']);
    expect(() => equalsOf(2e19)).toThrow('as text, in quotes');
  });

  it('lets a step have shards', () => {
    const job = check([{ name: 'a', job: { type: 'work', sharding: { count: 3 } } }]);
    expect(job.workflow?.steps?.[0]?.job?.sharding?.count).toBe(3);
  });
});

function step(name: string, ...after: string[]): object {
  return { name, job: work, after };
}
