import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { eventually } from '../../../../test/kit/eventually.js';
import { type Ended, lts } from '../../../../test/kit/lts.js';
import { ServiceProcess } from '../../../../test/kit/service-process.js';

// The real command against a real gateway that checks tokens.

const folder = mkdtempSync(join(tmpdir(), 'lts-roles-'));
let suite: ServiceProcess;
let target = '';

const as = (role: string, ...args: string[]): Promise<Ended> =>
  lts([...args, '--access', `access/${role}`, '--target', target], { cwd: folder });

beforeAll(async () => {
  await lts(['access', 'init'], { cwd: folder });
  for (const role of ['read', 'submit'])
    await lts(['token', 'create', '--name', role, '--role', role, '--out', `access/${role}`], { cwd: folder });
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
