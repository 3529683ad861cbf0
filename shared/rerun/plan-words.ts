import type { Label, PlanRow } from './plan.ts';

/** The wording of a plan in one language. */
export interface PlanWords {
  labels: Readonly<Record<Label, string>>;
  /** By subject. # stands for the count, and (s) for the ending of a plural. */
  subjects: Readonly<Record<string, string>>;
  atLeast: string;
  within: (work: string, place: string) => string;
}

export function describeRow(row: PlanRow, words: PlanWords): string {
  const { text, subject = '', count = 0, names = [], within } = row;
  if (text) return text;
  const work = (words.subjects[subject] ?? `# ${subject}`)
    .replace('#', (row.at_least ? words.atLeast : '') + count.toLocaleString('en'))
    .replace('(s)', count === 1 ? '' : 's');
  const isCut = count > names.length;
  // A sample of kept work tells nothing.
  const list = isCut && row.fate === 'PLAN_FATE_KEPT' ? '' : names.join(', ');
  return `${within ? words.within(work, within) : work}${list && `: ${list}${isCut ? ', …' : ''}`}`;
}
