import { pageBytes, rowBytes } from '../../page.js';

/** Limits the rows of a select to the size of a page. The server does not even send the others. */
export function byteLimited(select: string, text: string, order: string): string {
  return `SELECT * FROM (
    SELECT q.*, coalesce(sum(${rowBytes} + octet_length(coalesce(q.${text}, ''))) OVER (ORDER BY ${order} ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING), 0) AS bytes
    FROM (${select}) q) r WHERE r.bytes < ${pageBytes} ORDER BY ${order}`;
}
