import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it, onTestFinished, vi } from 'vitest';
import { lastingPort } from './ports.ts';

it('gives a port to no other caller while its server is down', async () => {
  const random = vi.spyOn(Math, 'random');
  onTestFinished(() => random.mockRestore());
  const port = await lastingPort();
  const draw = random.mock.results.at(-1)?.value as number;

  random.mockReturnValueOnce(draw);
  expect.soft(await lastingPort(), 'in this process').not.toBe(port);

  const program = `
    import { lastingPort } from ${JSON.stringify(new URL('ports.ts', import.meta.url).href)};
    const [random, draws] = [Math.random, [${draw}]];
    Math.random = () => draws.pop() ?? random();
    process.stdout.write(String(await lastingPort()));`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program]);
  expect(stdout).toMatch(/^\d+$/);
  expect(Number(stdout), 'in another process').not.toBe(port);
});
