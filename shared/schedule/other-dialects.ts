/** An expression of this scheduler that means the same as an expression of another program. */
export interface Reading {
  expression: string;
  dialect?: 'AUTO' | 'QUARTZ';
  /** The time zone, if the expression named one. */
  zone?: string;
  /** Explanation for the user. */
  because: string;
}

const rateUnits: Readonly<Record<string, string>> = { MINUTE: 'm', HOUR: 'h', DAY: 'd' };
/** Recognises a weekday field of Quartz such as MON-FRI, which is not the command of a crontab line. */
const weekdays = /^(?:sun|mon|tues?|wed(?:nes)?|thu(?:rs)?|fri|sat(?:ur)?)(?:day|[-,/#l]|$)/iu;
const isStar = (field: string | undefined): boolean => field === '*' || field === '?';

/**
 * Guesses the meaning of an expression that was pasted from a shell, a crontab, Jenkins, AWS or a web page, the most
 * likely reading first. The caller must check whether a reading is valid.
 */
export function otherReadings(written: string, dialect: string): Reading[] {
  const text = written.trim();
  const readings: Reading[] = [];
  const add = (found: RegExpExecArray | null, read: (parts: string[]) => Reading): void => {
    if (found !== null) readings.push(read(found.slice(1).map((part) => part ?? '')));
  };

  add(/^(["'`“”])(.*)["'`“”]$/su.exec(text), ([, inner = '']) => ({
    expression: inner,
    because: 'quotes belong to a shell or a file, not to the expression',
  }));
  add(/^(?:CRON_)?TZ=(\S+)\s+(.+)$/isu.exec(text), ([zone = '', expression = '']) => ({
    expression,
    zone,
    because: 'the time zone is a field of its own (time_zone, --zone)',
  }));
  add(/^rate\(\s*(\d+)\s+(minute|hour|day)s?\s*\)$/iu.exec(text), ([count = '', unit = '']) => ({
    expression: `@every ${count}${rateUnits[unit.toUpperCase()] ?? ''}`,
    because: 'rate() is the form of AWS',
  }));
  add(/^cron\((.*)\)$/iu.exec(text), ([inner = '']) => withYear(inner, 'cron() is the form of AWS'));
  const plain = text.replaceAll(/[‐-―−]/gu, '-').replaceAll(/\s+/gu, ' ');
  if (plain !== text) readings.push({ expression: plain, because: 'a sign in it only looks like a hyphen or a space' });
  const joined = plain.replaceAll(/ ?([,/-]) ?/gu, '$1');
  if (joined !== plain) readings.push({ expression: joined, because: 'there are no spaces within a field' });
  const fields = plain.split(' ');
  // Six fields are right for Quartz, so the error is elsewhere.
  if (dialect === 'QUARTZ') return readings;
  if (fields.length === 6 && endsInYear(fields))
    readings.push(withYear(plain, 'it has five fields and a year, as AWS has them'));
  if (fields.length > 5 && /^(?:[/~.$]|[a-z][\w-]{3})/iu.test(fields[5] ?? '') && !weekdays.test(fields[5] ?? ''))
    readings.push({
      expression: fields.slice(0, 5).join(' '),
      because: 'the rest of a line of a crontab, its user and command, is not part of the expression',
    });
  return readings;
}

/** Whether six fields cannot begin with the second: the hour is a day, the month is a weekday, or the weekday is a year. */
function endsInYear([, , third = '', , fifth = '', sixth = '']: readonly string[]): boolean {
  return /[?LW]/iu.test(third) || /\?|#|\dL/iu.test(fifth) || weekdays.test(fifth) || /^\d{4}/u.test(sixth);
}

/** Converts minute, hour, day, month, weekday and year to the order of Quartz, which begins with the second. */
function withYear(text: string, because: string): Reading {
  const [minute, hour, day, month, weekday, year] = text.trim().split(/\s+/u);
  const [asDay, asWeekday] = isStar(weekday) ? [day === '?' ? '*' : day, '?'] : [isStar(day) ? '?' : day, weekday];
  const fields = ['0', minute, hour, asDay, month, asWeekday, ...(year === '*' ? [] : [year])];
  return { expression: fields.join(' '), dialect: 'QUARTZ', because };
}
