import { expect, it } from 'vitest';
import { encodeJob } from '../../../../shared/grpc/codecs/job-codec.ts';
import { TextSearch } from './text-search.ts';

it.each([
  ['müller', 'Invoice for MÜLLER'],
  ['müller', 'Mu\u0308ller'],
  ['müller', '{"name":"M\\u00DCLLER"}'],
  ['张三', '{"name":"\\u5f20\\u4e09"}'],
  ['😀', '"\\ud83d\\ude00"'],
  ['acme/42', '"acme\\/42"'],
  ['C:\\ubeef', 'c:\\ubeef\\x'],
  ['STRASSE', 'Straße'],
  ['istanbul', 'İstanbul'],
  ['ΟΣ', 'ΚΟΣΜΟΙ'],
])('finds %s in %s', (wanted, text) => {
  expect(new TextSearch(wanted).isIn('other', text)).toBe(true);
});

it.each(['a%', 'a_c', 'a.c', 'a*', 'cd'])('takes %s literally, and within one text', (wanted) => {
  expect(new TextSearch(wanted).isIn('abc', 'def')).toBe(false);
});

it('looks at the payload and parameters of a job, never at its secrets', () => {
  const job = encodeJob({
    payload: Buffer.from([0xff, 0, ...Buffer.from('order 7')]),
    ext_params: { customer: 'acme' },
    script: { program: 'sh', environment: { KEY: 'secret' } },
  });
  const found = ['order 7', 'customer=acme', 'secret'].map((text) => new TextSearch(text).isInJob(job));
  expect(found).toEqual([true, true, false]);
  expect(new TextSearch('a').isInJob(Buffer.alloc(0))).toBe(false);
});
