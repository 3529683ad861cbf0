import { expect, it } from 'vitest';
import { loadSettings } from '../../shared/config/load-settings.ts';
import { type Logger, silentLogger } from '../../shared/log/logger.ts';
import { jobTrackerSettings } from './config.ts';
import { lostAfterOf } from './lost-after.ts';

const zookeeper = '127.0.0.1:2181';

it.each([
  [{ zookeeper }, 15_000, []],
  [{ zookeeper, sessionTimeout: '1s' }, 15_000, []],
  [{ zookeeper, sessionTimeout: '20s' }, 30_000, []],
  [{ zookeeper, sessionTimeout: '20s', lostAfter: '30s' }, 30_000, []],
  [{ zookeeper, sessionTimeout: '20s', lostAfter: '29s' }, 29_000, ['--lost-after']],
  [{ zookeeper, sessionTimeout: '3s', lostAfter: '8s' }, 8_000, []],
  [{ sessionTimeout: '20s' }, 15_000, []],
  [{ lostAfter: '1s' }, 1_000, []],
])('with %o, workers are lost after %i ms, with warnings about %o', (flags, expectedMs, expectedWarnings) => {
  const warned: unknown[] = [];
  const log: Logger = { ...silentLogger, warn: (_event, fields) => void warned.push(fields?.['setting']) };
  expect(lostAfterOf(loadSettings(jobTrackerSettings, { flags, env: {} }).values, log)).toBe(expectedMs);
  expect(warned).toEqual(expectedWarnings);
});
