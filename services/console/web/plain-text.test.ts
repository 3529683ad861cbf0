import { expect, it } from 'vitest';
import { inPlainWords } from './plain-text.ts';

it.each([
  [
    'its limit max_running is 1; change it with "lts queue limit reports --max-running N"',
    'its limit max_running is 1',
  ],
  ['run 01a2d559-2953-7000-8a05-d559bfd2ffd2 of type sync began', 'run of type sync began'],
  ['status 400: {"code":7,"error":"no card","field":"iban"}', 'status 400: code: 7, error: no card, field: iban'],
  ['the disk fills; free disk space', 'the disk fills; free disk space'],
])('words %s', (text, expected) => expect(inPlainWords(text)).toBe(expected));
