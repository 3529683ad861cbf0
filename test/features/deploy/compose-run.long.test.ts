import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { Admin } from '../../harness/cluster/admin.ts';
import { eventually } from '../../kit/eventually.ts';
import { administer } from '../../kit/password-postgres.ts';
import { postgresPrograms } from '../../kit/postgres.ts';
import { ComposeHost } from '../../harness/deploy/compose-host.ts';

// Tests the commands, settings, health checks, order and stop times of the Compose files without containers.

describe.each([
  { file: 'compose.yaml', registry: 'zookeeper' },
  { file: 'compose.postgres.yaml', registry: 'postgres' },
])('what $file starts', ({ file, registry }) => {
  let host: ComposeHost;
  let admin: Admin;
  let client: JobClient;

  beforeAll(async () => {
    host = await ComposeHost.start({ file });
  });

  afterAll(async () => {
    await client?.close();
    admin?.close();
    await host.stop();
  });

  let submitted: string[] = [];

  async function submit(count: number, type: string, payload: string): Promise<void> {
    const jobs = Array.from({ length: count }, (_, index) => ({
      task_id: `${type}-${submitted.length + index}`,
      node_group: 'demo',
      type,
      payload,
    }));
    const results = await client.submitMany(jobs);
    // On a busy machine, a takeover can outlast the time after which the gateway stores a job.
    expect(results.map(({ outcome }) => outcome)).toEqual(
      jobs.map(() => expect.stringMatching(/ACCEPTED|STORED_LOCALLY/)),
    );
    submitted = [...submitted, ...results.map(({ instance_id }) => instance_id ?? '')];
    await eventually(async () => (await admin.instances()).length >= submitted.length, {
      what: 'a tracker has all jobs',
    });
  }

  it('becomes healthy according to its own checks, in the declared order', async () => {
    await host.upAll();
    expect(host.names.length).toBe(7);
    admin = new Admin(host.gateway);
    expect((await admin.cluster()).registry_kind).toBe(registry);
    client = new JobClient({ gateway: host.gateway });
  });

  it('runs a job that comes through the gateway', async () => {
    await submit(1, 'echo', 'world');
    const [id = ''] = submitted;
    expect(
      await eventually(
        async () =>
          (await admin.instance(id)).state === 'INSTANCE_STATE_SUCCEEDED' && (await admin.instance(id)).message,
      ),
    ).toBe('world');
  });

  it('exits with 0 in time when each service is restarted in turn, without losing or repeating a run', async () => {
    for (const name of host.names) {
      await submit(20, 'sleep', '1s');
      expect([name, await host.down(name)]).toEqual([name, 0]);
      expect(await host.healthy(name)).toBe(false);
      host.up(name);
      await host.becomesHealthy(name);
    }
    await eventually(async () => (await admin.instances()).every(({ state }) => state === 'INSTANCE_STATE_SUCCEEDED'), {
      what: 'all jobs have succeeded',
    });
    const instances = await admin.instances();
    expect(instances.map(({ instance_id }) => instance_id).toSorted()).toEqual(submitted.toSorted());
    expect(instances.filter(({ attempt }) => attempt !== 1)).toEqual([]);
  });

  it('exits with 0 when all services stop together', async () => {
    const down = async (prefix: string): Promise<void> => {
      for (const name of host.names.filter((one) => one.startsWith(prefix)))
        expect([name, await host.down(name)]).toEqual([name, 0]);
    };
    for (const prefix of ['console', 'agent', 'job-client', 'task-tracker', 'job-tracker']) await down(prefix);
  });

  it('keeps its runs and takes new ones after the dump and restore of a major upgrade', async () => {
    const server = ['--host', '127.0.0.1', '--port', String(host.postgres.port), '--username', 'postgres'];
    const dump = execFileSync(join(postgresPrograms(), 'pg_dump'), [...server, '--format', 'custom', 'lts']);
    await administer(host.postgres, 'DROP DATABASE lts', 'CREATE DATABASE lts OWNER lts');
    const restore = [...server, '--dbname', 'lts', '--single-transaction'];
    execFileSync(join(postgresPrograms(), 'pg_restore'), restore, { input: dump });
    expect(await host.exec('job-tracker-1', ['store', 'adopt'])).toMatchObject({ code: 0 });

    await host.upAll();
    expect((await client.run({ task_id: 'after', node_group: 'demo', type: 'echo', payload: 'new' })).message).toBe(
      'new',
    );
    expect((await admin.instances()).map(({ instance_id }) => instance_id)).toEqual(expect.arrayContaining(submitted));
  });
});
