import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { directionOf, SortButton, type Sorting } from '../lists/sort.tsx';

/** A column of a table. Its name is also its class, which gives it its width. */
export interface Column<T> {
  name: string;
  title: string;
  /** A second line of the heading. */
  note?: string;
  /** Makes the heading a button that chooses the order. The page sorts the rows, with `chosenOrder`. */
  sort?: Sorting<T>;
  cell: (row: T) => ComponentChildren;
}

/** Number of rows that fit on a screen. They are rendered first, and the others right after. */
const firstRenderRows = 40;

/** A table whose rows are links. On a phone its style puts a row into two lines. */
export function Table<T>(props: {
  label: string;
  class: string;
  columns: readonly Column<T>[];
  rows: readonly T[];
  keyOf: (row: T) => string;
  /** Returns the CSS class of a row, to mark those that need attention. */
  classOf?: (row: T) => string;
}): JSX.Element {
  const [showsAll, setShowsAll] = useState(props.rows.length <= firstRenderRows);
  useEffect(() => {
    const timer = setTimeout(() => setShowsAll(true));
    return () => clearTimeout(timer);
  }, []);
  return (
    <div class={`table ${props.class}`} role="table" aria-label={props.label}>
      <div class="row head" role="row">
        {props.columns.map(({ name, title, note, sort }) => (
          <div key={name} class={`cell ${name}`} role="columnheader" aria-sort={directionOf(sort)}>
            {sort ? <SortButton sort={sort}>{title}</SortButton> : title}
            {note && <small>{note}</small>}
          </div>
        ))}
      </div>
      {(showsAll ? props.rows : props.rows.slice(0, firstRenderRows)).map((row) => (
        <div key={props.keyOf(row)} class={`row ${props.classOf?.(row) ?? ''}`} role="row" data-row>
          {props.columns.map(({ name, title, cell }) => (
            <div key={name} class={`cell ${name}`} role="cell" data-title={title}>
              {cell(row)}
            </div>
          ))}
        </div>
      ))}
    </div>
  );
}
