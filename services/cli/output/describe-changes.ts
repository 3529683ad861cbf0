import type { ChangedField } from '../../../shared/job/changed-fields.ts';

const maxValueLength = 60;

/** Formats changed fields: cron_expression 0 2 * * * → 0 3 * * *. */
export function describeChanges(changes: readonly ChangedField[]): string {
  return changes.map(({ name, from, to }) => `${name} ${nearDifference(from, to).map(short).join(' → ')}`).join(', ');
}

/** Drops the common start of two texts, if `short` would cut them before they differ. */
function nearDifference(from: string, to: string): string[] {
  let same = 0;
  while (same < from.length && from[same] === to[same]) same++;
  return [from, to].map((text) => (same < maxValueLength ? text : `…${text.slice(same - maxValueLength / 3)}`));
}

function short(text: string): string {
  const line = text.replaceAll(/\s+/g, ' ');
  return line === '' ? '(none)' : line.length > maxValueLength ? `${line.slice(0, maxValueLength)}…` : line;
}
