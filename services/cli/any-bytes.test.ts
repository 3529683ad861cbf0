import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { UnknownEncoding } from '../../shared/text/read-text.ts';
import { warningsOf } from './commands/crontab/entry-warnings.ts';
import { jobFromEntry } from './commands/crontab/job-from-entry.ts';
import { crontabText, readCrontab } from './commands/crontab/read-crontab.ts';
import { readDefinitions } from './commands/definitions/read-definitions.ts';
import { checkFile } from './job-input/job-file.ts';
import { UsageError } from './usage-error.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-bytes-'));
const file = join(folder, 'input');
afterAll(() => rmSync(folder, { recursive: true }));

const samples = {
  crontab: String.raw`# backup
SHELL=/bin/bash
CRON_TZ = "Europe/Lisbon"
*/5 1-3,7 * jan-mar mon /opt/a.sh "x" > /dev/null 2>&1 &
-0~30 4 1 * * root -n mail -s 10\% joe%Hello%%you
@daily cd /srv && make
`,
  csv: `task_id,node_group,priority,trigger_time,payload_json,ext_params.day,script,cron_expression
a,g,5,2030-01-01 00:00:00Z,"{""n"":2064875200729235458}",monday,,
b,g,,,,"x
y","{""program"":""sh"",""arguments"":[""-c""]}",0 3 * * *
`,
  json: `{"task_id":"a","node_group":"g","payload_json":{"n":2064875200729235458},"retry_policy":{"law":"LIST","delays":[1]}}
{"task_id":"b","node_group":"g","workflow":{"steps":[{"name":"s","job":{"payload":"aGk="}},{"name":"t","job":{},"after":["s"]}]}}
`,
  yaml: `x-base: &base { node_group: g, cron_expression: '0 3 * * *' }
groups: [{ node_group: g, max_running: 4 }]
---
x-base: &base { node_group: g, repeat_interval: 60000, daily_window: { from: '09:00', to: '17:00' } }
jobs:
  - <<: *base
    task_id: 007
    payload_json: { n: 2064875200729235458, l: [1.5, true] }
    workflow:
      steps:
        - { name: a, job: { script: { program: sh, arguments: [30], environment: { A: (hidden) } } } }
        - name: b
          job: { web_call: { url: 'http://a', expected_status: 200 }, payload_text: x }
          after: [{ step: a, conditions: [{ path: n, equals: 1 }] }]
`,
};

/** Pieces that mean something to one of the readers. */
const pieces =
  String.raw`" ' , ; : - = % \ * @ & # ? | > { } [ ] ~ / 0 -1 1e999 .nan null true <<: *base &base !!set !!omap !!binary !!pairs !!timestamp --- %YAML sep= __proto__ constructor jobs: steps`
    .split(' ')
    .concat(' ', '\t', '\n', '\r', '\0', '\u00a0', '\u2028', '\ufeff', '😀');

/** Random bytes, or a sample with some of its bytes replaced: these get further into a reader. */
function bytesLike(sample: string): fc.Arbitrary<Buffer> {
  const inserted = fc.oneof(
    {
      weight: 8,
      arbitrary: fc.array(fc.constantFrom(...pieces), { maxLength: 3 }).map((each) => Buffer.from(each.join(''))),
    },
    { weight: 1, arbitrary: fc.uint8Array({ maxLength: 3 }) },
  );
  const edit = fc.tuple(fc.noBias(fc.nat(sample.length)), fc.nat(12), inserted);
  const edited = fc
    .array(edit, { minLength: 1, maxLength: 3 })
    .map((edits) =>
      edits.reduce<Buffer>(
        (bytes, [at, dropped, piece]) => Buffer.concat([bytes.subarray(0, at), piece, bytes.subarray(at + dropped)]),
        Buffer.from(sample),
      ),
    );
  return fc.oneof(
    { weight: 9, arbitrary: edited },
    { weight: 1, arbitrary: fc.uint8Array().map((bytes) => Buffer.from(bytes)) },
  );
}

/** Reads a crontab as the command does. Each line that is no entry has its reason. */
function readAsCrontab(bytes: Buffer): void {
  for (const isSystem of [false, true])
    for (const entry of readCrontab(crontabText(bytes), isSystem).entries) {
      warningsOf(entry);
      try {
        jobFromEntry(entry, { group: 'g', zone: 'UTC', user: '', node: 'n' });
      } catch (error) {
        if (!(error instanceof LtsError)) throw error;
      }
    }
}

describe('any bytes give a result, or a refusal with a line', () => {
  it.each<[string, string, (bytes: Buffer) => unknown]>([
    ['a crontab', samples.crontab, readAsCrontab],
    ['CSV', samples.csv, () => checkFile(file)],
    ['JSON lines', samples.json, () => checkFile(file)],
    ['a JSON list', `[${samples.json.replace('\n', ',\n')}]`, () => checkFile(file)],
    ['definitions', samples.yaml, () => readDefinitions([file])],
  ])('as %s', async (_name, sample, read) => {
    const refusalOf = async (bytes: Buffer): Promise<string | undefined> => {
      writeFileSync(file, bytes);
      try {
        await read(bytes);
        return undefined;
      } catch (error) {
        if (error instanceof UsageError || error instanceof UnknownEncoding) return error.message;
        throw error;
      }
    };
    expect(await refusalOf(Buffer.from(sample))).toBeUndefined();
    const hasLine = async (bytes: Buffer): Promise<void> => {
      expect((await refusalOf(bytes)) ?? 'line 1').toMatch(/\bline \d|input:\d/);
    };
    await fc.assert(fc.property(bytesLike(sample), hasLine), { seed: 1, numRuns: 400 });
  });
});
