import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { jobFieldNames } from '../../../shared/job/job-fields.ts';
import { batchesOf, checkFile } from './job-file.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-csv-'));
const file = join(folder, 'jobs.csv');
afterAll(() => rmSync(folder, { recursive: true }));

async function jobsOf(content: string | Buffer): Promise<Job[]> {
  writeFileSync(file, content);
  await checkFile(file);
  const found: Job[] = [];
  for await (const { jobs } of batchesOf(file)) found.push(...jobs);
  return found;
}

const rows = [
  'task_id,node_group,priority,trigger_time,need_feedback,submit_node_group,payload_text,ext_params.day',
  'a,g,5,2030-01-01T00:00:00Z,TRUE,shop,"x, ""y""\nz",monday',
  '007,g,,1893456000000,,,,',
  '',
  ',,,,,,,',
];
const jobs = [
  {
    task_id: 'a',
    node_group: 'g',
    priority: 5,
    trigger_time: 1_893_456_000_000,
    need_feedback: true,
    submit_node_group: 'shop',
    payload: Buffer.from('x, "y"\nz'),
    ext_params: { day: 'monday' },
  },
  { task_id: '007', node_group: 'g', trigger_time: 1_893_456_000_000 },
];

describe('a CSV file of jobs', () => {
  it('gives jobs the fields of its header, except those whose cells are empty', async () => {
    const found = await jobsOf(rows.join('\n'));
    expect(found).toMatchObject(jobs);
    expect(Object.keys(found[1] ?? {}).toSorted()).toEqual(['instance_id', 'node_group', 'task_id', 'trigger_time']);
  });

  it.each([
    [
      'semicolons',
      (text: string) =>
        text
          .replaceAll('x, ""y""', 'x; ""y""')
          .replaceAll(/,(?! )/g, ';')
          .replace('x; ""y""', 'x, ""y""'),
    ],
    ['a space after each comma', (text: string) => text.replaceAll(/,(?! )/g, ', ')],
    ['a prefix in capitals', (text: string) => text.replace('ext_params.', 'EXT_PARAMS.')],
    ['the line of a spreadsheet', (text: string) => `sep=,\r\n${text}`],
    ['the line of a spreadsheet and spaces', (text: string) => `sep=,\n${text.replaceAll(/,(?! )/g, ', ')}`],
    ['a title and an empty row', (text: string) => `"Jobs for March, 2030",,,\r\n,,,\r\n${text}`],
    ['comments above its header', (text: string) => `# exported on Monday, by Ada\n\n${text}`],
    ['a number as a spreadsheet may format it', (text: string) => text.replace(',5,', ',5.00E+00,')],
    ['a byte-order mark', (text: string) => `\uFEFF${text}`],
    ['UTF-16', (text: string) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ])('is read with %s', async (_name, change) => {
    expect(await jobsOf(change(rows.join('\n')))).toMatchObject(jobs);
  });

  it('keeps a space at the beginning of a cell if the header has none', async () => {
    expect(await jobsOf('task_id,node_group,payload_text\na,g, x')).toMatchObject([{ payload: Buffer.from(' x') }]);
  });

  it.each([
    ['any separator that it declares', 'sep=~\r\ntask_id~node_group\r\na~g'],
    ['a very long header', `ext_params.${'x'.repeat(20_000)},task_id,node_group\n,a,g`],
    ['lines that end in CR', ';;\rtask_id;node_group\ra;g\r'],
  ])('may have %s', async (_name, content) => {
    expect(await jobsOf(content)).toMatchObject([{ task_id: 'a', node_group: 'g' }]);
  });

  it('is refused when an open quote has swallowed more than a job can have', async () => {
    const rest = `b,g,${'x'.repeat(100_000)}\n`.repeat(170);
    // The last line would be refused for its encoding if it were read.
    const content = Buffer.concat([
      Buffer.from(`task_id,node_group,payload_text\na,g,"open\n${rest}`),
      Buffer.alloc(1e6, 'x\n'),
      Buffer.from([0xff]),
    ]);
    await expect(jobsOf(content)).rejects.toThrow('line 2 begins a row of more than 16 MiB, or has an unmatched quote');
  });

  it('may have every field of a job', async () => {
    const values: Record<string, string> = { task_id: 't', node_group: 'g', ext_params: '' };
    const header = jobFieldNames.filter((name) => name !== 'ext_params');
    await expect(
      jobsOf(`${header.join(',')}\n${header.map((name) => values[name] ?? '').join(',')}`),
    ).resolves.toHaveLength(1);
  });

  it.each([
    ['task_id,node_group,prioritiy\na,g,1', 'jobs have no field "prioritiy" (did you mean priority?)'],
    [
      'task_id,node_group,Remarks\na,g,checked',
      'no field "Remarks"; remove the column, or name it "ext_params.Remarks" to give its values to the runner',
    ],
    ['task_id;group\na;g', 'line 1 is the header, and jobs have no field "group"'],
    ['sep=;\nid;group\na;g', 'line 2 is the header, and jobs have no field "id"'],
    ['Task Id,Node Group\na,g', 'jobs have no field "Task Id" (did you mean task_id?)'],
    ['a,g\ntask_id,node_group\nb,g', 'line 1 has several cells, but the header is in line 2'],
    ['Jobs\n\ntask_id;node_group;priority\na;g;high', 'line 4 is not a job: priority is "high"'],
    ['task_id,node_group,trigger_time\na,g,1.89346E+12', 'line 2 has the time "1.89346E+12"'],
    ['task_id,node_group,task_id\na,g,b', 'line 1 has task_id twice'],
    ['task_id,node_group,priority\na,g,1.5', 'line 2 is not a job: priority is "1.5"'],
    [
      'task_id,node_group,payload_text\na,g,"x\ny"\nb,g,Hello, you',
      'line 4 has a value in a column without a name:  you',
    ],
    ['task_id,node_group,payload_json\na,g,hello', 'line 2 has a payload_json that is not JSON: hello'],
    ['task_id,node_group,need_feedback\na,g,yes', 'line 2 is not a job: need_feedback is "yes"'],
    ['task_id,node_group\na,"g\nb,g', 'line 2 has an unmatched quote (")'],
    ['task_id,node_group\na,g\n\nb,the "g"\nc,g', 'line 4 has an unmatched quote'],
    ['sep=,\ntask_id,node_group\na,"g\nh"\nb,"g\nc,g', 'line 5 has an unmatched quote'],
    ['task_id,node_group,priority\n\n\na,g,1\n\nb,g,high', 'line 6 is not a job: priority is "high"'],
    ['task_id,node_group,trigger_time\na,g,20.12.2026 05:00', 'write it with its zone, such as 2026-12-31T23:00:00Z'],
  ])('refuses %s', async (content, message) => {
    await expect(jobsOf(content)).rejects.toThrow(message);
  });
});
