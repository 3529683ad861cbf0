import type { Column } from './columns.ts';
import type { Output } from './output.ts';

/** One page of a list. */
export interface Page<T> {
  items: readonly T[];
  next_page_token: string;
}

/** Paging fields of a request. */
export interface PageRequest {
  page_size: number;
  page_token: string;
}

/** Maximum rows per call. */
const maxPageSize = 1_000;

/** Prints a list of a server page by page, up to the limit, and returns the number of entries. */
export async function printPages<T>(
  output: Output,
  { columns, limit, toData }: { columns: readonly Column<T>[]; limit: number; toData?: (item: T) => unknown },
  read: (request: PageRequest) => Promise<Page<T>>,
): Promise<number> {
  let count = 0;
  let token = '';
  await output.list(
    columns,
    async (add) => {
      do {
        const page = await read({ page_size: Math.min(limit - count, maxPageSize), page_token: token });
        await add(page.items);
        count += page.items.length;
        token = page.next_page_token;
      } while (token !== '' && count < limit);
    },
    toData,
  );
  if (token !== '') output.message('there are more; see --limit');
  return count;
}
