import { messageOf } from '../errors/lts-error.ts';
import type { StreamSettings } from '../grpc/generated/lts/v1/StreamSettings.ts';
import { message, milliseconds, refuse, shortText, texts, whole } from '../job/field-checks.ts';
import { parseTimeOfDay, parseWeekdays } from '../schedule/window-text.ts';
import { zoneOf } from '../schedule/zone.ts';
import { readWindow, type StreamWindow } from './windows.ts';

const members = message({
  threads: whole(0, 1_000, ''),
  fetch_size: whole(0, 1_000_000, ''),
  pause: milliseconds,
  windows: texts(20),
  time_zone: shortText,
});

/** Checks the stream settings of a job. Throws INVALID_ARGUMENT. */
export function streamCheck(value: unknown, field: string): unknown {
  const settings = members(value, field) as StreamSettings;
  const { windows = [], time_zone: zone = '' } = settings;
  if (zone !== '' && windows.length === 0) refuse(`${field}.time_zone`, zone, 'it goes with windows');
  zoneOf(zone);
  for (const [index, text] of windows.entries()) {
    try {
      readWindow(parseWindow(text), zone);
    } catch (error) {
      refuse(`${field}.windows[${index}]`, text, messageOf(error));
    }
  }
  return settings;
}

/** Parses a window as a job has it. Throws if the text has neither form. */
export function parseWindow(text: string): StreamWindow {
  const [, cron, lasts = ''] = /^(.+) for (\S+)$/.exec(text.trim()) ?? [];
  if (cron !== undefined) return { cron, lasts };
  const [, from = '', to = '', days] = /^([\d:]+)-([\d:]+)(?: (.+))?$/.exec(text.trim()) ?? [];
  const weekdays = parseWeekdays(days?.split(',') ?? []);
  if (weekdays === undefined || from === to || [from, to].map(parseTimeOfDay).includes(undefined))
    throw new Error('write it as 22:00-06:00, 09:00-17:00 MON-FRI, or 0 8 1 * * for 4h');
  return { from, to, weekdays };
}
