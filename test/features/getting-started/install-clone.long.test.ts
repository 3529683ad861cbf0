// The commands of the README in a new clone, without Python, make or a compiler.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { version } from '../../../shared/version.ts';
import { newUserEnv } from '../../harness/deploy/new-user.ts';
import { cloneInto } from '../../harness/deploy/outside-project.ts';
import { eventually } from '../../kit/eventually.ts';
import { runTool } from '../deploy/tools/run-tool.ts';
import { testFolder } from '../deploy/tools/test-folder.ts';

it('npx lts builds a new clone, in which npm start, npm run demo and npm test then pass', async () => {
  const options = { cwd: join(testFolder(), 'clone'), env: newUserEnv(testFolder()) };
  cloneInto(options.cwd);
  const sh = (line: string): Promise<string> => runTool('sh', ['-c', line], options);
  expect(await sh('npx lts --version')).toBe(`${version}\n`);

  const ports = ['listen', 'http-listen', 'tracker-listen', 'console-listen'].map((name) => `--${name}=127.0.0.1:0`);
  const server = spawn('npm', ['start', '--', ...ports], { ...options, detached: true });
  const closed = once(server, 'close');
  // npm forwards no signal, so the whole group gets it.
  const stop = (): boolean =>
    server.exitCode === null && server.signalCode === null && process.kill(-Number(server.pid));
  onTestFinished(() => void stop());
  let output = '';
  for (const stream of [server.stdout, server.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  await eventually(() => output.includes('Ctrl+C'));
  const target = / serves on (\S+)/.exec(output)?.[1] ?? '';
  const submit = 'npx lts job submit --task-id hello --group demo --type echo --payload world --wait';
  expect(await sh(`${submit} --target ${target}`)).toMatch(/SUCCEEDED +1 +world/);
  stop();
  await closed;

  await sh('npm run demo');
  expect(await sh('NO_COLOR=1 npm test')).toMatch(/Tests +\d{4,} passed/);
});
