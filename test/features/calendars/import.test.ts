import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { type FileRule, lastYearOf, rulesOf } from '../../../services/cli/commands/import/calendar/calendar-of.ts';
import type { CalendarEvent } from '../../../services/cli/commands/import/calendar/calendar-event.ts';
import type { DateOrder } from '../../../services/cli/commands/import/calendar/csv-cells.ts';
import { csvEvents } from '../../../services/cli/commands/import/calendar/csv-events.ts';
import { icsEvents } from '../../../services/cli/commands/import/calendar/ics-events.ts';
import { sourcePath } from '../../harness/import/sources.ts';

describe('ICS', () => {
  const read = (bytes: Buffer, zone?: string): CalendarEvent[] =>
    icsEvents('file', bytes, { zone, firstYear: 2027, lastYear: 2029 }).map((event) => ({
      ...event,
      open: event.title.includes('上班'),
    }));
  /** A file with these events, each given as its lines with spaces between them. */
  const fileOf = (...events: string[]): Buffer =>
    Buffer.from(
      `BEGIN:VCALENDAR ${events.map((each) => `BEGIN:VEVENT UID:a ${each} END:VEVENT `).join('')}END:VCALENDAR`.replaceAll(
        ' ',
        '\r\n',
      ),
    );
  const daysOf = (events: CalendarEvent[]): string[] => rulesOf(events, false).flatMap(({ days }) => days);
  const sample = readFileSync(sourcePath('holidays.ics'));

  it('has whole days without the exclusive end, and working days last', () => {
    expect(rulesOf(read(sample), false)).toEqual<FileRule[]>([
      { days: ['2027-01-01'], note: 'New Year' },
      { days: ['2027-10-01..2027-10-07'], note: 'National Day, one week' },
      { days: ['2027-10-09'], open: true, note: '上班(补国庆节)' },
    ]);
  });

  it('may be folded within a character', () => {
    const at = sample.indexOf('上') + 1;
    expect(read(Buffer.concat([sample.subarray(0, at), Buffer.from('\r\n '), sample.subarray(at)]))).toEqual(
      read(sample),
    );
  });

  // The dates are those of the calendars for these years.
  it.each([
    [['DTSTART:19991125 RRULE:FREQ=YEARLY;BYMONTH=11;BYDAY=4TH'], ['2027-11-25', '2028-11-23', '2029-11-22']],
    [
      ['DTSTART:20200331 RRULE:FREQ=YEARLY;BYMONTH=3,6,9,12;BYMONTHDAY=-1;UNTIL=20271231'],
      ['2027-03-31', '2027-06-30', '2027-09-30', '2027-12-31'],
    ],
    [
      ['DTSTART:20270726 RRULE:FREQ=YEARLY;BYWEEKNO=30;BYDAY=MO,FR;COUNT=3'],
      ['2027-07-26', '2027-07-30', '2028-07-24'],
    ],
    [['DTSTART:20270131 RRULE:FREQ=YEARLY;BYMONTH=1,4;COUNT=2'], ['2027-01-31', '2028-01-31']],
    [
      ['DTSTART:20271231 RRULE:FREQ=YEARLY;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-1'],
      ['2027-12-31', '2028-12-29', '2029-12-31'],
    ],
    [['DTSTART:19961105 RRULE:FREQ=YEARLY;INTERVAL=4;BYMONTH=11;BYDAY=TU;BYMONTHDAY=2,3,4,5,6,7,8'], ['2028-11-07']],
    [
      ['DTSTART:20270803 RRULE:FREQ=WEEKLY;INTERVAL=2;COUNT=3;BYDAY=TU,SU;WKST=SU'],
      ['2027-08-03', '2027-08-15', '2027-08-17'],
    ],
    [['DTSTART;TZID=Asia/Tokyo:20270216T100000 RRULE:FREQ=DAILY;UNTIL=20270217T010000Z'], ['2027-02-16', '2027-02-17']],
    [['DTSTART:20000229 RRULE:FREQ=YEARLY'], ['2028-02-29']],
    [['DTSTART:20271225 RRULE:FREQ=YEARLY EXDATE:20281225'], ['2027-12-25', '2029-12-25']],
    [['DTSTART:20270129 RRULE:FREQ=MONTHLY;COUNT=2;BYDAY=MO,TU,WE,TH,FR;BYSETPOS=-1'], ['2027-01-29', '2027-02-26']],
    [['DTSTART:20270326 RDATE:20280414,20290330'], ['2027-03-26', '2028-04-14', '2029-03-30']],
    [['DTSTART:20251231 DURATION:P3D RRULE:FREQ=YEARLY;UNTIL=20261231'], ['2026-12-31..2027-01-02']],
    [
      [
        'DTSTART:20270704 RRULE:FREQ=YEARLY',
        'DTSTART:20270705 RECURRENCE-ID:20270704',
        'DTSTART:20280704 RECURRENCE-ID:20280704 STATUS:CANCELLED',
      ],
      ['2027-07-05', '2029-07-04'],
    ],
  ])('expands %j', (events, days) => {
    expect(daysOf(read(fileOf(...events)))).toEqual(days);
  });

  // Exchange writes the days of an all-day series as their midnight. 23:00 UTC is midnight in Berlin.
  it.each([
    [['DTSTART:20270216 RRULE:FREQ=DAILY;COUNT=3 EXDATE;TZID=Berlin:20270217T000000'], '16 18'],
    [['DTSTART:20270216 RRULE:FREQ=DAILY;COUNT=3 EXDATE:20270216T230000Z'], '16 18'],
    [['DTSTART:20270216 RRULE:FREQ=DAILY;UNTIL=20270217T230000Z'], '16 17 18'],
    [['DTSTART:20270216 RRULE:FREQ=DAILY;UNTIL=20270217T235959Z'], '16 17'],
    [['DTSTART:20270216 RRULE:FREQ=DAILY;COUNT=2', 'DTSTART:20270220 RECURRENCE-ID:20270216T230000Z'], '16 20'],
    [['DTSTART:20270202 RRULE:FREQ=WEEKLY;COUNT=3 EXDATE:20270203,20270209'], '02 16'],
    [['DTSTART:20270216 RDATE:20270220 EXDATE:20270216'], '20'],
    [['DTSTART:20270216T100000 RRULE:FREQ=DAILY;COUNT=3 EXDATE:20270218 EXDATE:20270216T100000'], '17'],
    [['DTSTART;TZID=Europe/Berlin:20270216T100000 RRULE:FREQ=DAILY;COUNT=3 EXDATE:20270217T090000Z'], '16 18'],
    [['DTSTART:20270216T100000 RDATE;VALUE=PERIOD:20270220T100000/P1D'], '16 20..21'],
  ])('finds the days that the exceptions of %j mean', (events, days) => {
    expect(
      daysOf(read(fileOf(...events), 'Europe/Berlin'))
        .join(' ')
        .replaceAll('2027-02-', ''),
    ).toBe(days);
  });

  it('is not valid for a year of which it has only New Year', () => {
    expect(lastYearOf(read(fileOf('DTSTART:20270501', 'DTSTART:20280101')))).toBe(2027);
    expect(lastYearOf(read(fileOf('DTSTART:20280101')))).toBe(2028);
  });

  it('converts times to the zone, also without a VTIMEZONE', () => {
    const file = fileOf(
      'DTSTART:20270430T160000Z DTEND:20270501T160000Z',
      'DTSTART;TZID=Europe/Berlin:20270701T200000',
    );
    expect(daysOf(read(file, 'Asia/Shanghai'))).toEqual(['2027-05-01', '2027-07-02']);
    expect(() => read(file)).toThrow('--zone');
  });

  it('keeps hours if it is told, also over several days', () => {
    expect(rulesOf(read(fileOf('DTSTART:20271223T120000 DTEND:20271227T083000')), true)).toEqual([
      { days: ['2027-12-24..2027-12-26'] },
      { days: ['2027-12-23'], hours: '12:00-24:00' },
      { days: ['2027-12-27'], hours: '00:00-08:30' },
    ]);
  });

  it('is valid as long as its single events, or else its recurring ones', () => {
    const yearly = 'DTSTART:20270101 RRULE:FREQ=YEARLY';
    expect([fileOf(yearly), fileOf(yearly, 'DTSTART:20280414')].map((file) => lastYearOf(read(file)))).toEqual([
      2029, 2028,
    ]);
  });

  it.each([
    [sample.subarray(0, sample.lastIndexOf('BEGIN:VEVENT')), 'file: it is cut off'],
    [
      Buffer.from(
        sample
          .toString()
          .replace('上班', '\xe9')
          .replace(/\(.*\)/, ''),
        'latin1',
      ),
      'line 4 is not UTF-8',
    ],
    [fileOf('DTSTART:20270102 DTEND:20270101'), 'ends before it starts'],
  ])('is refused with its fault: %#', (bytes, message) => {
    expect(() => read(bytes)).toThrow(message);
  });
});

