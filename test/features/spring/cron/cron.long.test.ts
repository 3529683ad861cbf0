// Compares the times of the starter's schedules with those of Spring's own CronExpression.
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { cron, type CronDialect } from '../../../../shared/schedule/cron.ts';
import { buildTimeoutMs, compileJava, javaWith } from '../../../harness/libraries/jars.ts';
import { Program } from '../../../harness/libraries/programs.ts';

const classes = mkdtempSync(join(tmpdir(), 'lts-spring-cron-'));
const words = (text: string): string[] => text.split(' ');
const numbers = (last: number): number[] => Array.from({ length: last }, (_, index) => index + 1);

const clockFields = words('0 * */7 5/10 1,1-3 3,3 *,5 */2,*/3 0/90 5/60,7 1-20/6,7 1-5/90 20-23,0-2');
const days = [
  ...words('* ? 1 */2 2/10 */40 1-31 1,1-3 5,5 *,5 L L,L L,1 1,1-3,L LW 1,LW 15W,L L-2,L-3 1W,15W 1-3,2W'),
  ...numbers(31).map((day) => `${day}W`),
  ...numbers(30).map((day) => `L-${day}`),
];
const months = words('* */2 JAN/3 2/5 JAN-JUN/2 FEB-5 2-JUN JAN,1-3 */13 */12 jul,dec FEB');
const weekdays = [
  ...words('0 7 1-5 */2 1/2 0-7 7-2 SAT-SUN SUN-TUE MON,1-3 0,7 5L 0L 7L FRIL SUNL 1L,5L 5,5L */2,6L 5L,FRIL 0L,7L'),
  ...words('0#1 7#2 SUN#3 MON#1,FRI#3 1#1,1#3 TUE,5#2 5L,1#1 1-3,5L,6#2'),
  ...numbers(5).map((week) => `WED#${week}`),
];
const expressions = [
  ...clockFields.flatMap((field) => [`${field} 0 0 * * *`, `0 ${field} 0 * * *`, `0 0 ${field} * * *`]),
  ...clockFields.map((field) => `0 0 ${field} L-2 * *`),
  ...days.flatMap((day) => [`0 0 9 ${day} * *`, `0 0 0 ${day} */2 *`, `0 0 9,18 ${day} * ?`]),
  ...months.flatMap((month) => ['1', 'LW', 'L-3', '15W'].map((day) => `0 0 9 ${day} ${month} *`)),
  ...weekdays.flatMap((weekday) => [`0 0 9 * * ${weekday}`, `0 0 9,18 ? */2 ${weekday}`]),
];

beforeAll(async () => {
  cpSync(join(packageRoot, 'test/features/spring/cron/Translate.java'), join(classes, 'Translate.java'));
  await compileJava(classes, 'spring-boot-starter');
}, buildTimeoutMs);
afterAll(() => rmSync(classes, { recursive: true, force: true }));

/** Returns the first times after the start of 2030 in seconds, or the refusal. */
function timesOf(expression: string, dialect: CronDialect, count: number): number[] | string {
  try {
    const timetable = cron({ expression, dialect, zone: '', gap: 'DEFAULT', overlap: 'DEFAULT', spread: '' });
    const times: number[] = [];
    while (times.length < count)
      times.push((timetable.next(((times.at(-1) ?? Date.UTC(2030, 0) / 1_000) + 1) * 1_000) ?? 0) / 1_000);
    return times;
  } catch (error) {
    return String(error);
  }
}

it("each expression has Spring's times, or the starter warns", async () => {
  const [command, ...flags] = javaWith(classes, 'spring-boot-starter');
  const output = await new Program(command, [...flags, 'lts.spring.Translate', ...expressions]).result();
  const lines = output.trim().split('\n');
  expect(lines).toHaveLength(expressions.length);
  const faults = lines.flatMap((line, index) => {
    const [translation = '', dialect = '', warns, springTimes = ''] = line.split('|');
    const expected = JSON.parse(springTimes) as number[];
    const times = timesOf(translation, dialect.replace('CRON_DIALECT_', '') as CronDialect, expected.length);
    if (typeof times === 'string') return [`${expressions[index]}: ${times}`];
    const at = times.findIndex((time, position) => time !== expected[position]);
    if (at === -1 || warns === 'true') return [];
    const [own, spring] = [times[at], expected[at]].map((time) => new Date(Number(time) * 1_000).toISOString());
    return [`${expressions[index]} as ${translation}: ${own}, but ${spring} in Spring`];
  });
  expect(faults).toEqual([]);
});
