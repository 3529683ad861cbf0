import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import type { FileRule } from '../../../services/cli/commands/import/calendar/calendar-of.ts';
import { importCalendar } from '../../../services/cli/commands/import/calendar/import-calendar.ts';
import { importCalendarOptions } from '../../../services/cli/commands/import/options.ts';

type Call = Parameters<typeof importCalendar>[0];
type Options = Partial<Call['options']>;

const folder = mkdtempSync(join(tmpdir(), 'lts-holiday-files-'));
afterAll(() => rmSync(folder, { recursive: true }));

/** Imports a file. `days` has no year for 2027, and a plus before working days. */
async function imported(
  content: string | Buffer,
  given: Options = {},
): Promise<{ days: string; validUntil: string; messages: string }> {
  writeFileSync(join(folder, 'in'), content);
  const result = { days: '', validUntil: '', messages: '' };
  const data = ({ calendars: [calendar] }: { calendars: [{ valid_until: string; rules: FileRule[] }] }): void => {
    const all = calendar.rules.flatMap(({ days, open, hours }) =>
      days.map((day) => `${open ? '+' : ''}${day}${hours ? `@${hours}` : ''}`),
    );
    result.days = all.join(' ').replaceAll('2027-', '');
    result.validUntil = calendar.valid_until;
  };
  const output = { data, message: (text: string) => (result.messages += `${text}\n`) };
  const options = { name: 'work', open: importCalendarOptions.open.default, years: 10, keepHours: false, ...given };
  await importCalendar({ args: [join(folder, 'in')], options, output } as unknown as Call);
  return result;
}

const ics = (...events: string[]): string =>
  `BEGIN:VCALENDAR ${events.map((each) => `BEGIN:VEVENT ${each} END:VEVENT `).join('')}END:VCALENDAR`.replaceAll(
    ' ',
    '\r\n',
  );
const two = (first: string, second: string): string =>
  ics(`DTSTART:20271001 SUMMARY:A ${first}`, `DTSTART:20271009 SUMMARY:B ${second}`);
const outlook = 'Subject,Start Date,Start Time,End Date,End Time,All day event,Reminder on/off,Private\n';

it.each<[string, string, Options?]>([
  ['date,isHoliday\n20271001,是\n20271009,否', '10-01 +10-09'],
  ['西元日期,星期,是否放假,備註\n20271001,五,2,\n20271009,六,0,', '10-01 +10-09'],
  ['date,holiday\n2027-10-01,1\n2027-10-01,0\n2027-10-04,0\n2027-10-05,', '10-01'],
  ['date,is_workday\n2027-10-01,false\n2027-10-09,true', '10-01 +10-09'],
  [
    'date,name\n20271001,不上班\n20271002,停止上班\n20271003,无需补班\n20271009,春节（班）\n20271010,補行上班',
    '10-01 10-02 10-03 +10-09 +10-10',
  ],
  ['name,start_date,end_date\nA,2027-10-01,2027-10-07', '10-01..10-07'],
  ['start_date,end_date\n2027-10-01,2027-10-02\n2027-10-05,2027-10-05', '10-01..10-02 10-05'],
  [`${outlook}A,10/1/2027,12:00:00 AM,10/8/2027,12:00:00 AM,True,False,False`, '10-01..10-07', { dateOrder: 'mdy' }],
  [`${outlook}A,1.10.2027,12:00 PM,1.10.2027,6:00 PM,False,False,False`, '10-01@12:00-18:00', { keepHours: true }],
  ['Datum;Feiertag\n03.10.2027;Einheit\n25.12.2027;Weihnachten', '10-03 12-25'],
  ['Datum,Feiertag\n2027-10-03,"Two\nlines"', '10-03'],
  ['2027-10-01\n2027-10-04', '10-01 10-04'],
  ['Free days 2027\nA day,2027-10-01\nAnother,2027-10-04', '10-01 10-04'],
  ['Friday, December 24, 2027', '12-24'],
  ['Holiday,When\nEve,"Friday, December 24, 2027"', '12-24'],
  ['id,date,annee,country,name,local_name\n1,2027-10-01,2027,FR,A,a\n2,2028-10-02,2028,FR,B,b', '10-01 2028-10-02'],
  [two('DESCRIPTION:One STATUS:CONFIRMED', 'DESCRIPTION:Another'), '10-01 10-09'],
])('reads %j', async (content, days, options) => {
  expect((await imported(content, options)).days).toBe(days);
});

