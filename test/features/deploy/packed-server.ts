import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { systemPart } from '../../kit/system-parts.ts';
import { runTool } from './tools/run-tool.ts';
import { testFolder } from './tools/test-folder.ts';

/** Copies the running Node.js into the layout of a build from nodejs.org, with this licence or without that file. */
export function copyOfNode(licence?: string): string {
  const prefix = testFolder();
  const node = join(prefix, 'bin/node');
  cpSync(process.execPath, node, { dereference: true });
  if (licence !== undefined) writeFileSync(join(prefix, 'LICENSE'), licence);
  return node;
}

/** Runs the script of `npm run pack:server` with this Node.js, and returns the paths that it prints. */
export async function packServer(node = process.execPath): Promise<{ archive: string; wheel: string }> {
  const env = { ...process.env, PATH: `${dirname(systemPart('python'))}:${process.env['PATH']}` };
  const printed = await runTool(node, ['deploy/release/server.mjs', testFolder()], { env });
  const [archive = '', wheel = ''] = printed.trim().split('\n');
  return { archive, wheel };
}

/** Starts `lts standalone` with nothing on the PATH, runs a job, opens the console, and stops it by a signal. */
export async function expectWorkingServer(lts: string): Promise<void> {
  const options = { cwd: testFolder(), env: { PATH: testFolder(), LTS_BIN: lts } };
  const ports = ['listen', 'http-listen', 'tracker-listen', 'console-listen'].flatMap((name) => [
    `--${name}`,
    '127.0.0.1:0',
  ]);
  const server = spawn(lts, ['standalone', ...ports], options);
  onTestFinished(() => void server.kill('SIGKILL'));
  let output = '';
  for (const stream of [server.stdout, server.stderr])
    stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
  await eventually(() => output.includes('Ctrl+C') || server.exitCode !== null);
  expect(output).toContain('Ctrl+C');

  const target = / serves on (\S+)/.exec(output)?.[1] ?? '';
  const job = [
    '--task-id',
    'hello',
    '--group',
    'demo',
    '--type',
    'echo',
    '--payload',
    '你好',
    '--wait',
    '--target',
    target,
  ];
  expect(await runTool(lts, ['job', 'submit', ...job], options)).toMatch(/SUCCEEDED +1 +你好/);
  const page = await fetch(/console \(browsers\) +(\S+)/.exec(output)?.[1] ?? '');
  expect(await page.text()).toContain('<script');
  expect(output).not.toContain('npx');
  server.kill('SIGTERM');
  expect(await once(server, 'exit')).toEqual([0, null]);
}
