import { describe, expect, it } from 'vitest';
import { loadSettings } from '../../shared/config/load-settings.ts';
import { jobTrackerSettings } from './config.ts';

const start = (flags: Record<string, unknown>): unknown =>
  loadSettings(jobTrackerSettings, { flags: { insecure: true, ...flags }, env: {} });

describe('jobTrackerSettings', () => {
  it.each(['0.0.0.0:7401', '[::]:7401', '[0:0::0]:7401'])('refuses to advertise the address %s', (listen) => {
    expect(() => start({ listen, zookeeper: 'z:2181' })).toThrow(/wildcard address; give --advertise/);
    expect(() => start({ listen, zookeeper: 'z:2181', advertise: 'tracker-1:7401' })).not.toThrow();
    expect(() => start({ listen })).not.toThrow();
  });

  it('refuses a registry that does not fit the other settings', () => {
    const postgres = { registry: 'postgres', store: 'postgres', postgresUrl: 'postgres://me@host/lts' };
    expect(() => start(postgres)).not.toThrow();
    expect(() => start({ registry: 'postgres' })).toThrow('registry: postgres needs --store postgres');
    expect(() => start({ ...postgres, zookeeper: 'z:2181' })).toThrow('remove one of them');
    expect(() => start({ ...postgres, listen: '0.0.0.0:7401' })).toThrow('give --advertise');
    expect(() => start({ registry: 'none', zookeeper: 'z:2181' })).toThrow('remove one of them');
    expect(() => start({ registry: 'zookeeper' })).toThrow('give --zookeeper');
  });

  it('advertises the address on which the tracker listens', () => {
    expect(() => start({ listen: '10.0.0.1:7401', zookeeper: 'z:2181' })).not.toThrow();
  });

  it('refuses the address of a PostgreSQL that would not be used', () => {
    const postgresUrl = 'postgres://me@host/lts';
    expect(() => start({ postgresUrl })).toThrow('postgresUrl is given but store is sqlite; add --store postgres');
    expect(() => start({ store: 'postgres', postgresUrl })).not.toThrow();
  });

  it('requires the address of a PostgreSQL only with --store postgres', () => {
    expect(() => start({ store: 'postgres' })).toThrow('give --postgres-url');
    expect(() => start({ store: 'postgres', postgresUrl: 'mysql://me@host/lts' })).toThrow(
      /^postgresUrl: \(secret\) [^\n]*$/,
    );
  });
});
