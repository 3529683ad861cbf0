// System parts: java, zookeeper, postgres.
import { spawn, spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { runInShell } from '../../kit/example-shell.ts';

const main = join(packageRoot, 'dist/test/demo/main.js');

it('runs each job once through a failover and an outage, answers the printed calls, and cleans up', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'd'));
  chmodSync(folder, 0o711);
  const demo = spawn(process.execPath, [main, '--cluster', '--keep'], { env: { ...process.env, TMPDIR: folder } });
  const exited = new Promise((resolve) => demo.once('close', resolve));
  onTestFinished(async () => {
    demo.kill();
    await exited;
    rmSync(folder, { recursive: true });
  });
  let output = '';
  for (const stream of [demo.stdout, demo.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => (output += text));
  await eventually(() => output.includes('Ctrl+C') || demo.exitCode !== null, { timeoutMs: 540_000 });

  expect(output).toMatch(/│ a .* leader [^]*kill -9 of JobTracker a\. .* is a\.[^]*│ b .* leader [^]*\n4\. /);
  expect(output).toMatch(/│ work +│ 3 +│ 12 +│ 8 +│ 0 /);
  expect(output).toMatch(/│ shop .*│ 5 /);
  expect(output).toMatch(/FailStore holds 20 jobs[^]*FailStore holds 0 jobs[^]*Each of the 250 jobs ran once/);

  const calls = output.match(/grpcurl .*/g) ?? [];
  expect(calls).toHaveLength(6);
  expect(await runInShell(calls.join('\n'), packageRoot)).toContain('SUBMIT_OUTCOME_ACCEPTED');
  await eventually(async () => /"message": +"world"/.test(await runInShell(calls[1] ?? '', packageRoot)));

  demo.kill('SIGINT');
  expect(await exited).toBe(0);
  expect(readdirSync(folder)).toEqual([]);
}, 600_000);

it('says how to install each missing server', () => {
  const env = { ...process.env, TEST_POSTGRES_DIR: packageRoot, TEST_ZOOKEEPER_DIR: packageRoot };
  expect(spawnSync(process.execPath, [main, '--cluster'], { env, encoding: 'utf8' })).toMatchObject({
    status: 1,
    stdout: expect.stringMatching(/^The cluster needs ZooKeeper: .*(install|unpack).*\n.* PostgreSQL: .*install.*\n$/),
  });
});

it.each(['--keep', '--clutser'])('refuses %s alone', (option) => {
  expect(spawnSync(process.execPath, [main, option], { encoding: 'utf8' })).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('usage:'),
  });
});
