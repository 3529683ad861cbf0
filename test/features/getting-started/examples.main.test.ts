// Needs Linux or macOS: it shuts workers down with SIGTERM, and runs the scripts of node_modules/.bin.
// System parts: none.
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { sized } from '../../kit/sized.ts';
import { allBlocks, type Block, isClusterStep, pictures } from '../../rules/blocks.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { readCommands, type ShellCommand } from './shell-commands.ts';

/** Commands that start the services. The tests skip them, since the services already run. */
const starters = ['npm start', 'npx lts standalone'];
const examples = allBlocks.filter(({ notRun, language }) => notRun === undefined && !pictures.includes(language));
/** All examples but those that need a real shell: the tests of features/cluster and features/grpc run them. */
const all = examples.filter((block) => !isClusterStep(block) && block.page !== 'docs/guides/grpc.md');
/** The pages that everybody tries first. Their rules, and the other pages, are for `npm run test:long`. */
const firstPages = [
  'README.md',
  'docs/guides/getting-started.md',
  'docs/guides/processes.md',
  'docs/guides/retries.md',
  'docs/guides/delays.md',
  'docs/guides/unique-jobs.md',
  'docs/guides/timeouts.md',
  'docs/guides/limits.md',
  'docs/guides/schedules.md',
  'docs/guides/parts.md',
  'docs/guides/results.md',
  'docs/guides/shutdown.md',
  'docs/guides/testing.md',
  'docs/guides/jobs.md',
  'docs/guides/reruns.md',
  'docs/guides/schedules-in-code.md',
];
const firstExamples = all.filter(({ page, chapter }) => firstPages.includes(page) && chapter !== 'Rules');
const chosen = sized(firstExamples, all);
const pages = sized(firstPages, [...new Set(all.map(({ page }) => page))]);

const run = promisify(execFile);
const bin = (name: string): string => join(packageRoot, 'node_modules/.bin', name);
// The folder is inside the package, so that examples can import the package by its name.
const folder = mkdtempSync(join(packageRoot, 'dist/docs-'));
const folderOf = (page: string): string => join(folder, page.replaceAll(/[/.]/g, '-'));
let suite: ServiceProcess;
let env: Record<string, string>;
let consoleAddress = '';

/** Replaces the addresses in an example by those of the running services. */
const here = (text: string): string =>
  text
    .replaceAll('127.0.0.1:7400', env['LTS_TARGET'] ?? '')
    .replaceAll('127.0.0.1:7401', env['LTS_TRACKERS'] ?? '')
    .replaceAll('127.0.0.1:7480', consoleAddress);

beforeAll(async () => {
  const data = join(folder, 'data');
  const free = '127.0.0.1:0';
  const addresses = ['--listen', free, '--tracker-listen', free, '--console-listen', free];
  suite = new ServiceProcess(['standalone', ...addresses, '--data-dir', data]);
  env = { LTS_TARGET: await suite.address(), LTS_DATA_DIR: data };
  // The address of the tracker, without which the examples would use its default port.
  const tracker = /job tracker \(workers\) +(\S+)\n/;
  await suite.says(tracker);
  env['LTS_TRACKERS'] = tracker.exec(suite.output)?.[1] ?? '';
  consoleAddress = /console \(browsers\) +http:\/\/(\S+)\/\n/.exec(suite.output)?.[1] ?? '';
  for (const { page, file, text } of examples) {
    mkdirSync(folderOf(page), { recursive: true });
    if (file !== undefined) writeFileSync(join(folderOf(page), file), here(text));
  }
});

