import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { z } from 'zod';
import { Scheduler } from '../../../services/embedded/index.ts';
import { runOnce } from '../../../services/embedded/testing.ts';
import { type NamedPart, Outcome, type Runner } from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';
import { played } from '../../kit/played.ts';

const job = { task_id: 'month', node_group: 'g', type: 'month' };
const double = jobType({ type: 'double', node_group: 'g', payload: z.number() });
const month = jobType({ type: 'month', node_group: 'g', payload: z.array(z.number()) });
const runners = {
  ...double.runner((number) => 2 * number),
  ...month.runner(async (numbers, { runParts }) => {
    const { failed } = await runParts('check', [{ name: 'check', ...double.step(0) }]);
    const { results } = await runParts(
      'double',
      numbers.map((number) => ({ name: `n${number}`, ...double.step(number) })),
    );
    const all = [failed];
    for await (const { result } of results()) all.push(Number(result));
    return all;
  }),
};

it('a typed runner runs typed parts on a test scheduler', async () => {
  const lts = await played({ workers: [{ nodeGroup: 'g', runners }] });
  expect((await lts.client.run(month.job([3, 1]))).message).toBe('[0,6,2]');
});

it('runOnce reports each batch with its own results', async () => {
  const { message, parts } = await runOnce(runners, month.job([3, 1, 3]), { partResults: [new Error('no'), 7, 8] });
  expect([message, parts.map(({ taskId }) => taskId)]).toEqual(['[1,7,8]', ['check', 'n3', 'n1']]);
});

it.each<[string, Runner, boolean?]>([
  ['has no name', ({ runParts }) => runParts('a', [{} as NamedPart])],
  ['the name of a batch', ({ runParts }) => runParts('', [])],
  ['belongs to batch a', ({ runParts }) => runParts('a', [{ name: 'x' }]).then(() => runParts('b', [{ name: 'x' }]))],
  ['leave thread out', ({ runParts }) => runParts('a', []), true],
])('runOnce refuses a batch as a worker does: %s', async (text, run, thread = false) => {
  expect((await runOnce({ month: { run, thread } }, job)).message).toContain(text);
});

it('a retry runs a failed part with its hidden values, although the runner gives it no more', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-batches-'));
  const [input, output] = [join(folder, 'input'), join(folder, 'output')];
  const code = 'fs.appendFileSync(process.env.OUTPUT, fs.readFileSync(process.env.INPUT))';
  const script = { program: process.execPath, arguments: ['-e', code], environment: { INPUT: input, OUTPUT: output } };
  const rows = [{ name: 'export', script }];
  const run: Runner = async ({ runParts }) => (await runParts('export', rows.splice(0))).failed && Outcome.failed('no');
  const workers = [{ nodeGroup: 'g', runners: { month: run }, allow: { programs: [process.execPath] } }];
  const lts = await Scheduler.start({ dataDir: folder, workers });
  onTestFinished(() => lts.drain().finally(() => rmSync(folder, { recursive: true, force: true })));
  const first = { node_group: 'g', instance_id: (await lts.client.submit(job)).instance_id };
  await lts.client.wait(first).catch(() => undefined);
  writeFileSync(input, 'exported');
  const { jobs } = await lts.client.retry({ ...first, only_failed: true });
  await lts.client.wait({ node_group: 'g', instance_id: jobs[0]?.new_instance_id ?? '' });
  expect(readFileSync(output, 'utf8')).toBe('exported');
});
