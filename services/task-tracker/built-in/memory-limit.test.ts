import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { noSecrets } from '../../../shared/secrets/secrets-file.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { shells } from '../../../test/kit/run-script.ts';
import { contextOf } from '../../../test/kit/runner-context.ts';
import { systemPart } from '../../../test/kit/system-parts.ts';
import { scriptRunner } from './script-runner.ts';

const proc = systemPart('proc');
const hold = (ms: number): string =>
  `node -e 'console.log(process.pid); globalThis.kept = Buffer.alloc(80e6, 1); setTimeout(() => {}, ${ms})'`;

async function run(text: string, memory: string, enforceMemory: boolean): Promise<unknown> {
  const context = contextOf({ script: { program: 'sh', text }, placement: { resources: { memory } } });
  return scriptRunner(shells, systemClock, noSecrets, { enforceMemory })(context);
}

it('stops all processes of a script that together pass its booked memory', async () => {
  const failure = await run(`${hold(600_000)} & ${hold(600_000)}; true`, '140MiB', true).catch(String);
  const [cause, ...pids] = String(failure).split('\n');
  expect(cause).toContain('out of memory: the script has booked memory=140MiB');
  const isAlive = (pid: string): boolean => {
    try {
      return readFileSync(`${proc}/${pid}/cmdline`).length > 0;
    } catch {
      return false;
    }
  };
  expect(pids.slice(0, 2).map(isAlive)).toEqual([false, false]);
});

it.each([
  ['140MiB', true],
  ['1MiB', false],
])('lets a script with %s end if enforcing is %s', async (memory, isEnforced) => {
  expect(await run(`${hold(450)}; echo done`, memory, isEnforced)).toBe('done');
});

it('counts memory once while a script starts other programs', async () => {
  // The long search keeps each child in the memory of its parent for most of its life.
  const code = `import os, time
kept = b"x" * 80_000_000
os.environ["PATH"] = "/none:" * 5000 + os.environ["PATH"]
end = time.time() + 2
while time.time() < end: os.waitpid(os.posix_spawnp("true", ["true"], {}), 0)
print("done")`;
  expect(await run(`${systemPart('python')} -c '${code}'`, '140MiB', true)).toBe('done');
});