afterAll(async () => {
  await suite.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** Runs one command of a shell, and returns its exit code and its output. */
async function runCommand(
  { words, input, outputFile }: ShellCommand,
  cwd: string,
): Promise<{ code: number; printed: string }> {
  const [program = '', first = '', ...others] = words;
  if (program === 'npx' && first === 'lts') {
    const { code, out, err } = await lts(others, { cwd, env, input });
    if (outputFile !== undefined) writeFileSync(join(cwd, outputFile), out);
    return { code, printed: out + err };
  }
  if (program === 'curl') return { code: 0, printed: (await run(systemPart('curl'), words.slice(1), { cwd })).stdout };
  // Uses buf in place of grpcurl, which is not an npm package.
  const [json = '', address = '', method = ''] = words.slice(3);
  const args =
    program === 'grpcurl' ? ['curl', '--protocol', 'grpc', '-d', json, `http://${address}/${method}`] : others;
  expect([program, first].join(' ')).toMatch(/^(grpcurl -plaintext|npx buf)$/);
  const { stdout } = await run(bin('buf'), args, { cwd });
  return { code: 0, printed: stdout };
}

const isWorker = ({ words }: ShellCommand): boolean =>
  /^npx lts (task-tracker|agent)$/.test(words.slice(0, 3).join(' '));

/** Starts a worker that runs until the end of the page. */
async function startWorker({ words }: ShellCommand, cwd: string): Promise<string> {
  const worker = new ServiceProcess(words.slice(2), env, packageRoot, cwd);
  onTestFinished(async () => {
    await worker.stop();
  });
  await worker.says('"stream":"Work"');
  return worker.output;
}

/** Masks ids and times, which differ in each run. */
const masked = (text: string): string => text.replaceAll(/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/g, 'ID');

async function runShell({ text, prints }: Block, cwd: string): Promise<void> {
  const lines = text.split('\n').filter((line) => !starters.includes(line.trim()));
  let all = '';
  for (const alternatives of readCommands(here(lines.join('\n')))) {
    let code = 1;
    for (const command of alternatives) {
      if (code === 0) throw new Error(`${command.words.join(' ')} is not needed: what stands before it succeeds`);
      const ended = isWorker(command)
        ? { code: 0, printed: await startWorker(command, cwd) }
        : await runCommand(command, cwd);
      if (ended.printed === '') throw new Error(`${command.words.join(' ')} prints nothing`);
      all += ended.printed;
      code = ended.code;
    }
    if (code !== 0) throw new Error(`the last of these commands ends with ${code}:\n${all}`);
  }
  const printed = masked(all)
    .split('\n')
    .map((line) => line.trimEnd());
  expect(printed).toEqual(expect.arrayContaining(prints.map(masked)));
}

/** Runs a program, whose output must be that in its comments. Stops it when it does not end by itself. */
async function runScript({ file = '', text }: Block, cwd: string): Promise<void> {
  const expected = [...text.matchAll(/console\.log\(.*\); \/\/ (.+)$/gm)].map((match) => match[1]);
  const child = execFile(process.execPath, [file], { cwd, env: { ...process.env, ...env }, timeout: 120_000 });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk: string) => (output += chunk));
  const ended = new Promise<number | null>((resolve) => child.once('close', resolve));
  if (/\bworker\.run\(\)/.test(text)) {
    await eventually(() => output !== '', { what: `a word of ${file}` });
    child.kill('SIGTERM');
  }
  expect({ code: await ended, output }).toMatchObject({ code: 0 });
  expect(output.split('\n')).toEqual(expect.arrayContaining(expected));
}

/** Whether the example is a module of runners, which the worker of the page loads. */
const isModule = ({ text }: Block): boolean => text.includes('\nexport ');

/** Runs an example, except one in Python: grpc/python-examples.system.test.ts has those. */
async function runExample(block: Block): Promise<void> {
  const cwd = folderOf(block.page);
  if (block.language === 'sh') await runShell(block, cwd);
  else if (block.language === 'js' && !isModule(block)) await runScript(block, cwd);
}

describe('the examples of the documentation', () => {
  it('fit the types of the package', async () => {
    const compilerOptions = {
      ...{ allowJs: true, checkJs: true, noEmit: true, strict: true, noImplicitAny: false, skipLibCheck: true },
      ...{ module: 'nodenext', target: 'es2022', types: ['node'] },
    };
    writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['**/*.mjs'] }));
    const problems = await run(bin('tsc'), ['-p', folder], { cwd: folder }).then(
      () => '',
      (error: { stdout: string }) => error.stdout,
    );
    expect(problems).toBe('');
  });

  it.each(pages)('%s', async (page) => {
    const broken: string[] = [];
    for (const block of chosen.filter((each) => each.page === page))
      await runExample(block).catch((error: unknown) => broken.push(`${page}:${block.line}: ${String(error)}`));
    expect(broken).toEqual([]);
  });
});