describe('CSV', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-holidays-'));
  afterAll(() => rmSync(folder, { recursive: true }));
  const read = async (text: string, order?: DateOrder): Promise<FileRule[]> => {
    writeFileSync(join(folder, 'in'), text);
    return rulesOf((await csvEvents(join(folder, 'in'), text, order)).events, false);
  };

  it.each<[string, DateOrder?]>([
    ['2027-10-01'],
    ['2027/10/1'],
    ['20271001'],
    ['2027年10月1日'],
    ['2027-10-01 00:00:00'],
    ['1.10.2027'],
    ['October 1, 2027'],
    ['01-Oct-2027'],
    ['01/10/2027', 'dmy'],
    ['10/1/2027', 'mdy'],
  ])('has the date %s', async (date, order) => {
    expect(await read(`Holidays\n\nName;Date\nDay;${date}\n`, order)).toEqual([{ days: ['2027-10-01'], note: 'Day' }]);
  });

  it('includes the last day, and has working days', async () => {
    expect(await read('date,until,open\n2027-10-09,,TRUE\n2027-10-01,2027-10-07,no\n')).toEqual([
      { days: ['2027-10-01..2027-10-07'] },
      { days: ['2027-10-09'], open: true },
    ]);
  });

  it.each([
    ['date\n01/10/2027', /^line 2 .* --date-order/],
    ['date\n2027-02-30', /^line 2 .* no date/],
    ['date,open\n2027-10-01,maybe', /^line 2 has open "maybe"/],
    ['date,until\n2027-10-02,2027-10-01', /^line 2 ends before it starts/],
    ['first of October', /nor a header of CSV/],
  ])('refuses %j', async (text, message) => {
    await expect(read(text)).rejects.toThrow(message);
  });
});
