import type { ChangedField } from '../../../shared/job/changed-fields.js';

const maxValueLength = 60;

/** Formats changed fields: cron_expression 0 2 * * * → 0 3 * * *. */
export function describeChanges(changes: readonly ChangedField[]): string {
  return changes.map(({ name, from, to }) => `${name} ${short(from)} → ${short(to)}`).join(', ');
}

function short(text: string): string {
  const line = text.replaceAll(/\s+/g, ' ');
  return line === '' ? '(none)' : line.length > maxValueLength ? `${line.slice(0, maxValueLength)}…` : line;
}
