import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../../../../test/kit/eventually.ts';
import { type Ended, lts } from '../../../../test/kit/lts.ts';
import { ServiceProcess } from '../../../../test/kit/service-process.ts';

// The real command against a real gateway that checks tokens.

const folder = mkdtempSync(join(tmpdir(), 'lts-roles-'));
let suite: ServiceProcess;
let target = '';

const as = (role: string, ...args: string[]): Promise<Ended> =>
  lts([...args, '--access', `access/${role}`, '--target', target], { cwd: folder });

beforeAll(async () => {
  await lts(['access', 'init'], { cwd: folder });
  for (const [name, role] of Object.entries({ read: 'read', submit: 'submit', etl: 'operate:etl-*' }))
    await lts(['token', 'create', '--name', name, '--role', role, '--out', `access/${name}`], { cwd: folder });
  const addresses = ['--listen', '--tracker-listen', '--console-listen'].flatMap((option) => [option, '127.0.0.1:0']);
  suite = new ServiceProcess([
    'standalone',
    ...addresses,
    '--access',
    join(folder, 'access'),
    '--data-dir',
    join(folder, 'data'),
  ]);
  target = await suite.address();
  writeFileSync(
    join(folder, 'jobs.yaml'),
    `x-daily: &daily { task_id: a, cron_expression: '@daily' }
jobs:
  - { <<: *daily, node_group: paid, payload_text: secret }
  - { <<: *daily, node_group: plain, script: { program: sh, environment: { A: b } } }`,
  );
  await eventually(async () => (await as('admin', 'apply', 'jobs.yaml')).code === 0);
});
afterAll(async () => {
  await suite.stop();
  rmSync(folder, { recursive: true, force: true });
});

describe('the role read', () => {
  it('cannot export a schedule without its payload', async () => {
    expect(await as('read', 'export')).toEqual({
      code: 4,
      out: '',
      err: expect.stringContaining('need the role inspect'),
    });
    expect(await as('read', 'export', '--group', 'plain')).toMatchObject({
      code: 0,
      out: expect.stringContaining('A: (hidden)'),
    });
    expect((await as('admin', 'export')).out).toContain('payload_text: secret');
  });

  it('cannot try out hidden values with a dry run', async () => {
    const { out } = await as('read', 'apply', 'jobs.yaml', '--dry-run');
    expect(out.match(/^CHANGED .* a +values that are not shown$/gm)).toHaveLength(2);
    expect((await as('admin', 'apply', 'jobs.yaml', '--dry-run')).out).toBe('');
  });
});

describe('the role submit', () => {
  it('can import a crontab again, which keeps retries and resumes nothing', async () => {
    const imported = (time: string): Promise<Ended> => {
      writeFileSync(join(folder, 'crontab'), `${time} /opt/backup.sh\n`);
      return as('submit', 'import', 'crontab', 'crontab', '--group', 'cron');
    };
    const named = ['--group', 'cron', '--task-id', /cron:\S+/.exec((await imported('@daily')).out)?.[0] ?? ''];
    await as('admin', 'schedule', 'update', ...named, '--max-retry-times', '3');
    expect((await imported('@hourly')).code).toBe(0);
    await as('admin', 'schedule', 'suspend', ...named);
    expect(await imported('@weekly')).toMatchObject({
      code: 1,
      out: expect.stringMatching(/NOT_TAKEN .*NOT_PERMITTED/),
    });
    expect(JSON.parse((await as('admin', 'schedule', 'get', ...named, '-o', 'json')).out)).toMatchObject({
      state: 'SCHEDULE_STATE_SUSPENDED',
      job: { cron_expression: '@hourly', max_retry_times: 3 },
    });
  });
});

describe('the catalog', () => {
  const apply = (role: string, text: string, ...options: string[]): Promise<Ended> => {
    writeFileSync(join(folder, 'alerts.yaml'), text);
    return as(role, 'apply', 'alerts.yaml', ...options);
  };
  const names = async (role: string, kind: string): Promise<string[]> =>
    (JSON.parse((await as(role, kind, 'list', '-o', 'json')).out) as { name: string }[]).map(({ name }) => name);

  it('takes channels before the rules that name them, and never shows their secrets', async () => {
    const file = `alerts:
  - { name: 007, on: RUNS_LONG, after: 45m, node_groups: shop, to: ops }
channels:
  - { name: ops, format: webhook, url: 'http://127.0.0.1:1/s3cret', sign_with: s3cret }`;
    expect((await apply('admin', file, '--dry-run')).out).toMatch(/CREATED +channel +ops\nCREATED +alert +007/);
    expect((await apply('admin', file)).code).toBe(0);
    expect(await apply('admin', file)).toMatchObject({ code: 0, out: '' });
    expect((await apply('admin', file.replace('with: s3cret', 'with: s3cret2'))).out).toMatch(
      /CHANGED +channel +ops +sign_with/,
    );
    const { out: exported } = await as('admin', 'export');
    expect(exported).toContain('after: 45m');
    expect(await apply('admin', exported)).toMatchObject({ code: 0, out: '' });
    const { out: audit } = await as('admin', 'audit', 'list', '-o', 'json');
    const change = (JSON.parse(audit) as Record<string, string>[]).find(({ target: name }) => name === 'ops');
    expect(change).toMatchObject({
      method: 'PutCatalogEntry',
      old_value: expect.stringContaining('127.0.0.1:1/(hidden)'),
    });
    expect(exported + audit + (await as('read', 'channel', 'get', 'ops', '-o', 'json')).out).not.toContain('s3cret');
    expect(await as('admin', 'channel', 'delete', 'ops')).toMatchObject({
      code: 4,
      err: expect.stringContaining('alert 007 refers'),
    });
  });

  it('lets an operator see and change only the entries of its groups', async () => {
    const own = 'alerts:\n  - { name: etl, on: [FAILED], node_groups: [etl-eu], to: [ops] }';
    expect((await apply('etl', own)).code).toBe(0);
    expect(await names('etl', 'alert')).toEqual(['etl']);
    for (const other of [
      own.replace('[etl-eu]', '[etl-eu, shop]'),
      own.replace('node_groups: [etl-eu], ', ''),
      'channels:\n  - { name: mine, format: slack, url: "http://127.0.0.1:1/" }',
    ])
      expect((await apply('etl', other)).out).toMatch(/FAILED .*NOT_PERMITTED/);
    expect((await apply('etl', own.replace('name: etl', 'name: "007"'))).out).toMatch(/FAILED .*NOT_PERMITTED/);
    for (const words of [
      'alert get 007',
      'alert delete 007',
      'alert silence --for 1h',
      'alert test ops',
      'alert history',
    ])
      expect(await as('etl', ...words.split(' '))).toMatchObject({
        code: 4,
        err: expect.stringContaining('NOT_PERMITTED'),
      });
    expect((await as('etl', 'alert', 'silence', 'no_worker', '--group', 'etl-*', '--for', '1h')).code).toBe(0);
    expect((await as('read', 'alert', 'delete', 'etl')).code).toBe(4);
  });

  it('prunes only entries of the groups and kinds that the files name', async () => {
    const file = 'groups:\n  - node_group: etl-eu\nalerts:\n  - { name: new, node_groups: [etl-eu] }';
    expect((await apply('admin', 'groups:\n  - node_group: etl-eu', '--prune')).out).toBe('');
    expect((await apply('admin', file, '--prune')).out).toMatch(/DELETED +alert +etl\n$/);
    expect(await names('admin', 'alert')).toEqual(['007', 'new']);
  });
});
