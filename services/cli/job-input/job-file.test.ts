// Needs Linux or macOS: it makes a pipe with mkfifo.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import type { Job } from '../../../shared/grpc/generated/lts/v1/Job.ts';
import { batchesOf, checkFile } from './job-file.ts';
import { rereadable } from './lines.ts';
import { ValueSplitter } from './value-splitter.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-jobs-'));
const file = join(folder, 'jobs.jsonl');
afterAll(() => rmSync(folder, { recursive: true }));

async function batches(content: string): Promise<Job[][]> {
  writeFileSync(file, content);
  await checkFile(file);
  const found: Job[][] = [];
  for await (const { jobs } of batchesOf(file)) found.push(jobs);
  return found;
}

const jobsOf = async (content: string): Promise<Job[]> => (await batches(content)).flat();

/** All fields of a schedule, as lines have them: of a cron expression, of a repeat, of a window. */
const firings = [
  {
    cron_expression: '0 0 3 * * ?',
    cron_dialect: 'CRON_DIALECT_QUARTZ',
    time_zone: 'Europe/Berlin',
    dst_gap: 'DST_GAP_POLICY_SKIP',
    dst_overlap: 'DST_OVERLAP_POLICY_SECOND',
    rely_on_prev_cycle: false,
    misfire_policy: { action: 'MISFIRE_ACTION_FIRE_ALL', threshold: 1, newest: 2, window: 3 },
    start_time: 1,
    end_time: 4_000_000_000_000,
  },
  {
    repeat_interval: 1_000,
    repeat_count: -1,
    repeat_mode: 'REPEAT_MODE_FIXED_DELAY',
    blocking_policy: { strategy: 'BLOCKING_STRATEGY_SERIAL', limit: 3 },
  },
  { repeat_interval: 1_000, daily_window: { from: '09:00', to: '17:00', weekdays: [1, 7] } },
];