it.each<[string | Buffer, RegExp, Options, string]>([
  ['date,frei\n2027-10-01,yes\n2027-10-09,no', /--column "frei=closed"/, { column: ['Frei=closed'] }, '10-01 +10-09'],
  ['date,paid\n2027-10-01,no', /--column "paid=ignore"/, { column: ['paid=ignore'] }, '10-01'],
  ['date,bis\n2027-10-01,2027-10-07', /--column "bis=until"/, { column: ['bis=until'] }, '10-01..10-07'],
  ['date,observed\n2027-12-25,2027-12-24', /"observed=date"/, { column: ['observed=date', 'date=ignore'] }, '12-24'],
  ['2027-10-01,2027-10-07', /"1", "2".*--column/, { column: ['1=date', '2=until'] }, '10-01..10-07'],
  ['date,end_date\n2027-10-01,2027-10-02', /"end_date=end"/, { column: ['end_date=end'] }, '10-01'],
  ['date,days\n2027-10-01,7', /"days" has "7"/, { column: ['days=ignore'] }, '10-01'],
  [
    'date,zones\n2027-10-01,North|South\n2027-10-04,South',
    /--where "zones=REGEX"/,
    { where: ['zones=north'] },
    '10-01',
  ],
  ['date,name,wo\n2027-10-01,A,ZH\n2027-10-04,B,BE', /--where "wo=REGEX"/, { where: ['wo=BE'] }, '10-04'],
  ['date,is_holiday\n2027-10-01,1\n2027-10-09,0', /2027-10-09 is on a weekend/, { where: ['is_holiday=1'] }, '10-01'],
  [Buffer.from('\x93\xfa\x95\x74\n2027/10/1', 'latin1'), /--encoding/, { encoding: 'Shift_JIS' }, '10-01'],
  [
    Buffer.from(ics('DTSTART:20271009 SUMMARY:\xb2\xb9\xb0\xe0'), 'latin1'),
    /--encoding/,
    { encoding: 'gbk' },
    '+10-09',
  ],
  [
    two('DESCRIPTION:Public', 'DESCRIPTION:Observance'),
    /--where "DESCRIPTION=/,
    { where: ['DESCRIPTION=^public'] },
    '10-01',
  ],
  [two('CATEGORIES:North,South', 'CATEGORIES:South'), /--where CATEGORIES=/, { where: ['categories='] }, '10-01 10-09'],
  [two('', 'TRANSP:TRANSPARENT'), /TRANSP has/, { where: ['transp=opaque'] }, '10-01'],
  [two('', 'RRULE:RSCALE=CHINESE;FREQ=YEARLY'), /event "B": RSCALE.*--match/, { match: 'A' }, '10-01'],
  [two('', 'RRULE:FREQ=DAILY EXRULE:FREQ=WEEKLY'), /EXRULE/, { match: 'A' }, '10-01'],
  [two('', 'RRULE:FREQ=YEARLY;BYEASTER=1'), /a part of its RRULE/, { match: 'A' }, '10-01'],
  [two('', 'RECURRENCE-ID;RANGE=THISANDFUTURE:20271008'), /RANGE/, { match: 'A' }, '10-01'],
])('stops at %s until an option decides', async (content, message, options, days) => {
  await expect(imported(content, { weekend: ['SAT-SUN'] })).rejects.toThrow(message);
  expect((await imported(content, { weekend: ['SAT-SUN'], ...options })).days).toBe(`SAT-SUN ${days}`);
});

it.each<[string | Buffer, RegExp, Options?]>([
  ['2027-02-30\n2027-10-01', /line 1 is neither a header nor a row/],
  [ics('DTSTART:20270230'), /"2027-02-30" is no date/],
  ['Monday, December 24, 2027', /weekday of that date is FRI/],
  ['[{"date":"2027-10-01"}]', /JSON/],
  ['date\n2027-10-01', /--where: no file has "zone"/, { where: ['zone=a'] }],
  [Buffer.from([0xe9]), /--encoding klingon is no encoding/, { encoding: 'klingon' }],
])('refuses %s', async (content, message, options) => {
  await expect(imported(content, options)).rejects.toThrow(message);
});

it('takes only the marked days of Apple, and counts the closed weekdays', async () => {
  const file = ics(
    'DTSTART:20271001 DTEND:20271008 X-APPLE-SPECIAL-DAY:WORK-HOLIDAY',
    'DTSTART:20271009 X-APPLE-SPECIAL-DAY:ALTERNATE-WORKDAY',
    'DTSTART:20280922 SUMMARY:秋分',
  );
  expect(await imported(file)).toEqual({
    days: '10-01..10-07 +10-09',
    validUntil: '2027-12-31',
    messages: expect.stringContaining('Monday to Friday: 5 in 2027\n') as unknown,
  });
});

it('only warns of descriptions if --match chooses the events', async () => {
  const { days, messages } = await imported(two('DESCRIPTION:Public', 'DESCRIPTION:Observance'), { match: 'A|B' });
  expect([days, messages]).toEqual(['10-01 10-09', expect.stringMatching(/warning: .*DESCRIPTION has/)]);
});

it.each([
  ['date,name,start_time,end_time\n2097-12-24,Eve,13:00,18:00', 'as on 2097-12-24, count for whole days'],
  ['date\n2096-05-01\n2098-05-01', 'there are no events in 2097'],
])('%j gets a warning', async (content, warning) => {
  expect((await imported(content)).messages).toContain(warning);
});
