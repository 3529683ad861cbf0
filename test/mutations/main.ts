import { execFile } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { availableParallelism, tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import Table from 'cli-table3';
import { packageRoot } from '../../shared/package-root.ts';
import { type Mutant, mutants } from './mutants.ts';

// `npm run mutations [-- WORD]`: removes one guard at a time from a copy of the package, and shows that a test fails
// without it. WORD selects guards by their names.

type Verdict = 'caught' | 'SURVIVED' | 'DOES NOT APPLY' | 'TEST IS RED WITHOUT IT';

const timeoutMs = 240_000;

/** Copies everything that the tests need. */
function copy(): string {
  const folder = mkdtempSync(join(tmpdir(), 'lts-mutations-'));
  for (const part of ['dist', 'services', 'shared', 'test', 'proto', 'deploy', 'docs', 'package.json'])
    cpSync(join(packageRoot, part), join(folder, part), { recursive: true });
  symlinkSync(join(packageRoot, 'node_modules'), join(folder, 'node_modules'));
  return folder;
}

/** Whether the test of a guard passes in that copy. A timeout counts as a failure. */
async function green(folder: string, { proof }: Mutant): Promise<boolean> {
  const { project, test, name } = proof;
  const args = [
    join(packageRoot, 'node_modules/vitest/vitest.mjs'),
    'run',
    '--config',
    join(folder, 'test/vitest.config.mjs'),
    '--project',
    project,
    test,
    '-t',
    // Vitest puts " > " between the names of a suite and its test.
    name.replaceAll(' ', ' (?:> )?'),
    '--bail=1',
  ];
  const { stdout } = await promisify(execFile)(process.execPath, args, {
    cwd: folder,
    encoding: 'utf8',
    timeout: timeoutMs,
    env: { ...process.env, TESTS_IN_FULL: '1' },
  }).catch(() => ({ stdout: '' }));
  // At least one test must have passed, since a name without a test would always succeed.
  return /Tests .*[1-9]\d* passed/.test(stdout);
}

async function judge(folder: string, mutant: Mutant, isGreenWithout: boolean): Promise<Verdict> {
  const file = join(folder, mutant.file);
  const whole = readFileSync(file, 'utf8');
  if (whole.split(mutant.from).length !== 2) return 'DOES NOT APPLY';
  if (!isGreenWithout) return 'TEST IS RED WITHOUT IT';
  try {
    writeFileSync(
      file,
      whole.replace(mutant.from, () => mutant.to),
    );
    return (await green(folder, mutant)) ? 'SURVIVED' : 'caught';
  } finally {
    writeFileSync(file, whole);
  }
}

const usage = `npm run mutations [-- WORD]

  WORD   only the guards whose name has it; without: all
`;

/** The exit code: 0 all caught, 1 not all, 2 bad arguments. */
async function main(args: readonly string[]): Promise<number> {
  const [word = '', ...more] = args;
  if (word === '--help' || word === '-h') {
    process.stdout.write(usage);
    return 0;
  }
  const chosen = mutants.filter(({ guard }) => guard.includes(word));
  if (more.length === 0 && chosen.length > 0) return play(chosen);
  const names = mutants.map(({ guard }) => `  ${guard}\n`).join('');
  process.stderr.write(
    `${more.length > 0 ? 'more than one word is given' : `no guard has "${word}" in its name`}\n\n${usage}\nThe guards:\n${names}`,
  );
  return 2;
}

/** Judges the mutants in parallel, with one copy of the package for each processor. */
async function play(chosen: readonly Mutant[]): Promise<number> {
  const pending = chosen.values();
  const untouched = new Map<string, Promise<boolean>>();
  const verdicts = new Map<Mutant, Verdict>();
  const work = async (): Promise<void> => {
    const folder = copy();
    try {
      for (const mutant of pending) {
        const key = JSON.stringify(mutant.proof);
        const isGreen = untouched.get(key) ?? green(folder, mutant);
        untouched.set(key, isGreen);
        const verdict = await judge(folder, mutant, await isGreen);
        verdicts.set(mutant, verdict);
        process.stderr.write(`${verdict}: ${mutant.guard}\n`);
      }
    } finally {
      rmSync(folder, { recursive: true });
    }
  };
  await Promise.all(Array.from({ length: Math.min(availableParallelism(), chosen.length) }, work));
  const table = new Table({ head: ['guard', 'without it', 'by'], style: { head: [], border: [] } });
  table.push(...chosen.map((mutant) => [mutant.guard, verdicts.get(mutant), mutant.proof.name]));
  process.stdout.write(`${table.toString()}\n`);
  return chosen.every((mutant) => verdicts.get(mutant) === 'caught') ? 0 : 1;
}

process.exitCode = await main(process.argv.slice(2));
