// Needs Linux or macOS: it reads the modes of files.
import { chmodSync, globSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { startStandalone } from '../../../services/standalone/app.ts';
import { standaloneSettings } from '../../../services/standalone/config.ts';
import { loadSettings } from '../../../shared/config/load-settings.ts';
import { silentLogger } from '../../../shared/log/logger.ts';
import { lts } from '../../kit/lts.ts';

const modeOf = (path: string): string => (statSync(path).mode & 0o777).toString(8);

function start(dataDir: string): ReturnType<typeof startStandalone> {
  const free = '127.0.0.1:0';
  const flags = { listen: free, trackerListen: free, consoleListen: free, dataDir };
  return startStandalone(loadSettings(standaloneSettings, { flags, env: {} }).values, { log: silentLogger });
}

it('only their owner can read stores, FailStores and backups, also those of an earlier release', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-modes-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const dataDir = join(folder, 'data');
  const databases = (): string[] => globSync(join(dataDir, '**/*.db{,-wal,-shm}'));
  const readable = (): string[] => databases().filter((file) => modeOf(file) !== '600');

  const first = await start(dataDir);
  const client = new JobClient({ gateway: first.address, nodeGroup: 'test' });
  await client.submit({ task_id: 'card', node_group: 'shop', payload: 'card-4711' });
  await client.close();
  expect(databases().length).toBeGreaterThan(3);
  expect([modeOf(dataDir), readable()]).toEqual(['700', []]);
  await first.drain();

  for (const file of databases()) chmodSync(file, 0o644);
  const second = await start(dataDir);
  onTestFinished(() => second.drain());
  expect(readable()).toEqual([]);

  const backup = join(folder, 'backup.db');
  expect((await lts(['store', 'backup', '--data-dir', dataDir, '--file', backup])).code).toBe(0);
  expect([modeOf(backup), readFileSync(backup).includes('card-4711')]).toEqual(['600', true]);
});
