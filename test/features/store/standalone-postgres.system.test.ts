import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient, type JobResult } from '../../../services/job-client/index.ts';
import { startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { startPostgres } from '../../kit/postgres.ts';

it('standalone keeps its jobs in a PostgreSQL when told to', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'standalone-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const server = await startPostgres();
  onTestFinished(() => server.stop());
  const free = '127.0.0.1:0';
  const flags = {
    listen: free,
    trackerListen: free,
    consoleListen: free,
    dataDir,
    store: 'postgres',
    postgresUrl: server.url,
  };
  const suite = await startStandalone(loadSettings(standaloneSettings, { flags, env: {} }).values, {
    log: silentLogger,
  });
  const client = new JobClient({ gateway: suite.address, nodeGroup: 'test' });
  const ended = new Promise<JobResult>((resolve) => client.onResult(resolve));
  await client.submit({ task_id: 'kept', node_group: 'demo', need_feedback: true, type: 'echo', payload: 'hello' });
  expect(await ended).toMatchObject({ task_id: 'kept', state: 'INSTANCE_STATE_SUCCEEDED', message: 'hello' });
  await client.close();
  await suite.drain();
  expect(existsSync(join(dataDir, 'queue.db'))).toBe(false);
});
