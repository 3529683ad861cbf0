import { spawnSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { serviceCommands } from './commands/service/commands.ts';
import { trackerCommands, trackerFlags } from './tune-v8.ts';

it('names only commands that exist', () => {
  expect(serviceCommands.map(({ name }) => name)).toEqual(expect.arrayContaining([...trackerCommands]));
});

it.each(trackerFlags)('V8 knows %s, so it prints no error at the start of a tracker', (flag) => {
  const code = `require('node:v8').setFlagsFromString(${JSON.stringify(flag)})`;
  const { status, stderr } = spawnSync(process.execPath, ['-e', code], { encoding: 'utf8' });
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
});
