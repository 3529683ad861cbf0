import { describe, expect, it, vi } from 'vitest';
import { changesOf, draftOf, duplicateOf, jobOf, trialOf, withMode } from './draft.ts';
import { parseText, withLineEndsOf } from './notation.ts';
import { problemsOf } from './problems.ts';
import { type Values, withValue } from './values.ts';

vi.mock('../state/preferences.ts', () => ({ preferences: { value: { language: 'en' } } }));

const editOf = (from: Values, to: Values): ReturnType<typeof changesOf> => changesOf(jobOf(from), jobOf(to));

const job = {
  task_id: 'report',
  node_group: 'reports',
  type: 'sales',
  payload: 'eyJhIjoxfQ==',
  ext_params: { region: 'eu=1' },
  cron_expression: '0 3 * * *',
  time_zone: 'Asia/Shanghai',
  max_retry_times: 3,
  retry_policy: { law: 'RETRY_LAW_EXPONENTIAL', delay: '60000', max_delay: '600000', of_a_later_release: 1 },
  misfire_policy: { action: 'MISFIRE_ACTION_SKIP', threshold: '5000' },
  of_a_later_release: ['x'],
} as const;

const before = draftOf(job);
const edited = (changes: Values, draft = before): Values =>
  Object.entries(changes).reduce((each, [path, value]) => withValue(each, path, value), draft);

describe('an edit of a schedule', () => {
  it('changes nothing that was not touched, also what the form does not know', () => {
    expect(jobOf(before)).toEqual(job);
    expect(editOf(before, edited({ 'retry_policy.delay': 60_000 }))).toEqual({ job: {}, fields: [] });
    const after = edited({ 'misfire_policy.action': 'MISFIRE_ACTION_FIRE_ALL', 'retry_policy.delay': 120_000 });
    const { job: changed, fields } = editOf(before, after);
    expect(changed).toEqual({
      misfire_policy: { action: 'MISFIRE_ACTION_FIRE_ALL', threshold: '5000' },
      retry_policy: { ...job.retry_policy, delay: 120_000 },
    });
    expect(fields.toSorted()).toEqual(['misfire_policy.action', 'retry_policy.delay']);
  });

  it.each([
    { sharding: {} },
    { placement: {} },
    { sharding: { broadcast: true, max_parallel: 2 } },
    { rely_on_prev_cycle: true },
    { priority: 0, trigger_time: '1700000000000', data_period: { unit: 'PERIOD_UNIT_DAY', offset: 0 } },
    { max_retry_times: undefined, max_lost: 2, on_worker_loss: 'ON_WORKER_LOSS_FAIL' },
    { type: 'lts.script', script: { program: 'sh', arguments: ['', ' a\n'], environment: { A: '' } } },
  ])('keeps %j', (fields) => {
    expect(jobOf(draftOf({ ...job, ...fields }))).toEqual({ ...job, ...fields });
  });

  it('names what is removed, so that it gets its default', () => {
    const after = edited({ repeat_interval: 90_000, type: undefined }, withMode(before, '_when', 'every'));
    const { job: changed, fields } = editOf(before, after);
    expect(changed).toEqual({ repeat_interval: 90_000, repeat_count: -1 });
    expect(fields.toSorted()).toEqual(['cron_expression', 'repeat_count', 'repeat_interval', 'time_zone', 'type']);
  });

  it.each([{ calendar: { name: 'work' } }, { data_period: { unit: 'PERIOD_UNIT_DAY' } }] as const)(
    'keeps the zone of %j when an interval replaces the expression',
    (fields) => {
      const zoned = draftOf({ ...job, ...fields });
      expect(editOf(zoned, withMode(zoned, '_when', 'every')).fields).not.toContain('time_zone');
    },
  );

  it('loses nothing by a look at another kind or mode', () => {
    const away = withMode(withMode(before, '_kind', 'workflow'), '_when', 'window');
    expect(jobOf(away)).not.toHaveProperty('max_retry_times');
    expect(jobOf(withMode(withMode(away, '_kind', 'runner'), '_when', 'cron'))).toEqual(job);
  });

  it('says which fields it cannot read', () => {
    const after = edited({
      execution_timeout: parseText('duration', 'soon'),
      priority: parseText('whole', '2147483648'),
      ext_params: [['', 'eu']],
      cron_expression: undefined,
    });
    expect(problemsOf(after).map(({ path, text }) => `${path}: ${text}`)).toEqual([
      'ext_params: Each value needs a name.',
      'cron_expression: This is required.',
      expect.stringMatching(/^execution_timeout: .*such as 30s/),
      expect.stringMatching(/^priority: .*whole number/),
    ]);
  });

  it('keeps the line ends of a text', () => {
    expect(withLineEndsOf('a\r\nb', 'a\nb\nc')).toBe('a\r\nb\r\nc');
    expect(withLineEndsOf('a\nb', 'a\nb\nc')).toBe('a\nb\nc');
  });
});

it('makes a duplicate without what belongs to one run', () => {
  const run = {
    task_id: 'a',
    node_group: 'g',
    instance_id: 'x',
    parent: { step: true },
    trigger_time: '5',
    priority: 1,
  };
  expect(jobOf(duplicateOf(run, 6))).toEqual({ node_group: 'g', priority: 1 });
  expect(jobOf(duplicateOf(run, 4))).toHaveProperty('trigger_time', '5');
});

it('runs a schedule once under another name, without its times, followers and receiver', () => {
  const fields = { followers: ['bill'], need_feedback: true, submit_node_group: 'app', rely_on_prev_cycle: false };
  const { cron_expression: _, time_zone: _zone, misfire_policy: _policy, ...work } = job;
  expect(trialOf(draftOf({ ...job, ...fields, suspended: true }), '@1')).toEqual({ ...work, task_id: 'report@1' });
});
