/** Lowest and highest value of the five fields. */
const fieldBounds: readonly (readonly [low: number, high: number])[] = [
  [0, 59],
  [0, 23],
  [1, 31],
  [1, 12],
  [0, 7],
];
const dayFields = [2, 4];
const nicknames = ['@yearly', '@annually', '@monthly', '@weekly', '@daily', '@midnight', '@hourly', '@reboot'];

/** Converts the time fields of a crontab entry to an equivalent LTS expression, or returns why there is none. */
export function readSchedule(fields: readonly string[]): string | { reason: string } {
  const [first = ''] = fields;
  if (!first.startsWith('@')) return fields.map(translateField).join(' ');
  if (nicknames.includes(first)) return first;
  return { reason: `${first} is none of ${nicknames.join(', ')}` };
}

/** Rewrites syntax that cron has and LTS lacks. */
function translateField(field: string, index: number): string {
  const [low, high] = fieldBounds[index] ?? [0, 0];
  return field
    .split(',')
    .map((part) => {
      // `a~b` is a random number of the range, chosen once.
      const [, from, to] = /^(\d*)~(\d*)$/.exec(part) ?? [];
      if (from !== undefined) return `H(${from || low}-${to || high})`;
      const [, start, step] = /^(?:\*|(\d+)-\d+)\/(\d+)$/.exec(part) ?? [];
      if (step === undefined || Number(step) <= high - low) return part;
      // A step larger than the range selects only the first value. A day field keeps its star, which means that both
      // day fields must match.
      return start === undefined && dayFields.includes(index) ? `*/${high}` : (start ?? String(low));
    })
    .join(',');
}
