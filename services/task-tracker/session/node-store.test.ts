import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { newId } from '../../../shared/ids.ts';
import { type Logger, silentLogger } from '../../../shared/log/logger.ts';
import type { ThreadSettings } from './messages.ts';
import { openNodeStore } from './node-store.ts';

it('warns when it is closed with results that no tracker has taken', () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'node-store-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
  const warnings: unknown[] = [];
  const log: Logger = { ...silentLogger, warn: (event, fields) => void warnings.push({ event, ...fields }) };
  const settings = { dataDir, nodeId: 'w', cluster: 'default', nodeGroup: 'g', trackers: [], failStoreBytes: 1 << 20 };
  const open = (): ReturnType<typeof openNodeStore> =>
    openNodeStore({ ...settings, incarnation: newId() } as unknown as ThreadSettings, log);
  open().close();
  expect(warnings).toEqual([]);
  const store = open();
  store.results.keep([{ instance_id: newId(), attempt: 1 }]);
  store.close();
  expect(warnings).toMatchObject([{ event: 'failstore.left', entries: 1, folder: expect.stringContaining(dataDir) }]);
});
