import { parse } from 'csv-parse/sync';
import { expect, it } from 'vitest';
import { csvLine } from './csv.ts';

it('writes rows that come back as they were', () => {
  const rows = [
    ['invoice/8812', 'two\nlines, and "quotes"', '发票；一', ' spaces ', ''],
    ['a;b', "it's", 'x\r\ny', '0012', 'end\\'],
  ];
  expect(parse(rows.map(csvLine).join(''))).toEqual(rows);
});

it('marks texts that a spreadsheet would run, but no numbers', () => {
  expect(csvLine(['=1+1', '+49 30', '-x', '@SUM(A1)', '\t=1', '＝1', -5, 'a=b'])).toBe(
    "'=1+1,'+49 30,'-x,'@SUM(A1),'\t=1,'＝1,-5,a=b\r\n",
  );
});
