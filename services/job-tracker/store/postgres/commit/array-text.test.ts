import { expect, it } from 'vitest';
import { arrayText, numbersText } from './array-text.ts';

it('writes texts so that none ends early or becomes two', () => {
  expect(arrayText([])).toBe('{}');
  expect(arrayText([''])).toBe('{""}');
  expect(arrayText(['a,b', 'NULL', '}', 'say "x"', 'c:\\d', ' '])).toBe(
    '{"a,b","NULL","}","say \\"x\\"","c:\\\\d"," "}',
  );
});

it('writes numbers as they are, wrong ones too, which the server refuses', () => {
  expect(numbersText([])).toBe('{}');
  expect(numbersText([1, -2, 1.5, Number.NaN])).toBe('{1,-2,1.5,NaN}');
});
