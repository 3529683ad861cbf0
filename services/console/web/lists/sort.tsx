import type { ComponentChildren, JSX } from 'preact';
import { Icon } from '../components/icon.tsx';
import { route, setQuery } from '../state/address.ts';
import { t } from '../texts/texts.ts';

/** How a column sorts its table. The address has `sort=NAME`, or `sort=-NAME` for the descending order. */
export interface Sorting<T> {
  name: string;
  /** Returns the value by which a row is sorted. Rows without one come last in both directions. */
  keyOf: (row: T) => string | number | undefined;
  /** Whether the first click puts the largest values first. */
  startsDescending?: boolean;
}

interface SortedColumn<T> {
  title: string;
  sort?: Sorting<T>;
}

const collator = new Intl.Collator(undefined, { numeric: true });

/** Returns the direction in which the address sorts by a column, as `aria-sort` names it. */
export function directionOf<T>(sort: Sorting<T> | undefined): 'ascending' | 'descending' | undefined {
  const chosen = route.value.query.get('sort');
  if (sort === undefined) return undefined;
  return chosen === sort.name ? 'ascending' : chosen === `-${sort.name}` ? 'descending' : undefined;
}

/** Returns a function that sorts rows as the address says. Undefined if it names none of these columns. */
export function chosenOrder<T>(columns: readonly SortedColumn<T>[]): ((rows: readonly T[]) => T[]) | undefined {
  const sort = columns.find((column) => directionOf(column.sort))?.sort;
  if (sort === undefined) return undefined;
  const sign = directionOf(sort) === 'ascending' ? 1 : -1;
  return (rows) =>
    rows
      .map((row) => ({ row, key: sort.keyOf(row) }))
      .toSorted(({ key: a }, { key: b }) => {
        if (a === undefined || b === undefined) return Number(a === undefined) - Number(b === undefined);
        return sign * (typeof a === 'number' ? a - Number(b) : collator.compare(a, String(b)));
      })
      .map(({ row }) => row);
}

function sortBy(sort: string | undefined): void {
  setQuery({ sort, after: undefined });
}

/** The heading of a column. Clicks choose one direction, then the other, then the list's own order. */
export function SortButton<T>({ sort, children }: { sort: Sorting<T>; children: ComponentChildren }): JSX.Element {
  const direction = directionOf(sort);
  const orders = sort.startsDescending ? [`-${sort.name}`, sort.name] : [sort.name, `-${sort.name}`];
  const next = orders[orders.indexOf(route.value.query.get('sort') ?? '') + 1];
  return (
    <button type="button" class="sort" onClick={() => sortBy(next)}>
      {children}
      <Icon name={direction === undefined ? 'sort' : direction === 'ascending' ? 'up' : 'down'} />
    </button>
  );
}

/** The choice of the order on a phone, where tables have no headings. */
export function SortSelect<T>({ columns }: { columns: readonly SortedColumn<T>[] }): JSX.Element | null {
  const choices = columns.flatMap(({ title, sort }) =>
    sort === undefined
      ? []
      : [
          [sort.name, t.ascending(title)],
          [`-${sort.name}`, t.descending(title)],
        ],
  );
  if (choices.length === 0) return null;
  return (
    <label class="sort-select">
      <span>{t.sortBy}</span>
      <select value={route.value.query.get('sort') ?? ''} onChange={(event) => sortBy(event.currentTarget.value)}>
        <option value="">{t.defaultOrder}</option>
        {choices.map(([value, text]) => (
          <option key={value} value={value}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}
