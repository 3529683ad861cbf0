/**
 * Chooses the items of the next notice. People get all news at once. Programs open and close an incident by the key of a
 * body, so they get one body for each key, which is resolved only if nothing under it fires.
 */
import { isWebhook } from '../../../../shared/catalog/channel.ts';
import { worstFirst } from '../problems/problem.ts';
import { dueItems, isAlarming, isQuiet, type Item } from './due-items.ts';

export interface Batch {
  items: Item[];
  /** The other open problems under the same key. */
  others: Item[];
}

/** Maximum number of items in a notice, but for the format alertmanager. */
export const maxNoticeItems = 50;

const isToldOpen = ({ told, problem }: Item): boolean => told?.isSolved === false && problem.kind !== 'SUCCEEDED';
const asOpen = (item: Item): Item => ({ ...item, problem: { ...item.problem, solvedAt: 0 } });

export const openFirst = ({ problem: a }: Item, { problem: b }: Item): number =>
  Number(a.solvedAt > 0) - Number(b.solvedAt > 0) || worstFirst(a, b);

/** @param left keys of items that were due for the notice before, and had no place in it */
export function nextBatch(
  format: string,
  all: readonly Item[],
  left: ReadonlySet<string>,
  now: number,
): Batch & { left: Set<string> } {
  const news = left.size > 0 ? all.filter(({ key }) => left.has(key)) : dueItems(all, now);
  if (!isWebhook(format)) return { items: news, others: [], left: new Set() };
  // A problem that is already over fires first, and is resolved by a later body.
  const due = news.map((item) => (isToldOpen(item) ? item : asOpen(item))).toSorted(openFirst);
  const isWhole = format === 'alertmanager';
  const keyOf = ({ problem, told }: Item): string =>
    isWhole ? `${problem.kind} ${problem.node_group}` : (told?.threadId ?? '');
  const key = due[0] && keyOf(due[0]);
  const items = due.filter((item) => keyOf(item) === key).slice(0, isWhole ? Infinity : maxNoticeItems);
  const taken = new Set(items.map((item) => item.key));
  const isNew = ({ problem }: Item): boolean => problem.solvedAt === 0 && isAlarming(problem, now) && !isQuiet(problem);
  const others = all
    .filter((item) => keyOf(item) === key && !taken.has(item.key))
    .filter((item) => isToldOpen(item) || (key !== '' && item.problem.kind !== 'SUCCEEDED' && isNew(item)))
    .map(asOpen);
  const rest = new Set(due.flatMap((item) => (taken.has(item.key) ? [] : item.key)));
  return isWhole ? { items: [...items, ...others], others: [], left: rest } : { items, others, left: rest };
}
