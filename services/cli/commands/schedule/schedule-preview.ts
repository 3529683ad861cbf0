import { once } from 'node:events';
import { type OpenTimes, resolveCalendar } from '../../../../shared/calendar/open-times.ts';
import { OpenTimetable } from '../../../../shared/calendar/open-timetable.ts';
import { kindNamed } from '../../../../shared/catalog/kinds.ts';
import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { calendarPlanOf, shiftOf } from '../../../../shared/schedule/calendar-plan.ts';
import { cron } from '../../../../shared/schedule/cron.ts';
import { dailyWindow } from '../../../../shared/schedule/daily-window.ts';
import { formatInstant, formatLocal } from '../../../../shared/schedule/instant.ts';
import {
  preview,
  type PreviewedFire,
  previewFires,
  readPreviewRequest,
  toAnswer,
} from '../../../../shared/schedule/preview.ts';
import { isSpread } from '../../../../shared/schedule/spread.ts';
import type { Timetable } from '../../../../shared/schedule/timetable.ts';
import { parseTimeOfDay, parseWeekdays } from '../../../../shared/schedule/window-text.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { ClientHandler } from '../../command.ts';
import { calendarFromOptions } from '../../job-input/firing-from-options.ts';
import type { Target } from '../../target.ts';
import { allEntries } from '../catalog/entries.ts';
import type { Rows } from '../../output/columns.ts';
import type { previewOptions } from './options.ts';
import { Output } from '../../output/output.ts';
import { parseTime } from '../../options/parse-time.ts';
import { UsageError } from '../../usage-error.ts';
import { namespaceOf } from '../../../../shared/namespace/names.ts';

type PreviewOptions = ValuesOf<typeof previewOptions>;

/** lts schedule preview: computes fire times locally. Only a calendar needs a server. */
export const previewSchedule: ClientHandler<PreviewOptions> = async ({ options, target, output }) => {
  if ([options.cron !== undefined, options.window !== undefined, options.stdin].filter(Boolean).length !== 1)
    throw new UsageError('give one of --cron, --window, --stdin');
  if (options.stdin) {
    const beside = (['dialect', 'zone', 'from', 'gap', 'overlap', 'spread'] as const).find(
      (name) => options[name] !== undefined,
    );
    if (beside !== undefined)
      throw new UsageError(
        `--${beside} does not go with --stdin; give it in each line, such as {"cron":"0 12 * * *","${beside}":"${options[beside]}"}`,
      );
    if (calendarFromOptions(options)) throw new UsageError('--calendar does not go with --stdin');
    await answerLines(process.stdin);
    return 'ok';
  }
  const open = await calendarOf(options, target);
  try {
    const fires = firesOf(options, open);
    if (options.json) new Output('json').item(toAnswer(fires), () => '');
    else output.data(toAnswer(fires), () => (fires.length === 0 ? 'It never fires again.' : toRows(fires)));
    if (options.cron !== undefined && options.spread === undefined && isSpread(options.cron)) {
      output.message(
        'the times of H and @every differ from task to task; to see those of a task, add --spread group/task, such as --spread demo/report',
      );
    }
    return 'ok';
  } catch (error) {
    if (!(error instanceof LtsError || error instanceof UsageError)) throw error;
    if (options.json) new Output('json').item({ error: error.message }, () => '');
    throw new UsageError(error.message);
  }
};

function toRows(fires: readonly PreviewedFire[]): Rows {
  return {
    head: ['local time', 'UTC', 'clocks'],
    rows: fires.map(({ at, offset, remark }) => [formatLocal(at, offset), formatInstant(at) ?? '', remark]),
  };
}

/** Parses --from. Lines of --stdin accept further formats. */
function startOf({ from }: PreviewOptions, now: number): number {
  return from === undefined ? now : parseTime('--from', from, now);
}

/** Reads the calendar that the options name, if any. Throws NOT_FOUND. */
async function calendarOf({ calendar: name }: PreviewOptions, target: Target): Promise<OpenTimes | undefined> {
  if (name === undefined) return undefined;
  const entries = await allEntries(target, kindNamed('calendar'));
  return resolveCalendar(
    name,
    (each) => entries.find((entry) => entry.name === each)?.value?.calendar ?? undefined,
    target.namespace || namespaceOf(name),
  );
}

function firesOf(options: PreviewOptions, open: OpenTimes | undefined): PreviewedFire[] {
  const { cron: expression = '', dialect, zone, count, gap, overlap, spread } = options;
  const now = systemClock.now();
  const request = readPreviewRequest(
    { cron: expression, dialect, zone, from: startOf(options, now), count, gap, overlap, spread },
    now,
  );
  const use = calendarFromOptions(options);
  const times = options.window === undefined ? cron({ ...request.spec, shift: shiftOf(use) }) : windowOf(options);
  const calendar = use && calendarPlanOf(use, request.spec.zone, expression, times);
  const timetable = calendar && open ? new OpenTimetable(times, open, calendar) : times;
  return previewFires(timetable, request.spec.zone, request.from, request.count);
}

function windowOf({ window = '', every, weekdays = [], zone = '' }: PreviewOptions): Timetable {
  const [begin = '', end = '', ...more] = window.split('-');
  const [from, to] = [parseTimeOfDay(begin), parseTimeOfDay(end)];
  if (from === undefined || to === undefined || more.length > 0)
    throw new UsageError(`--window ${window} is not a part of the day such as 09:00-17:00`);
  if (every === undefined) throw new UsageError('--window needs --every, such as --every 15m');
  const numbers = parseWeekdays(weekdays);
  if (numbers === undefined)
    throw new UsageError(`--weekdays ${weekdays.join(',')} are not weekdays such as MON-FRI,SUN`);
  return dailyWindow({ from, to, every, weekdays: numbers, zone });
}

/** Maximum length of an input line, and size of the output buffer, in characters. */
const maxLineLength = 65_536;

/** Answers each input line in order, with backpressure from standard output. */
async function answerLines(input: NodeJS.ReadStream): Promise<void> {
  input.setEncoding('utf8');
  let rest = '';
  let answers = '';
  const flush = async (): Promise<void> => {
    if (answers === '') return;
    const taken = process.stdout.write(answers);
    answers = '';
    if (!taken) await once(process.stdout, 'drain');
  };
  for await (const chunk of input) {
    const lines = (rest + String(chunk)).split('\n');
    // Truncate an overlong line, but keep enough to detect that it is too long.
    rest = (lines.pop() ?? '').slice(0, maxLineLength + 1);
    for (const line of lines) {
      answers += `${JSON.stringify(answerLine(line))}\n`;
      if (answers.length > maxLineLength) await flush();
    }
    await flush();
  }
  if (rest !== '') answers += `${JSON.stringify(answerLine(rest))}\n`;
  await flush();
}

function answerLine(line: string): ReturnType<typeof preview> {
  if (line.length > maxLineLength) return { error: `a line has at most ${maxLineLength} characters` };
  let request: unknown;
  try {
    request = JSON.parse(line);
  } catch {
    return { error: `not JSON: ${line.slice(0, 80)}` };
  }
  return preview(request, systemClock.now());
}
