import { expect, it } from 'vitest';
import { formatRows } from './columns.ts';
import { formatRecord } from './output.ts';
import { printableWithColours } from './printable.ts';

it('lets no text of a job move the cursor or rename the terminal', () => {
  const text = 'failed\r\u001b[2Kok\u001b]0;title\u0007\u009b';
  const shown = String.raw`failed\x0d\x1b[2Kok\x1b]0;title\x07\x9b`;
  expect(formatRows({ head: ['message'], rows: [[text]] })).toBe(`message\n${shown}`);
  expect(formatRecord([['message', `${text}\r\n\tat 导出`]])).toBe(`message  ${shown}\r\n\tat 导出`);
  expect(printableWithColours(`\u001b[1;31m${text}`)).toBe(`\u001b[1;31m${shown}\u001b[0m`);
});
