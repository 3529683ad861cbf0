import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { type Postgres, startPostgres } from '../../kit/postgres.ts';
import { storesFor } from '../../kit/sized.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-access-'));
const access = join(folder, 'access');
const runners = join(folder, 'runners.mjs');
let server: Postgres | undefined;
let client: JobClient | undefined;
let services: ServiceProcess[] = [];

beforeAll(async () => {
  writeFileSync(runners, 'export const runners = { echo: ({ job }) => job.text() };\n');
  await lts(['access', 'init', '--dir', access, '--host', 'scheduler.example.com']);
  await lts(['access', 'renew', '--dir', access]);
  const token = ['token', 'create', '--authority', join(access, 'authority'), '--name', 'billing', '--role', 'submit'];
  await lts([...token, '--out', join(access, 'billing')]);
  const limited = ['--name', 'limited', '--role', 'operate:g', '--out', join(access, 'limited')];
  await lts(['token', 'create', '--authority', join(access, 'authority'), ...limited]);
});
afterEach(async () => {
  await client?.close();
  for (const service of services) service.kill();
  services = [];
});
afterAll(async () => {
  await server?.stop();
  rmSync(folder, { recursive: true, force: true });
});

it.each(storesFor('postgres'))(
  'a cluster with TLS and tokens serves whom it knows, also after its tracker was killed, on %s',
  async (store) => {
    if (store === 'postgres') server = await startPostgres();
    const start = async (words: string[]): Promise<string> => {
      const service = new ServiceProcess(words);
      services.push(service);
      return service.address();
    };
    const tracker = `127.0.0.1:${await lastingPort()}`;
    const stored =
      store === 'sqlite'
        ? ['--data-dir', join(folder, store)]
        : ['--store', store, '--postgres-url', server?.url ?? ''];
    const trackerWords = ['job-tracker', '--listen', tracker, '--access', join(access, 'tracker'), ...stored];
    await start(trackerWords);
    const data = (name: string): string[] => ['--data-dir', join(folder, `${store}-${name}`)];
    const common = ['--trackers', tracker];
    const gateway = await start(
      ['job-client', '--listen', '127.0.0.1:0', '--access', join(access, 'gateway'), ...common].concat(data('gateway')),
    );
    const worker = ['task-tracker', '--group', 'g', '--runners', runners, '--access', join(access, 'worker')];
    services.push(new ServiceProcess([...worker, ...common, ...data('worker')]));

    client = new JobClient({ gateway, access: join(access, 'billing'), submitTimeout: 60_000 });
    const run = async (text: string): Promise<string | undefined> =>
      (await client?.run({ task_id: text, node_group: 'g', type: 'echo', payload: text }))?.message;
    expect(await run('first')).toBe('first');
    const as = (caller: string, ...words: string[]): ReturnType<typeof lts> =>
      lts([...words, '--target', gateway, '--access', join(access, caller), '--timeout', '20s']);
    expect(await as('admin', 'queue', 'limit', 'g', '--max-running', '5')).toMatchObject({ code: 0 });
    services[0]?.kill();
    const second = run('second');
    await start(trackerWords);
    expect(await second).toBe('second');

    const list = (...words: string[]): ReturnType<typeof lts> =>
      lts(['job', 'list', '--group', 'g', '--target', gateway, '--timeout', '5s', ...words]);
    expect((await list('--access', join(access, 'admin'))).out).toContain('second');
    expect(await list('--access', join(access, 'worker'), '--type', 'echo')).toMatchObject({ code: 0 });
    const refused = await lts(
      ['queue', 'list', '--target', tracker, '--access', join(access, 'billing')].concat(['--timeout', '5s']),
    );
    expect(refused).toMatchObject({ code: 4 });
    expect(refused.err).toContain('NOT_PERMITTED: billing may not call');
    const self = ['node', 'check', '--self', '--ready', '--data-dir', join(folder, `${store}-gateway`)];
    expect(await lts(self)).toMatchObject({ code: 0 });
    const certificate = new X509Certificate(readFileSync(join(access, 'tracker/tls.crt')));
    expect(certificate.checkHost('scheduler.example.com')).toBeDefined();
    // The audit records and revocations outlive the tracker.
    expect(await as('limited', 'queue', 'limit', 'g', '--max-running', '6')).toMatchObject({ code: 0 });
    const other = await as('limited', 'queue', 'limit', 'other', '--max-running', '6');
    expect(other.err).toContain('limited may not call /lts.v1.AdminService/SetGroupLimits for group other');
    const audit = await eventually(async () => {
      const listed = await as('admin', 'audit', 'list', '--call', 'SetGroupLimits', '-o', 'json');
      return listed.out.includes('NOT_PERMITTED') && listed;
    });
    expect((await as('admin', 'audit', 'list', '--call', 'setgrouplimits', '-o', 'json')).out).toBe(audit.out);
    const changed = { method: 'SetGroupLimits', node_group: 'g', gateway: 'gateway', reason: '' };
    expect(JSON.parse(audit.out)).toEqual([
      expect.objectContaining({ ...changed, caller: 'limited', node_group: 'other', reason: 'NOT_PERMITTED' }),
      expect.objectContaining({ ...changed, caller: 'limited', old_value: '{"max_running":5}' }),
      expect.objectContaining({ ...changed, caller: 'admin', new_value: '{"limits":{"max_running":5}}' }),
    ]);
    expect(await as('admin', 'token', 'revoke', '--name', 'limited')).toMatchObject({ code: 0 });
    services.at(-1)?.kill();
    await start(trackerWords);
    const late = await lts(['queue', 'list', '--target', tracker, '--access', join(access, 'limited')]);
    expect(late.err).toContain('the token of limited has been revoked');
    const plain = await list();
    expect(plain).toMatchObject({ code: 5 });
    expect(plain.err).toContain('--access');
    const empty = await lts(['job', 'list'], { env: { LTS_ACCESS: '' } });
    expect(empty.err).toContain('LTS_ACCESS: is empty');
  },
);
