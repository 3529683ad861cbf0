import { execFile } from 'node:child_process';
import { appendFileSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { type Ended, lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { sourcePath, sources } from '../../harness/import/sources.ts';

// The real commands against a real tracker.

const folder = mkdtempSync(join(tmpdir(), 'lts-import-'));
let tracker: ServiceProcess;
let env: Record<string, string>;

const run = (...args: string[]): Promise<Ended> => lts(args, { cwd: folder, env });

beforeAll(async () => {
  tracker = new ServiceProcess(['job-tracker', '--listen', '127.0.0.1:0', '--data-dir', join(folder, 'tracker')]);
  env = { LTS_TARGET: await tracker.address() };
  await eventually(async () => (await run('schedule', 'list')).code === 0, { what: 'the tracker answers' });
});

afterAll(async () => {
  await tracker.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** Applies files, and returns the distinct outcomes. */
async function applied(...files: string[]): Promise<string[]> {
  const { out, err } = await run('apply', ...files, '-o', 'json');
  expect(err).toBe('');
  return [...new Set((JSON.parse(out) as { outcome: string }[]).map(({ outcome }) => outcome))];
}

async function expectToApplyTwice(text: string): Promise<void> {
  writeFileSync(join(folder, 'imported.yaml'), text);
  expect([await applied('imported.yaml'), await applied('imported.yaml')]).toEqual([['CREATED'], ['UNCHANGED']]);
}

interface Listed {
  state: string;
  job: { task_id: string; payload: string };
}

async function listed(group: string): Promise<Listed[]> {
  return JSON.parse((await run('schedule', 'list', '--group', group, '-o', 'json')).out) as Listed[];
}

it.each(Object.entries(sources))(
  'applies the import of %s twice, and stopped jobs stay stopped',
  async (name, { files, zone }) => {
    const words = ['import', name, ...files.map(sourcePath), '--zone', zone, '--group', name];
    const { out, err } = await run(...words);
    expect(out + err).not.toContain('SECRET');
    await expectToApplyTwice(out);
    const { 'x-report': report } = JSON.parse((await run(...words, '-o', 'json')).out) as {
      'x-report': { task_id: string; suspended: boolean }[];
    };
    const stopped = (await listed(name)).filter(({ state }) => state === 'SCHEDULE_STATE_SUSPENDED');
    expect(stopped).not.toEqual([]);
    expect(stopped.map(({ job }) => job.task_id).toSorted()).toEqual(
      report.flatMap(({ task_id: task, suspended }) => (suspended ? [task] : [])).toSorted(),
    );
  },
);

it('applies an imported calendar twice, and a schedule follows it', async () => {
  const { out } = await run('import', 'calendar', sourcePath('holidays.ics'), '--name', 'work', '--weekend', 'SAT-SUN');
  await expectToApplyTwice(out);
  const words = ['--cron', '0 9 * * *', '--zone', 'Asia/Shanghai', '--calendar', 'work', '--count', '3'];
  const preview = await run('schedule', 'preview', ...words, '--from', '2027-10-01T00:00:00Z');
  expect(preview.out.match(/^2027-\d\d-\d\d/gm)).toEqual(['2027-10-08', '2027-10-09', '2027-10-11']);
});

const columns = 'id,job_group,executor_handler,executor_param,glue_type,job_cron,trigger_status';
const jobsInsert = (params: readonly string[]): string =>
  `INSERT INTO xxl_job_info (${columns}) VALUES ${params
    .map((param, id) => `(${id},1,'h',X'${Buffer.from(param).toString('hex')}','BEAN','0 0 3 * * ?',0)`)
    .join(',\n')};\n`;

it('warns of a job that was stopped after an earlier import', async () => {
  const warnings: string[] = [];
  for (const status of [1, 0]) {
    writeFileSync(join(folder, 'again.csv'), `${columns}\n1,1,h,,BEAN,0 0 3 * * ?,${status}\n`);
    const { out } = await run('import', 'xxl-job', 'again.csv', '--zone', 'UTC', '--group', 'again');
    writeFileSync(join(folder, 'again.yaml'), out);
    warnings.push((await run('apply', 'again.yaml')).err);
  }
  expect(warnings).toEqual(['', expect.stringContaining('again/xxl-1 is suspended in the file, but stays active')]);
});

it('brings each parameter to the tracker as it is', async () => {
  const unit = fc.constantFrom(...Array.from(' \n\n\r\t#:-\'"\\|>a1\0\x85\ufeff\u2028'), '😀', '---', 'null');
  const params = await fc.sample(fc.string({ unit, minLength: 1, maxLength: 30 }), { numRuns: 900, seed: 1 });
  writeFileSync(join(folder, 'texts.sql'), jobsInsert(params));
  await expectToApplyTwice((await run('import', 'xxl-job', 'texts.sql', '--zone', 'UTC', '--group', 'texts')).out);
  const { jobs } = JSON.parse((await run('export', '--group', 'texts', '-o', 'json')).out) as {
    jobs: { task_id: string; payload_text: string }[];
  };
  expect(Object.fromEntries(jobs.map((job) => [job.task_id, job.payload_text]))).toEqual(
    Object.fromEntries(params.map((param, id) => [`xxl-${id}`, param])),
  );
});

it('writes jobs that are too large for one file into several', async () => {
  writeFileSync(join(folder, 'large.sql'), jobsInsert(Array<string>(50).fill('x'.repeat(100_000))));
  const words = ['import', 'xxl-job', 'large.sql', '--zone', 'UTC', '--group', 'large'];
  expect((await run(...words)).err).toContain('import again with --out-dir');
  expect(await run(...words, '--out-dir', 'out')).toMatchObject({ code: 0, out: '' });
  const files = readdirSync(join(folder, 'out')).map((name) => join('out', name));
  expect([await applied(...files), await applied(...files)]).toEqual([['CREATED'], ['UNCHANGED']]);
  expect(await listed('large')).toHaveLength(50);
  expect(await run(...words, '--out-dir', 'out')).toMatchObject({ code: 2, err: expect.stringContaining('not empty') });
});

it('reads a dump of 100 MB in bounded memory', async () => {
  const dump = join(folder, 'logs.sql');
  /** Returns the peak of the resident memory, in KiB, of an import of the dump. */
  const peakKiB = async (): Promise<number> => {
    const report = 'data:text/javascript,process.on("exit",()=>console.error(process.resourceUsage().maxRSS))';
    const main = join(packageRoot, 'dist/services/cli/main.js');
    const words = ['--import', report, main, 'import', 'xxl-job', dump, '--zone', 'Asia/Shanghai', '--group', 'g'];
    const { stderr } = await promisify(execFile)(process.execPath, words);
    expect(stderr).toMatch(/ 0 left out\n\d+\n$/);
    return Number(stderr.split('\n').at(-2));
  };
  const logs = `INSERT INTO xxl_job_log VALUES ${Array(10_000)
    .fill(`(1,'2026-12-26',200,'${'执行 ok; '.repeat(7)}')`)
    .join(',')};\n`;
  const growTo = (bytes: number): void => {
    while (statSync(dump).size < bytes) appendFileSync(dump, logs);
  };
  writeFileSync(dump, readFileSync(sourcePath('xxl-job.sql')));
  growTo(100e6);
  const atFirst = await peakKiB();
  growTo(300e6);
  // Buffers wait for the garbage collector, so the peak varies by some tens of megabytes.
  expect((await peakKiB()) - atFirst).toBeLessThan(50 * 1024);
  expect(atFirst).toBeLessThan(256 * 1024);
});
