// System parts: none.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { startJobTracker } from '../../../services/job-tracker/app.ts';
import { jobTrackerSettings } from '../../../services/job-tracker/config.ts';
import { startXxlBridge } from '../../../services/xxl-bridge/app.ts';
import { xxlBridgeSettings } from '../../../services/xxl-bridge/config.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger as log } from '../../../shared/log/logger.ts';
import { startPackageExecutor, token } from './xxl-fixture.ts';

it('an executor with the package xxl-job runs a job behind the bridge', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'lts-xxl-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
  const place = { listen: '127.0.0.1:0', dataDir };
  const tracker = await startJobTracker(loadSettings(jobTrackerSettings, { flags: place, env: {} }).values, { log });
  onTestFinished(() => tracker.drain());
  const [trackers, tokenFile] = [[tracker.address], join(dataDir, 'token')];
  writeFileSync(tokenFile, token);
  const flags = { ...place, trackers, tokenFile, allowTargets: '127.0.0.1' };
  const bridge = await startXxlBridge(loadSettings(xxlBridgeSettings, { flags, env: {} }).values, { log });
  onTestFinished(() => bridge.drain());
  const executor = await startPackageExecutor(dataDir, 'shop', bridge.address);
  onTestFinished(() => executor.signal('SIGKILL'));
  const client = new JobClient({ trackers, submitTimeout: 120_000 });
  onTestFinished(() => client.close());

  const job = {
    task_id: 'a',
    node_group: 'shop',
    type: 'echo',
    payload: '订单 17',
    ext_params: { 'xxl.job_id': '42' },
  };
  const { message } = await client.run(job);
  expect(JSON.parse(message)).toEqual({ params: '订单 17', jobId: 42, port: executor.port });
});
