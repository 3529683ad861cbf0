import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { sized } from '../../../../test/kit/sized.ts';
import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import { readDefinitions } from './read-definitions.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-definitions-'));
const file = join(folder, 'jobs.yaml');
afterAll(() => rmSync(folder, { recursive: true }));

function jobsOf(text: string): Job[] {
  writeFileSync(file, text);
  return readDefinitions([file]).jobs;
}

const named = 'task_id: a, node_group: g, cron_expression: 0 0 * * *';
const job = (fields: string): string => `jobs:\n- {${named}, ${fields}}\n`;

describe('a file of definitions', () => {
  it.each([
    ['CR as its line end', `# nightly\rjobs: [{${named}}]\r`],
    ['a payload without a value', job('payload_text: null')],
    ['a last ---', `jobs: [{${named}}]\n---\n`],
    ['a document of comments', `---\n# nothing yet\n---\njobs: [{${named}}]\n`],
    ['an alias as its list', `x-all: &all [{${named}}]\njobs: *all\n`],
    [
      'merges, of which own and earlier fields win',
      `x-a: &a {${named}}\nx-b: &b {task_id: b, node_group: h}\njobs: [{task_id: a, <<: [{node_group: g}, *b, *a]}]`,
    ],
  ])('is read with %s', (_name, text) => {
    expect(jobsOf(text)).toMatchObject([{ task_id: 'a', node_group: 'g', cron_expression: '0 0 * * *' }]);
  });

  it.each<[string, Job]>([
    [
      'web_call: {url: "http://a", expected_status: 200, expected_text: true}',
      { web_call: { expected_status: '200', expected_text: 'true' } },
    ],
    [
      'script: {program: true, arguments: [30, 007, 1.10, 0x1F]}',
      { script: { program: 'true', arguments: ['30', '007', '1.10', '0x1F'] } },
    ],
    ['priority: &n 010, ext_params: {007: *n}', { priority: 10, ext_params: { '007': '010' } }],
    [
      'sharding: {parameters: [1, 2]}, followers: [2026]',
      { sharding: { parameters: ['1', '2'] }, followers: ['2026'] },
    ],
    [
      'workflow: {steps: [{name: 1, job: {type: t}}, {name: 2, job: {type: t}, after: [1]}]}',
      { workflow: { steps: [{ name: '1' }, { name: '2', after: [{ step: '1' }] }] } },
    ],
  ])('keeps as text what a field takes as text: %s', (fields, expected) => {
    expect(jobsOf(job(fields))).toMatchObject([expected]);
  });

  it('reads a number in quotes in jobs, limits and entries of the catalog', () => {
    const group = 'groups: [{node_group: g, max_running: "3", keys: {"7": {starts_per_second: "0.5"}}}]';
    const rule = 'alerts: [{name: r, on: FAILED, min_count: "4", to: c}]';
    writeFileSync(file, `${job('max_retry_times: "2"')}${group}\n${rule}`);
    expect(readDefinitions([file])).toMatchObject({
      jobs: [{ max_retry_times: 2 }],
      groups: [{ limits: { max_running: 3 }, keys: new Map([['7', { starts_per_second: 0.5 }]]) }],
      entries: [{ value: { min_count: 4 } }],
    });
  });

  it('keeps the digits of numbers in payloads', () => {
    const [read] = jobsOf(
      job('payload_json: [2064875200729235458, 0x7FFFFFFFFFFFFFFF, +.12345678901234567890123, 1e400, 1.50, true]'),
    );
    expect(String(read?.payload)).toBe(
      '[2064875200729235458,9223372036854775807,0.12345678901234567890123,1e400,1.5,true]',
    );
  });

  it('keeps the members of an ordered map in a payload', () => {
    const [read] = jobsOf(job('payload_json: [!!omap [b: 1, a: 2], !!pairs [a: 1, a: 2]]'));
    expect(String(read?.payload)).toBe('[[{"b":1},{"a":2}],[{"a":1},{"a":2}]]');
  });

  it.each(['2026', 'true'])('does not take the payload %s for base64', (value) => {
    expect(() => jobsOf(job(`payload: ${value}`))).toThrow('give plain text as payload_text');
  });

  it('lets a thousand steps share an anchor', () => {
    const steps = Array.from({ length: 1_000 }, (_, index) => `{name: s${index}, job: *work}`);
    const [read] = jobsOf(`x-work: &work {type: t}\n${job(`workflow: {steps: [${steps.join()}]}`)}`);
    expect(read?.workflow?.steps).toHaveLength(1_000);
  });

  /** The shorter it is, the more values the reader visits before it reaches the limit. */
  const word = 'a'.repeat(sized(1_000, 1));
  const doubling = (use: (alias: string) => string): string =>
    Array.from({ length: 60 }, (_, level) => `x-${level + 1}: &a${level + 1} ${use(`*a${level}`)}`).join('\n');

  it.each([
    ['jobs:\n- cron_expression: */5 * * * *\n', ':2: a text that begins with * needs quotes: "*/5 * * * *"'],
    ['jobs:\n- cron_expression: * * * * *\n', ':2: a text that begins with * needs quotes: "* * * * *"'],
    ['jobs:\n- {cron_expression: @daily, type: t}\n', ':2: a text that begins with @ needs quotes: "@daily"'],
    ['x-a: &base {}\njobs:\n- <<: *bsae\n', ':3: *bsae names no anchor &bsae above it'],
    ['jobs:\n- task_id: a\n  task_id: b\n', ':3: task_id is given twice'],
    ['jobs:\n- task_id:\u00a0a\n  type: t\n', ':2: the line has a no-break space'],
    ['jobs: []\njobs: []\n', ':2: jobs is given twice'],
    [job('payload_json: .inf'), ':2: JSON has no number .inf'],
    [job('payload_json: &self [*self]'), ':2: the entry has more than 500 lists and objects in each other'],
    [
      job(`payload_json: ${'['.repeat(20_000)}${']'.repeat(20_000)}`),
      ':2: the file has more than 500 lists and objects',
    ],
    [
      `x-0: &a0 ${word}\n${doubling((alias) => `[${alias}, ${alias}]`)}\n${job('payload_json: *a60')}`,
      /:\d+: with its aliases written out, the file has more than 64 MiB/,
    ],
    [
      `x-0: &a0 {${word}: 1}\n${doubling((alias) => `{<<: [${alias}, ${alias}]}`)}\n${job('ext_params: *a60')}`,
      /:\d+: with its aliases/,
    ],
  ])('is refused with line and cause (%#)', (text, cause) => {
    expect(() => jobsOf(text)).toThrow(typeof cause === 'string' ? file + cause : cause);
  });

  it('is refused above 4 MiB without being read', () => {
    writeFileSync(file, '');
    truncateSync(file, 3e9);
    expect(() => readDefinitions([file])).toThrow(`${file} has more than 4 MiB`);
  });
});
