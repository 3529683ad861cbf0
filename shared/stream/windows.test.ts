import { describe, expect, it } from 'vitest';
import { readWindows, type StreamWindow } from './windows.ts';

/** Milliseconds until the windows are open. */
function opensIn(windows: StreamWindow[] | undefined, zone: string, at: string): number {
  const problems: string[] = [];
  const found = readWindows(windows, zone, problems)(Date.parse(at));
  expect(problems).toEqual([]);
  return found;
}

const minute = 60_000;
const hour = 60 * minute;

describe('the windows of a stream', () => {
  const night: StreamWindow = { from: '22:00', to: '06:00', weekdays: [5] };
  const quartz: StreamWindow = { cron: '0 0 20 L * ?', lasts: '8h' };

  it.each<[string, StreamWindow[] | undefined, string, string, number]>([
    ['always without any', undefined, '', '2026-01-01T00:00:00Z', 0],
    ['before it', [{ from: '09:00', to: '17:00' }], '', '2026-01-01T08:59:59.999Z', 1],
    ['from its start on', [{ from: '09:00', to: '17:00' }], '', '2026-01-01T09:00:00Z', 0],
    ['until its end', [{ from: '09:00', to: '17:00' }], '', '2026-01-01T16:59:59.999Z', 0],
    ['not at its end', [{ from: '09:00', to: '17:00' }], '', '2026-01-01T17:00:00Z', 16 * hour],
    ['in its zone', [{ from: '09:00', to: '17:00' }], 'Asia/Shanghai', '2026-01-01T00:59:00Z', minute],
    ['until midnight', [{ from: '20:00', to: '24:00' }], '', '2026-01-01T23:59:59.999Z', 0],
    ['until midnight as 00:00', [{ from: '20:00', to: '00:00' }], '', '2026-01-02T00:00:00Z', 20 * hour],
    ['all day', [{ from: '00:00', to: '24:00' }], '', '2026-01-02T00:00:00Z', 0],
    ['past midnight of its weekday', [night], '', '2026-01-03T05:59:00Z', 0],
    ['not on other days', [night], '', '2026-01-03T22:00:00Z', 6 * 24 * hour],
    ['in the first of several', [night, { from: '12:00', to: '13:00' }], '', '2026-01-05T11:00:00Z', hour],
    ['for so long after a cron expression', [quartz], '', '2026-02-01T03:59:59.999Z', 0],
    ['no longer than that', [quartz], '', '2026-02-01T04:00:00Z', (27 * 24 + 16) * hour],
    [
      'never more after the last time',
      [{ cron: '0 0 9 1 1 ? 2020', lasts: '1h' }],
      '',
      '2026-01-01T00:00:00Z',
      Infinity,
    ],
    // 02:00 to 03:00 is skipped in March, and comes twice in October.
    [
      'from the jump of the clocks on',
      [{ from: '02:30', to: '04:00' }],
      'Europe/Berlin',
      '2026-03-29T00:59:00Z',
      minute,
    ],
    ['in the repeated hour', [{ from: '01:00', to: '03:00' }], 'Europe/Berlin', '2026-10-25T01:59:59Z', 0],
  ])('are open %s', (_, windows, zone, at, expected) => {
    expect(opensIn(windows, zone, at)).toBe(expected);
  });

  it('say what is wrong with a cron expression', () => {
    const problems: string[] = [];
    readWindows([{ cron: '0 20 LW * ?', lasts: '8h' }], '', problems);
    expect(problems).toEqual([expect.stringMatching(/^windows\[0\]: cron expression "0 20 LW \* \?"/)]);
  });
});
