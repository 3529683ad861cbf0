// System parts: none.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { packageRoot } from '../../../shared/package-root.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';

it('the services and their threads run a job from the source', async () => {
  const [dataDir, gateway] = [mkdtempSync(join(tmpdir(), 'lts-source-')), `127.0.0.1:${await lastingPort()}`];
  const ports = ['--listen', gateway, '--tracker-listen', '127.0.0.1:0', '--console-listen', 'none'];
  const main = join(packageRoot, 'services/cli/main.ts');
  const child = spawn(process.execPath, [main, 'standalone', '--data-dir', dataDir, ...ports], { stdio: 'ignore' });
  const exited = once(child, 'exit');
  const client = new JobClient({ gateway, nodeGroup: 'test', log: false });
  onTestFinished(async () => {
    await client.close();
    child.kill();
    await exited;
    rmSync(dataDir, { recursive: true });
  });
  await eventually(() => client.list({}).catch(() => child.exitCode !== null), { everyMs: 200 });
  const run = await client.run({ task_id: 'hello', node_group: 'demo', type: 'echo', payload: 'world' });
  expect(run.message).toBe('world');
});
