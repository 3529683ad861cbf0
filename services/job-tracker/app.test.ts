import fs, { mkdtempSync, rmSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { loadSettings } from '../../shared/config/load-settings.ts';
import { silentLogger } from '../../shared/log/logger.ts';
import { startJobTracker } from './app.ts';
import { jobTrackerSettings } from './config.ts';

const dataDir = mkdtempSync(join(tmpdir(), 'lts-network-'));

afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  rmSync(dataDir, { recursive: true, force: true });
});

describe('a JobTracker', () => {
  it('creates no store on a network file system', async () => {
    vi.spyOn(fs, 'statfsSync').mockReturnValue({ type: 0x0bd00bd0 } as never);
    syncBuiltinESMExports();
    const { values } = loadSettings(jobTrackerSettings, { flags: { dataDir }, env: {} });
    await expect(startJobTracker(values, { log: silentLogger })).rejects.toMatchObject({
      reason: 'CONFIG_INVALID',
      message: expect.stringContaining(`${dataDir} is on Lustre`),
    });
  });
});
