import { cronDialects } from '../../../shared/schedule/cron-dialect.ts';
import { spreadOf } from '../../../shared/schedule/spread.ts';
import { cronInWords } from './cron-words.ts';
import { formatDuration } from './format.ts';
import { type Job, num } from './state/calls.ts';
import { t } from './texts/texts.ts';

/** Describes when a schedule fires: in words, or as the raw expression if that cannot be read. */
export function firesWhen(job: Job): { text: string; isCode: boolean } {
  const plain = withoutCalendar(job);
  if (job.calendar === undefined) return plain;
  const { shift, open_day: openDay = 0 } = job.calendar;
  const { onlyOpen, onOpenDay, orNext, orPrevious } = t.calendars;
  const byShift =
    shift === 'CALENDAR_SHIFT_NEXT' ? orNext : shift === 'CALENDAR_SHIFT_PREVIOUS' ? orPrevious : onlyOpen;
  return { ...plain, text: openDay === 0 ? byShift(plain.text) : onOpenDay(plain.text, Number(openDay)) };
}

function withoutCalendar(job: Job): { text: string; isCode: boolean } {
  const { cron_expression: cron } = job;
  if (cron !== undefined) {
    const every = /^@every\s+(.+)$/i.exec(cron)?.[1];
    const dialect = cronDialects.find((name) => job.cron_dialect === `CRON_DIALECT_${name}`);
    const spread = spreadOf(job.node_group ?? '', job.task_id ?? '');
    const words = every === undefined ? cronInWords(cron, dialect, spread) : t.fires.every(every);
    return { text: words ?? cron, isCode: words === undefined };
  }
  const every = formatDuration(num(job.repeat_interval));
  const window = job.daily_window;
  if (window !== undefined) {
    const text = t.fires.window(every, window.from ?? '', window.to ?? '');
    const days = (window.weekdays ?? []).map((day) => Number(day) % 7);
    return { text: days.length === 0 || days.length === 7 ? text : t.fires.onDays(text, days), isCode: false };
  }
  const isDelay = job.repeat_mode === 'REPEAT_MODE_FIXED_DELAY';
  return { text: isDelay ? t.fires.afterEnd(every) : t.fires.every(every), isCode: false };
}
