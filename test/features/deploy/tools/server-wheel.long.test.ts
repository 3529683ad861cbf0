import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systemPart } from '../../../kit/system-parts.ts';
import { copyOfNode, expectWorkingServer, packServer } from '../packed-server.ts';
import { runTool } from './run-tool.ts';
import { testFolder } from './test-folder.ts';

it('the wheel runs a job outside the checkout, without Node.js on the PATH', async () => {
  const { wheel } = await packServer(copyOfNode('The licence of Node.js'));
  const environment = join(testFolder(), 'venv');
  const python = join(environment, 'bin/python');
  await runTool(systemPart('python'), ['-m', 'venv', '--without-pip', environment]);
  const source = ['--no-index', '--find-links', join(wheel, '..')];
  await runTool(systemPart('python'), [
    '-m',
    'pip',
    '--python',
    python,
    'install',
    ...source,
    'light-task-scheduler-server',
  ]);

  await expectWorkingServer(join(environment, 'bin/lts'));
  const program = 'from light_task_scheduler_server import launcher; print(launcher(), end="")';
  const launcher = await runTool(python, ['-c', program]);
  expect(readFileSync(join(launcher, '../../LICENSE-NODE'), 'utf8')).toBe('The licence of Node.js');
  expect(await runTool(launcher, ['test-server'], { input: '{"call":"advance","by":"1d"}\n' })).toMatch(/\n{}\n$/);
});
