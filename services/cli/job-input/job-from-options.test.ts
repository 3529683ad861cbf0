import { describe, expect, it } from 'vitest';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { defineSettings } from '../../../shared/config/settings.ts';
import { isId } from '../../../shared/ids.ts';
import { submitOptions } from './submit-options.ts';
import { jobFromOptions } from './job-from-options.ts';
import { parsePastTime, parseTime } from '../options/parse-time.ts';

const settings = defineSettings(submitOptions);
const job = (flags: Record<string, unknown>): ReturnType<typeof jobFromOptions> =>
  jobFromOptions(loadSettings(settings, { flags: { taskId: 't', group: 'g', ...flags }, env: {} }).values, 1_000_000);

describe('jobFromOptions', () => {
  it('sets only the fields that were given, and an id so that the call can be repeated', () => {
    const { instance_id: id, ...rest } = job({});
    expect(rest).toEqual({ task_id: 't', node_group: 'g' });
    expect(isId(id ?? '')).toBe(true);
  });

  it('leaves --delay to the server, so that a repeated call has the same content', () => {
    expect(job({ delay: '1d12h' })).toEqual({ ...job({}), instance_id: expect.any(String), delay: '1d12h' });
  });

  it.each([
    [{ delay: '90' }, '--delay 90 is not a duration'],
    [{ delay: '367d' }, 'up to 366 days'],
    [{ delay: '1h', triggerTime: 'now' }, 'give only one of --delay, --trigger-time'],
  ])('refuses %j', (flags, message) => {
    expect(() => job(flags)).toThrow(message);
  });

  it('reads every option', () => {
    const made = job({
      type: 'echo',
      payload: 'hello',
      param: ['a=1', 'b=x=y,z'],
      priority: '0',
      triggerTime: '+5s',
      maxRetryTimes: '3',
      retryDelay: ['1s,2s', '1m'],
      needFeedback: true,
      submitGroup: 's',
      replace: true,
      timeoutRun: '30s',
      onWorkerLoss: 'fail',
      maxLost: '1',
      instanceId: 'the-id',
    });
    expect(made).toEqual({
      task_id: 't',
      node_group: 'g',
      type: 'echo',
      payload: Buffer.from('hello'),
      content_type: 'text/plain',
      ext_params: { a: '1', b: 'x=y,z' },
      priority: 0,
      trigger_time: 1_005_000,
      max_retry_times: 3,
      retry_policy: { law: 'RETRY_LAW_LIST', delays: [1_000, 2_000, 60_000] },
      need_feedback: true,
      submit_node_group: 's',
      replace_on_exist: true,
      execution_timeout: 30_000,
      on_worker_loss: 'ON_WORKER_LOSS_FAIL',
      max_lost: 1,
      instance_id: 'the-id',
    });
  });

  it('reads which nodes may run the job, and which comes first', () => {
    const strict = { node: ['a,b'], notNode: ['c'], tag: ['gpu', 'zone=eu'], maxPerNode: '2' };
    expect(job(strict).placement).toEqual({
      nodes: ['a', 'b'],
      only_nodes: true,
      not_nodes: ['c'],
      tags: ['gpu', 'zone=eu'],
      max_per_node: 2,
    });
    expect(job({ preferNode: ['a'], nodeOrder: 'least-used', nodeKey: 'k', waitForNode: true }).placement).toEqual({
      nodes: ['a'],
      order: 'NODE_ORDER_LEAST_USED',
      key: 'k',
      wait: true,
    });
    expect(() => job({ node: ['a'], preferNode: ['b'] })).toThrow('not both');
  });

  it('reads shards as a number, as parameters, or as both', () => {
    expect(job({ shards: ['8'] }).sharding).toEqual({ count: 8 });
    expect(job({ shards: ['0=Beijing,2=a=b'], disabledShards: ['1'] }).sharding).toEqual({
      parameters: ['Beijing', '', 'a=b'],
      disabled: [1],
    });
    expect(job({ shards: ['4', '1=x'] }).sharding).toEqual({ count: 4, parameters: ['', 'x'] });
    expect(job({ shards: ['auto'], allocation: 'odd-even' }).sharding).toEqual({
      allocation: 'SHARD_ALLOCATION_ODD_EVEN',
    });
    expect(job({ broadcast: true }).sharding).toEqual({ broadcast: true });
    expect(() => job({ broadcast: true, shards: ['2'] })).toThrow('not both');
    expect(() => job({ shards: ['many'] })).toThrow('--shards many is neither');
    expect(() => job({ disabledShards: ['1'] })).toThrow('need --shards');
  });

  it('passes a payload and params on byte for byte', () => {
    const edges = ' \t a,b\n';
    expect(job({ payload: edges, param: [`a=${edges}`, 'b=', ' c =d '] })).toMatchObject({
      payload: Buffer.from(edges),
      ext_params: { a: edges, b: '', c: 'd ' },
    });
    expect(job({ payload: '' }).payload).toEqual(Buffer.alloc(0));
    expect(job({ json: ' {"a": 1}\n' }).payload).toEqual(Buffer.from(' {"a": 1}\n'));
  });

  it('reads every option of a schedule', () => {
    const cron = job({
      cron: '0 30 2 * * ?',
      dialect: 'quartz',
      zone: 'Europe/Berlin',
      gap: 'run-before',
      overlap: 'both',
      misfire: 'fire-all',
      misfireThreshold: '5m',
      misfireNewest: '10',
      misfireWindow: '1h',
      blocking: 'serial',
      blockingLimit: '5',
      start: '+1s',
      end: '2030-01-01T00:00:00Z',
    });
    expect(cron).toMatchObject({
      cron_expression: '0 30 2 * * ?',
      cron_dialect: 'CRON_DIALECT_QUARTZ',
      time_zone: 'Europe/Berlin',
      dst_gap: 'DST_GAP_POLICY_RUN_BEFORE',
      dst_overlap: 'DST_OVERLAP_POLICY_BOTH',
      misfire_policy: { action: 'MISFIRE_ACTION_FIRE_ALL', threshold: 300_000, newest: 10, window: 3_600_000 },
      blocking_policy: { strategy: 'BLOCKING_STRATEGY_SERIAL', limit: 5 },
      start_time: 1_001_000,
      end_time: Date.UTC(2030, 0, 1),
    });
    expect(Object.keys(cron).filter((field) => field.startsWith('repeat') || field.startsWith('rely'))).toEqual([]);
    expect(job({ repeatEvery: '250ms' })).toMatchObject({ repeat_interval: 250, repeat_count: -1 });
    expect(job({ repeatEvery: '1s', repeatCount: '3', fixedDelay: true })).toMatchObject({
      repeat_count: 3,
      repeat_mode: 'REPEAT_MODE_FIXED_DELAY',
    });
    const window = job({ repeatEvery: '15m', window: '22:00-02:00', weekdays: ['mon-wed', 'SUN'] });
    expect(window).toMatchObject({
      repeat_interval: 900_000,
      daily_window: { from: '22:00', to: '02:00', weekdays: [1, 2, 3, 7] },
    });
    expect(window).not.toHaveProperty('repeat_count');
    expect(() => job({ weekdays: ['MON'] })).toThrow('--window');
    expect(() => job({ repeatEvery: '1m', window: '09:00' })).toThrow('--window 09:00 is not');
    expect(() => job({ repeatEvery: '1m', window: '09:00-10:00', weekdays: ['someday'] })).toThrow(
      '--weekdays someday',
    );
  });

  it('lets runs overlap with --rely false or --blocking concurrent', () => {
    expect(job({ cron: '@daily', blocking: 'concurrent', blockingLimit: '2' })).toMatchObject({
      rely_on_prev_cycle: false,
      blocking_policy: { strategy: 'BLOCKING_STRATEGY_CONCURRENT', limit: 2 },
    });
    expect(job({ cron: '@daily', rely: 'false' })).toMatchObject({ rely_on_prev_cycle: false });
    expect(job({ cron: '@daily', rely: 'true', blocking: 'concurrent' })).toMatchObject({ rely_on_prev_cycle: true });
  });

  it('makes each of the three retry laws', () => {
    expect(job({ retryDelay: ['5s'] }).retry_policy).toEqual({ law: 'RETRY_LAW_FIXED', delay: 5_000 });
    expect(job({ retryDelay: ['5s'], retryMaxDelay: '1m' }).retry_policy).toEqual({
      law: 'RETRY_LAW_EXPONENTIAL',
      delay: 5_000,
      max_delay: 60_000,
    });
    expect(() => job({ retryDelay: ['5s,6s'], retryMaxDelay: '1m' })).toThrow('not with a list');
  });

  it('refuses invalid JSON and more than one payload', () => {
    expect(job({ json: '{"a":1}' })).toMatchObject({
      payload: Buffer.from('{"a":1}'),
      content_type: 'application/json',
    });
    expect(() => job({ json: '{' })).toThrow('--json is not JSON');
    expect(() => job({ json: '{}', payload: 'x' })).toThrow('only one of');
    expect(() => job({ payloadFile: '/none/such' })).toThrow('cannot read /none/such');
    expect(() => job({ needFeedback: true })).toThrow('--submit-group');
  });
});