describe('a file of jobs', () => {
  it('reads times in ISO 8601 if they are exact', async () => {
    const line = (time: string): string => JSON.stringify({ task_id: 't', node_group: 'g', trigger_time: time });
    expect(await jobsOf(line('2027-01-01T00:00:00+01:00'))).toMatchObject([
      { trigger_time: Date.UTC(2026, 11, 31, 23) },
    ]);
    for (const time of ['2027-01-01', '2027-01-01T00:00:00', '2027-02-30T00:00:00Z'])
      await expect(jobsOf(line(time))).rejects.toThrow('trigger_time is not an exact moment');
    const period = { from: '2027-01-01T00:00:00Z', until: '2027-02-01T00:00:00Z' };
    expect(await jobsOf(JSON.stringify({ task_id: 't', node_group: 'g', data_period: period }))).toMatchObject([
      { data_period: { from: Date.UTC(2027, 0), until: Date.UTC(2027, 1) } },
    ]);
  });

  it('knows every field of a schedule', async () => {
    const jobs = firings.map((firing) => ({ task_id: 't', node_group: 'g', ...firing, type: 'x' }));
    expect(await jobsOf(jobs.map((job) => JSON.stringify(job)).join('\n'))).toMatchObject(jobs);
  });

  it('reads the jobs of a YAML file, also in the steps of a workflow', async () => {
    const steps = '[{ name: a, job: { type: load, payload_text: x } }, { name: b, job: { type: check }, after: [a] }]';
    const text = `# nightly\njobs:\n  - { task_id: n, node_group: g, workflow: { steps: ${steps} } }\n`;
    const [job] = await jobsOf(text);
    expect(job?.workflow?.steps).toMatchObject([{ job: { payload: Buffer.from('x') } }, { after: [{ step: 'a' }] }]);
    await expect(jobsOf('groups:\n  - { node_group: g }\n')).rejects.toThrow('line 2 is a group');
  });

  const payload =
    '{"order":2064875200729235458,"rate":-0.12345678901234567890,"far":1e400,"text":"\\" 12345678901234567890"}';
  const step = `{"steps":[{"name":"a","job":{"type":"t","payload_json":${payload}}}]}`;
  const line = `{"task_id":"a","node_group":"g","payload_json":${payload},"workflow":${step}}`;
  const cell = (text: string): string => `"${text.replaceAll('"', '""')}"`;

  it.each([
    ['JSON lines', line],
    ['a JSON list', `[${line}]`],
    ['CSV', `task_id,node_group,payload_json,workflow\na,g,${cell(payload)},${cell(step)}`],
    ['YAML', `jobs: [${line}]`],
  ])('keeps the digits of long numbers in %s', async (_name, text) => {
    const [job] = await jobsOf(text);
    expect([job?.payload, job?.workflow?.steps?.[0]?.job?.payload].map(String)).toEqual([payload, payload]);
  });

  it.each(['1', '2064875200729235458'])('refuses JSON that is too deep around %s', async (core) => {
    const deep = `${'['.repeat(100_000)}${core}${']'.repeat(100_000)}`;
    await expect(jobsOf(`{"task_id":"a","node_group":"g","payload_json":${deep}}`)).rejects.toThrow(
      /^line 1 .*has more than 500 lists and objects in each other/,
    );
  });

  it('reads jobs with their payload in three forms', async () => {
    const lines = [
      '{"task_id":"a","node_group":"g","payload":"aGk="}',
      '',
      '{"task_id":"b","node_group":"g","payload_text":"hi","priority":1}',
      '{"task_id":"c","node_group":"g","payload_json":{"x":1},"content_type":"application/vnd.x+json"}',
      '{"task_id":"d","node_group":"g","cron_expression":"@daily","misfire_policy":{"action":"MISFIRE_ACTION_SKIP"},"rely_on_prev_cycle":false}',
    ];
    expect(await jobsOf(lines.join('\n'))).toMatchObject([
      { task_id: 'a', payload: Buffer.from('hi') },
      { task_id: 'b', payload: Buffer.from('hi'), content_type: 'text/plain', priority: 1 },
      { task_id: 'c', payload: Buffer.from('{"x":1}'), content_type: 'application/vnd.x+json' },
      {
        task_id: 'd',
        cron_expression: '@daily',
        misfire_policy: { action: 'MISFIRE_ACTION_SKIP' },
        rely_on_prev_cycle: false,
      },
    ]);
  });

  it.each([
    ['not json', 'line 1 is not JSON'],
    ['{"node_group":"g"}', 'line 1 is not a job: task_id is'],
    ['{"task_id":"a","node_group":"g","prioriti":1}', 'prioriti'],
    ['{"task_id":"a","node_group":"g","priority":"high"}', 'priority'],
    ['{"task_id":"a","node_group":"g","priority":1e12}', 'priority'],
    ['{"task_id":"a","node_group":"g","cron_expression":"@daily","cron_dialect":"QUARZ"}', 'cron_dialect is "QUARZ"'],
    ['{"task_id":"a","node_group":"g","cron_expression":"61 * * * *"}', 'the minute is 0 to 59'],
    ['{"task_id":"a","node_group":"g","cron_expression":"@daily","repeat_interval":5}', 'both cron_expression'],
    ['{"task_id":"a","node_group":"g","payload":"a text"}', 'payload is not base64'],
    ['{"task_id":"a","node_group":"g","payload_text":1}', 'payload_text'],
    ['{"task_id":"a","node_group":"g","daily_window":{"from":"09:00","til":"10:00"}}', 'daily_window'],
    ['{"task_id":"a","node_group":"g","payload":"aGk=","payload_text":"x"}', 'more than one payload'],
  ])('refuses %s', async (line, message) => {
    await expect(jobsOf(line)).rejects.toThrow(message);
  });

  it('takes names with and without their prefix, as the library does', async () => {
    const job = {
      task_id: 't',
      node_group: 'g',
      repeat_interval: 1_000,
      repeat_count: 3,
      repeat_mode: 'FIXED_DELAY',
      misfire_policy: { action: 'SKIP' },
      on_worker_loss: 'FAIL',
    };
    expect(await jobsOf(JSON.stringify(job))).toMatchObject([
      {
        repeat_mode: 'REPEAT_MODE_FIXED_DELAY',
        misfire_policy: { action: 'MISFIRE_ACTION_SKIP' },
        on_worker_loss: 'ON_WORKER_LOSS_FAIL',
      },
    ]);
  });

  it('names the line and the path of a wrong value inside an object', async () => {
    const good = { task_id: 't', node_group: 'g' };
    const bad = { ...good, repeat_interval: 60_000, daily_window: { from: '9', to: '10:00' } };
    await expect(jobsOf([good, good, bad].map((job) => JSON.stringify(job)).join('\n'))).rejects.toThrow(
      /^line 3 is not a job: daily_window.from is "9"; give HH:MM/,
    );
  });

  it('prints the first 20 errors', async () => {
    const lines = [
      '{"task_id":"a","node_group":"g"}',
      'x',
      '',
      '{"task_id":"b"}',
      ...Array.from({ length: 20 }, () => '[]'),
    ];
    await expect(jobsOf(lines.join('\n'))).rejects.toThrow(
      /^line 2 is not JSON: x\nline 4 is not a job: node_group is .*\nline 5 .*[\s\S]*\nline 22 .*\nand 2 more$/,
    );
  });

  describe.each([
    ['a list over several lines', (jobs: object[]) => JSON.stringify(jobs, null, 2)],
    ['a list on one line', (jobs: object[]) => JSON.stringify(jobs)],
    ['objects over several lines', (jobs: object[]) => jobs.map((job) => JSON.stringify(job, null, 2)).join('\n')],
    [
      'objects that begin beside their brace',
      (jobs: object[]) => jobs.map((job) => JSON.stringify(job, null, 1).replace(/^\{\n/, '{')).join('\n'),
    ],
    ['a list with a line for each', (jobs: object[]) => `[${jobs.map((job) => JSON.stringify(job)).join(',\n')}]\n`],
  ])('as %s', (_name, write) => {
    const jobs = [
      { task_id: 'a', node_group: 'g', payload_text: '}, {"[' },
      { task_id: 'b', node_group: 'g', ext_params: { 'a\\"]': '\\' }, daily_window: undefined },
      { task_id: 'c', node_group: 'g', retry_policy: { law: 'LIST', delays: [1, 2] } },
    ];

    it('is read', async () => {
      expect(await jobsOf(write(jobs))).toMatchObject([
        { task_id: 'a', payload: Buffer.from('}, {"[') },
        { task_id: 'b', ext_params: { 'a\\"]': '\\' } },
        { task_id: 'c', retry_policy: { delays: [1, 2] } },
      ]);
    });

    it('names the line in which a bad one begins', async () => {
      const bad = write([...jobs, { task_id: 'd' }]);
      const line = bad.slice(0, bad.lastIndexOf('{')).split('\n').length;
      await expect(jobsOf(bad)).rejects.toThrow(`line ${line} is not a job: node_group is undefined`);
    });

    it('is refused when it was cut off', async () => {
      const text = write(jobs).trimEnd();
      await expect(jobsOf(text.slice(0, -1))).rejects.toThrow('the file may have been cut off');
    });
  });

  it('shows from where on a line is not JSON', async () => {
    const job = `{"task_id":"a","node_group":"g","payload_text":"${'x'.repeat(200)}"}`;
    await expect(jobsOf(`${job},\n${job.replace('"node', "'node")}`)).rejects.toThrow(
      /^line 1 is not JSON: .*x; wrong from here on: ,\nline 2 is not JSON: .*; wrong from here on: 'node_group".*$/,
    );
  });

  it.each([
    [{ instance_id: 'i' }, 'a run', 'Ended jobs would run again'],
    [{ schedule_id: 'i' }, 'a schedule', 'A suspended schedule would fire again'],
  ])('says once of a list with %j what of it can be submitted', async (id, shown, warning) => {
    const item = { ...id, job: { task_id: 'a', node_group: 'g' }, state: 'x' };
    await expect(jobsOf(JSON.stringify([item, item], null, 2))).rejects.toThrow(
      new RegExp(`^line 2 is ${shown}, as a list prints it; submit only its job: .*${warning}.*$`),
    );
  });

  it('refuses what follows a list', async () => {
    await expect(jobsOf('[{"task_id":"a","node_group":"g"}]\n{"task_id":"b"}')).rejects.toThrow(
      'line 2 follows the end',
    );
  });

  it('reads a list that is cut anywhere into pieces', () => {
    const values = [{ a: 'x\\"y' }, { b: [1, { c: '}' }] }, 'text, "quoted"', 7];
    const text = JSON.stringify(values);
    for (let cut = 0; cut <= text.length; cut++) {
      const splitter = new ValueSplitter();
      const found = [...splitter.add(text.slice(0, cut)), ...splitter.add(text.slice(cut))];
      splitter.end();
      expect(found.map((value) => JSON.parse(value.text) as unknown)).toEqual(values);
    }
  });

  it('is sent in batches that fit into one call', async () => {
    const line = (values: object): string => JSON.stringify({ task_id: 't', node_group: 'g', ...values });
    const sizes = async (lines: string[]): Promise<number[]> =>
      (await batches(lines.join('\n'))).map((batch) => batch.length);
    expect(await sizes(Array.from({ length: 2_500 }, () => line({})))).toEqual([1_000, 1_000, 500]);
    const payload = Buffer.alloc(1024 * 1024).toString('base64');
    expect(await sizes(Array.from({ length: 7 }, () => line({ payload })))).toEqual([2, 2, 2, 1]);
  });

  it('is counted before anything is sent, and its first schedule is found', async () => {
    const lines = [
      '{"task_id":"a","node_group":"g"}',
      '',
      '{"task_id":"b","node_group":"g","cron_expression":"@daily"}\r',
      '',
    ];
    writeFileSync(file, lines.join('\n'));
    expect(await checkFile(file)).toMatchObject({ count: 2, schedule: { task_id: 'b' } });
  });

  it('may have numbers as texts, in fields that are numbers', async () => {
    const retry_policy = { law: 'LIST', delays: ['1000', '2s'], jitter: '0.5' };
    const step = { name: '1', job: { type: '2', max_retry_times: '1E+00', execution_timeout: '30000', retry_policy } };
    const job = {
      task_id: '007',
      node_group: 'g',
      trigger_time: '1893456000000',
      start_within: '1m',
      ext_params: { priority: '3' },
      payload_json: { priority: '3' },
      workflow: { steps: [step] },
    };
    expect(await jobsOf(JSON.stringify(job))).toMatchObject([
      {
        task_id: '007',
        trigger_time: 1_893_456_000_000,
        start_within: 60_000,
        ext_params: { priority: '3' },
        payload: Buffer.from('{"priority":"3"}'),
        workflow: {
          steps: [
            {
              name: '1',
              job: {
                type: '2',
                max_retry_times: 1,
                execution_timeout: 30_000,
                retry_policy: { delays: [1_000, 2_000], jitter: 0.5 },
              },
            },
          ],
        },
      },
    ]);
  });

  it.each([
    ['max_retry_times', ''],
    ['max_retry_times', '0x10'],
    ['max_retry_times', '1.5'],
    ['execution_timeout', '60.000'],
    ['trigger_time', '1.89346E+12'],
    ['trigger_time', '20301231'],
  ])('does not guess the number in %s from %j', async (field, text) => {
    const job = { task_id: 't', node_group: 'g', [field]: text };
    await expect(jobsOf(JSON.stringify(job))).rejects.toThrow(`${field} is "${text}"; give `);
  });

  it('is YAML although a payload in it has the header of a CSV file', async () => {
    const text = '# nightly\njobs:\n- task_id: t\n  node_group: g\n  payload_text: |\n    task_id,node_group\n';
    expect(await jobsOf(text)).toMatchObject([{ payload: Buffer.from('task_id,node_group\n') }]);
  });

  it('keeps characters whole that are split between two chunks', async () => {
    const text = 'ü€😀'.repeat(50_000);
    const jobs = await jobsOf(JSON.stringify({ task_id: 't', node_group: 'g', payload_text: text }));
    expect(Buffer.from(jobs[0]?.payload ?? '').toString() === text).toBe(true);
  });

  it('may come from a pipe, as that of <(command) in a shell', async () => {
    const pipe = join(folder, 'pipe');
    execFileSync('mkfifo', [pipe]);
    const written = writeFile(pipe, '{"task_id":"a","node_group":"g"}\n');
    const { path, [Symbol.dispose]: remove } = await rereadable(pipe);
    await written;
    expect([await checkFile(path), await checkFile(path)]).toMatchObject([{ count: 1 }, { count: 1 }]);
    remove();
    await expect(checkFile(path)).rejects.toThrow('cannot read');
    expect(await rereadable(file)).toMatchObject({ path: file });
  });

  it('is refused before one endless line fills the memory', async () => {
    writeFileSync(file, Buffer.alloc(17 * 1024 * 1024, 'x'));
    await expect(checkFile(file)).rejects.toThrow('line 1 is longer than 16 MiB');
  });
});
