import { describe, expect, it } from 'vitest';
import { loadSettings } from '../../shared/config/load-settings.ts';
import { jobClientSettings } from '../job-client/config.ts';
import { jobTrackerSettings } from '../job-tracker/config.ts';
import { taskTrackerSettings } from '../task-tracker/config.ts';
import { standaloneSettings } from './config.ts';

const start = (flags: Record<string, unknown>): unknown => loadSettings(standaloneSettings, { flags, env: {} });

describe('standaloneSettings', () => {
  it('has all settings of its parts except those that point to other processes, and --no-disk', () => {
    const parts = [jobTrackerSettings, jobClientSettings, taskTrackerSettings];
    const keys = new Set(parts.flatMap(({ fields }) => Object.keys(fields)));
    const missing = [...keys].filter((key) => !Object.hasOwn(standaloneSettings.fields, key));
    expect(missing.toSorted()).toEqual([
      'advertise',
      'cluster',
      'disk',
      'registry',
      'sessionTimeout',
      'trackers',
      'zookeeper',
      'zookeeperLogin',
      'zookeeperTls',
    ]);
  });

  it('refuses the address of a PostgreSQL that would not be used, and a PostgreSQL without address', () => {
    const postgresUrl = 'postgres://me@host/lts';
    expect(() => start({ postgresUrl })).toThrow('postgresUrl is given but store is sqlite; add --store postgres');
    expect(() => start({ store: 'postgres' })).toThrow('give --postgres-url');
    expect(() => start({ store: 'postgres', postgresUrl })).not.toThrow();
  });
});
