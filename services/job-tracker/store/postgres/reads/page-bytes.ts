import { pageBytes, rowBytes } from '../../page.ts';

/** Limits the rows of a select to the size of a page. The server does not even send the others. */
export function byteLimited(select: string, texts: string | readonly string[], order: string): string {
  const sizes = [texts].flat().map((text) => `octet_length(coalesce(q.${text}, ''))`);
  return `SELECT * FROM (
    SELECT q.*, coalesce(sum(${rowBytes} + ${sizes.join(' + ')}) OVER (ORDER BY ${order} ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING), 0) AS bytes
    FROM (${select}) q) r WHERE r.bytes < ${pageBytes} ORDER BY ${order}`;
}