describe('parseTime', () => {
  it('reads a delay, ISO 8601 and milliseconds', () => {
    expect(parseTime('--at', '+250ms', 1_000)).toBe(1_250);
    expect(parseTime('--at', '2026-12-31T23:00:00Z', 0)).toBe(Date.UTC(2026, 11, 31, 23));
    expect(parsePastTime('--from', '-250ms', 1_000)).toBe(750);
    expect(parsePastTime('--from', '+250ms', 1_000)).toBe(1_250);
    expect(parsePastTime('--from', '1999-12-31T23:00:00Z', 1_000)).toBe(946_681_200_000);
    expect(() => parsePastTime('--from', '12h', 1_000)).toThrow(
      '--from 12h is not a time; for that long ago, write -12h',
    );
    expect(() => parseTime('--at', '-250ms', 1_000)).toThrow('--at -250ms is not a time');
    expect(parseTime('--at', '1700000000000', 0)).toBe(1_700_000_000_000);
    expect(parseTime('--at', '2026-12-31T23:00:00+01:00', 0)).toBe(Date.UTC(2026, 11, 31, 22));
    for (const vague of ['2026-12-31', '2026-12-31T23:00:00', '2026-12-31T25:00:00Z', '2026-02-30T00:00:00Z'])
      expect(() => parseTime('--at', vague, 0)).toThrow(`--at ${vague} is not an exact moment`);
    expect(() => parseTime('--at', '1700000000', 0)).toThrow(
      'is in seconds; give milliseconds since 1970, here 1700000000000',
    );
    for (const wrong of ['tomorrow', '+5', '12:00', ''])
      expect(() => parseTime('--at', wrong, 0)).toThrow('is not a time');
  });
});
