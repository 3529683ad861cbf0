import { beforeAll, describe, expect, it, vi } from 'vitest';
import { changesOf, draftOf, jobOf } from './draft.js';
import { loadTexts } from '../texts/texts.js';

vi.mock('../state/preferences.js', () => ({ preferences: { value: { language: 'en' } } }));
beforeAll(() => loadTexts('en'));

const job = {
  task_id: 'report',
  node_group: 'reports',
  type: 'sales',
  payload: 'eyJhIjoxfQ==',
  ext_params: { region: 'eu=1' },
  cron_expression: '0 3 * * *',
  max_retry_times: 3,
  retry_policy: { law: 'RETRY_LAW_EXPONENTIAL', delay: '60000', max_delay: '600000' },
  misfire_policy: { action: 'MISFIRE_ACTION_SKIP', threshold: '5000' },
} as const;

describe('an edit of a schedule', () => {
  const before = draftOf(job);

  it('changes nothing that was not touched, also what the form does not show', () => {
    expect(changesOf(before, { ...before })).toEqual({ job: {}, fields: [] });
    const { job: changed, fields } = changesOf(before, { ...before, misfire: 'FIRE_ALL', retryDelay: '2m' });
    expect(changed).toEqual({
      misfire_policy: { action: 'MISFIRE_ACTION_FIRE_ALL' },
      retry_policy: { delay: 120_000 },
    });
    expect(fields.toSorted()).toEqual(['misfire_policy.action', 'retry_policy.delay']);
  });

  it('names what is removed, so that it gets its default', () => {
    const { job: changed, fields } = changesOf(before, { ...before, when: 'every', every: '90s', type: '' });
    expect(changed).toEqual({ repeat_interval: 90_000, repeat_count: -1 });
    expect(fields).toEqual(
      expect.arrayContaining(['type', 'cron_expression', 'time_zone', 'repeat_interval', 'repeat_count']),
    );
  });

  it.each([{ calendar: { name: 'work' } }, { data_period: { unit: 'PERIOD_UNIT_DAY' } }] as const)(
    'keeps the zone of %j when an interval replaces the expression',
    (fields) => {
      const zoned = draftOf({ ...job, ...fields, time_zone: 'Asia/Shanghai' });
      expect(changesOf(zoned, { ...zoned, when: 'every' }).fields).not.toContain('time_zone');
    },
  );

  it('keeps texts as they are', () => {
    expect(jobOf(before)).toMatchObject({ payload: job.payload, ext_params: job.ext_params });
    expect(jobOf({ ...before, payload: 'né 中文 👩‍💻' }).payload).toBe(Buffer.from('né 中文 👩‍💻').toString('base64'));
  });

  it('says which field is wrong', () => {
    expect(() => jobOf({ ...before, timeout: 'soon' })).toThrow('Time limit: "soon" is not a duration');
    expect(() => jobOf({ ...before, params: 'region' })).toThrow('"region" has no name');
  });
});
