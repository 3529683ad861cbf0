import { describe, expect, it } from 'vitest';
import { commonText } from '../../../../shared/problems/common-text.ts';
import { causeOf } from './failure-cause.ts';

/** The message of a Python script that has printed a line and then failed. */
const traceback = (printed: string, error: string): string =>
  `exit code 1\n${printed}\nTraceback (most recent call last):\n  File "/tmp/script", line 3, in <module>\n    main()\n${error}`;
const ofNode = (error: string): string => `exit code 1\n${error}\n    at main (a.js:1:2)\n\nNode.js v24.1.0`;

const same: [string, string, string][] = [
  ['numbers', 'timeout after 3001 ms', 'timeout after 2.5 ms'],
  ['ids', 'order 0190163d-8694-739b-aea5-966c26f8ad91 is gone', 'order 0190163e-0000-7000-8000-000000000000 is gone'],
  [
    'hashes',
    'no commit 9fceb02d0ae598e95dc970b74767f19372d61af8',
    'no commit 1a410efbd13591db07496601ebc7a059dd55cfe9',
  ],
  ['addresses', 'connect ECONNREFUSED 10.0.0.1:5432', 'connect ECONNREFUSED 10.0.17.2:6432'],
  ['e-mail addresses', 'SMTP refused bob@example.com', 'SMTP refused li.na+账单@例子.example.org'],
  ['links', 'GET https://api.example.com/v1/a?b=1 gave 503', 'GET http://localhost/x gave 503'],
  ['quoted names', 'relation "orders_1" does not exist', 'relation "customers" does not exist'],
  ['single quotes', "no such table: 'a'", "no such table: 'it is b'"],
  ['Chinese quotes', '找不到“订单一”', '找不到“客户”'],
  ['stacks', 'TypeError: x is null\n    at run (a.js:1:2)', 'TypeError: x is null\n    at other (b.js:3:4)'],
  ['request ids of Stripe', 'card declined (req_Hn3kQx9ZbT2mVw)', 'card declined (req_NsKpQwErTyUiOp)'],
  ['request ids of S3', 'Access Denied; Request ID: 4442587FB7D0A2F9', 'Access Denied; Request ID: XQWRTZPMNBVCSDFG'],
  ['ULIDs', 'no order 01ARZ3NDEKTSV4RRFFQ69G5FAV', 'no order 01BX5ZZKBKACTAV9WEVGEMMVRZ'],
  ['the shard that met them', '1 of 6 shards failed\n2 (Faro: south): disk full\n3: other', 'disk full'],
  ['the step that met them', '1 of 2 steps failed\nload: 2 of 9 items failed; 4: disk full', 'disk full'],
  [
    'what a script printed first',
    traceback('Lisbon', "KeyError: 'a'"),
    traceback('Faro '.repeat(500), "KeyError: 'b'"),
  ],
  ['the shard whose script failed', '1 of 20 shards failed\n2: exit code 1', '1 of 20 shards failed\n13: exit code 1'],
  ['the order that met a status', 'order 404 got status code 503', 'order 500 got status code 503'],
  ['counts and times of three digits', 'response timeout: 500 ms, 404 rows', 'response timeout: 450 ms, 512 rows'],
  ['counts of rows', 'the query returned 404 rows', 'the query returned 512 rows'],
  ['postal codes', 'no city for the code 101', 'no city for the code 402'],
  ['blanks', 'disk  full', 'disk full\n\n'],
];

describe('the cause of a failure', () => {
  it.each(same)('is the same for messages that differ in %s', (_what, one, other) => {
    expect(causeOf({ state: 'FAILED', message: one })).toBe(causeOf({ state: 'FAILED', message: other }));
  });

  it('differs where the words do', () => {
    const words = [
      "can't open the file",
      "can't read the file",
      'disk full',
      'facade',
      'Kunde fehlt',
      'connect ETIMEDOUT',
      'Http2SessionError',
      'Http2StreamError',
      'ERR_HTTP2_INVALID_SESSION',
      'ERR_HTTP2_INVALID_STREAM',
      'no column user_preferences',
      'no column user_permissions',
      '1 of 2 steps failed\nload: out of memory',
      '1 of 2 steps failed\nload: no such file',
    ];
    expect(new Set(words.map((message) => causeOf({ state: 'FAILED', message }))).size).toBe(words.length);
    expect(commonText("it isn't there, and it won't come")).toBe("it isn't there, and it won't come");
  });

  it('differs by the status of a call, and by the exit code and the error of a script', () => {
    const messages = [
      'status 401',
      'status 500',
      'status 500\nout of memory',
      'exit code 1',
      'exit code 137',
      traceback('start', "KeyError: 'a'"),
      traceback('start', 'ZeroDivisionError: division by zero'),
      ofNode('TypeError: x is null'),
      ofNode('Error: connect ECONNREFUSED'),
      'exit code 1\nstart\n0 errors\ncp: disk full',
      'exit code 1\nstart\n0 errors\ncp: no such file',
      '1 of 2 steps failed\nload: exit code 1',
      '1 of 2 steps failed\nbill: exit code 1',
    ];
    expect(new Set(messages.map((message) => causeOf({ state: 'FAILED', message }))).size).toBe(messages.length);
  });

  it.each([
    ['Request failed with status code #', 503, 400],
    ['SMTP #', 421, 550],
    ['Stripe returned #', 503, 402],
    ['got # from the bank', 503, 429],
    ['Error: #-4.7.0 try again', 421, 451],
    ['HTTP Error #: no', 429, 500],
    ['unexpected reply HTTP/1.1 #', 404, 502],
    ['HTTPError: # Error for url: https://example.com/a', 403, 503],
    ['gateway said {"statusCode":#}', 402, 500],
    ["SMTPDataError: (#, b'no')", 421, 554],
    ['请求失败，状态码：#', 401, 500],
  ])('differs by the status code in %s', (form, ...codes) => {
    const [one, other] = codes.map((code) => causeOf({ state: 'FAILED', message: form.replace('#', String(code)) }));
    expect(one).not.toBe(other);
  });

  it('is the loss of a worker, whichever it was', () => {
    const lost = ['worker a (1) was lost', 'worker b (2) was lost'].map((message) =>
      causeOf({ state: 'LOST', message }),
    );
    expect(lost[0]).toBe(lost[1]);
  });

  it('is found at once in a message that is made of quotes, digits or slashes', () => {
    for (const text of ['"', "'", '1.', 'a://', 'f0']) commonText(text.repeat(1_000_000));
    expect(commonText('1.'.repeat(1_000_000)).length).toBeLessThan(1_000);
  });
});
