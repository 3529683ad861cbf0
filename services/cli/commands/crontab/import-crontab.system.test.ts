import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Schedule } from '../../../../shared/grpc/generated/lts/v1/Schedule.ts';
import { eventually } from '../../../../test/kit/eventually.ts';
import { type Ended, lts } from '../../../../test/kit/lts.ts';
import { lastingPort } from '../../../../test/kit/ports.ts';
import { ServiceProcess } from '../../../../test/kit/service-process.ts';

// The real command against a real tracker.

const folder = mkdtempSync(join(tmpdir(), 'lts-crontab-'));
const file = join(folder, 'input');
let tracker: ServiceProcess;
let env: Record<string, string>;
const run = (...args: string[]): Promise<Ended> => lts(args, { env });

beforeAll(async () => {
  tracker = new ServiceProcess(['job-tracker', '--listen', '127.0.0.1:0', '--data-dir', join(folder, 'tracker')]);
  env = { LTS_TARGET: await tracker.address() };
  await eventually(async () => (await run('schedule', 'get', '--task-id', 'a', '--group', 'g')).code === 3);
});
afterAll(async () => {
  await tracker.stop();
  rmSync(folder, { recursive: true, force: true });
});

async function imported(
  text: string,
  group: string,
  ...args: string[]
): Promise<{ ids: string[]; changes: string[]; err: string }> {
  writeFileSync(file, text);
  const { code, out, err } = await run(
    'import',
    'crontab',
    file,
    '--group',
    group,
    '--zone',
    'UTC',
    '-o',
    'json',
    ...args,
  );
  expect({ code, out, err }).toMatchObject({ code: 0 });
  const lines = JSON.parse(out) as { task_id: string; change: string }[];
  return { ids: lines.map(({ task_id: id }) => id), changes: lines.map(({ change }) => change), err };
}

async function scheduleOf(taskId: string, group: string): Promise<Schedule> {
  return JSON.parse(
    (await run('schedule', 'get', '--task-id', taskId, '--group', group, '-o', 'json')).out,
  ) as Schedule;
}

const backup = '0 3 * * * /opt/backup.sh --full\n';

describe('lts import crontab', () => {
  it('takes @reboot, and says how it differs', async () => {
    const { ids, err } = await imported('@reboot /opt/warm.sh\n', 'boot');
    expect(err).toMatch(/each start of an agent, not of its host.*daemon/);
    expect((await run('import', 'crontab', file, '--group', 'boot')).out).not.toContain('9999');
    expect((await scheduleOf(ids[0] ?? '', 'boot')).job?.cron_expression).toBe('@reboot');
  });

  it('lets new entries overlap, and keeps the policy of stored ones', async () => {
    const [id = ''] = (await imported(backup, 'overlap')).ids;
    const relies = async (): Promise<boolean> => (await scheduleOf(id, 'overlap')).job?.rely_on_prev_cycle ?? true;
    expect(await relies()).toBe(false);
    expect((await scheduleOf(id, 'overlap')).job?.blocking_policy).toMatchObject({ limit: 5 });
    await run('schedule', 'update', '--task-id', id, '--group', 'overlap', '--clear', 'rely,blocking');
    expect([(await imported(backup, 'overlap')).changes, await relies()]).toEqual([['UNCHANGED'], true]);
    expect([(await imported(backup.replace('3', '4'), 'overlap')).changes, await relies()]).toEqual([
      ['CHANGED'],
      true,
    ]);
  });

  it('can be exported and applied elsewhere, and names the values that stay hidden', async () => {
    const [id = ''] = (await imported(`PATH=/opt/bin\n${backup}`, 'source')).ids;
    const { out, err } = await run('export', '--group', 'source');
    writeFileSync(file, out.replaceAll('source', 'copy'));
    expect([err, (await run('apply', file)).code]).toEqual(['', 0]);
    expect((await scheduleOf(id, 'copy')).job?.script?.environment).toEqual({ PATH: '/opt/bin', SHELL: '/bin/sh' });
    await imported(`DB=hunter2\n${backup}`, 'source');
    expect(await run('export', '--group', 'source')).toMatchObject({
      out: expect.not.stringContaining('hunter2'),
      err: expect.stringContaining('fill in script.environment.DB'),
    });
  });

  it('prints rules for MAILTO that lts apply takes', async () => {
    const { ids, err } = await imported(
      `MAILTO=ops@example.com, root\n${backup}MAILTO=""\n@daily /bin/true\n`,
      'mailed',
    );
    writeFileSync(file, /^channels:\n(?:.+\n)+/m.exec(err)?.[0] ?? '');
    expect(await run('apply', file)).toMatchObject({ code: 0 });
    expect(JSON.parse((await run('export', '-o', 'json')).out)).toMatchObject({
      channels: [{ format: 'mail', mail_to: ['ops@example.com', 'root@localhost'] }],
      alerts: [{ on: ['FAILED'], node_groups: ['mailed'], task_id: ids[1] }],
    });
  });

  it('gives the same command on two hosts two schedules', async () => {
    const [first, second] = [
      await imported(backup, 'two', '--node', 'web-1'),
      await imported(backup, 'two', '--node', 'web-2'),
    ];
    const schedules = await Promise.all([...first.ids, ...second.ids].map((id) => scheduleOf(id, 'two')));
    expect(schedules.map(({ job }) => job?.placement?.nodes)).toEqual([['web-1'], ['web-2']]);
    expect(second.err).not.toContain(first.ids[0]);
    expect(await imported(backup, 'two', '--node', 'web-1')).toMatchObject({ ids: first.ids, changes: ['UNCHANGED'] });
  });

  it('keeps the id that release 0.14.1 gave an entry, for its node alone', async () => {
    const id = 'cron:backup.sh-3cc7bc';
    writeFileSync(
      file,
      JSON.stringify({
        task_id: id,
        node_group: 'old',
        cron_expression: '0 3 * * *',
        cron_dialect: 'UNIX',
        time_zone: 'UTC',
        script: {
          program: '/bin/sh',
          arguments: ['-c', '/opt/backup.sh --full'],
          environment: { PATH: '/usr/bin:/bin:/usr/sbin:/sbin' },
        },
        placement: { nodes: ['web-1'], only_nodes: true },
      }),
    );
    await run('job', 'submit', '--file', file);
    expect((await imported(backup, 'old', '--node', 'web-2')).ids).not.toEqual([id]);
    expect(await imported(backup, 'old')).toMatchObject({
      ids: [`${id}-2`],
      err: expect.stringContaining(`${id} has the same command`),
    });
    expect(await imported(backup, 'old', '--node', 'web-1')).toMatchObject({ ids: [id], changes: ['CHANGED'] });
    expect((await scheduleOf(id, 'old')).job).toMatchObject({
      placement: { nodes: ['web-1'] },
      script: { environment: { SHELL: '/bin/sh' } },
    });
  });

  it('leaves unchanged entries alone, and keeps suspension and retries of changed ones', async () => {
    const [id = ''] = (await imported(`A=1\n${backup}`, 'again')).ids;
    const named = ['--task-id', id, '--group', 'again'];
    await run('schedule', 'update', ...named, '--max-retry-times', '3');
    await run('schedule', 'suspend', ...named);
    const before = await scheduleOf(id, 'again');
    expect((await imported(`A=1\n${backup}`, 'again')).changes).toEqual(['UNCHANGED']);
    expect(await scheduleOf(id, 'again')).toEqual(before);
    expect((await imported(`A=2\n${backup}`, 'again')).changes).toEqual(['CHANGED']);
    expect((await imported(`A=2\n${backup.replace('3', '4')}`, 'again')).changes).toEqual(['CHANGED']);
    expect(await scheduleOf(id, 'again')).toMatchObject({
      state: 'SCHEDULE_STATE_SUSPENDED',
      job: { max_retry_times: 3, cron_expression: '0 4 * * *' },
    });
  });

  it('names the schedules of entries that have left the file', async () => {
    const evening = backup.replace('3', '20');
    const { ids } = await imported(`${backup}${evening}@daily /opt/clean.sh\n`, 'edited');
    const again = await imported(`${evening}@daily /opt/clean.sh --all\n`, 'edited');
    expect(again).toMatchObject({ ids: [ids[1], expect.any(String)], changes: ['UNCHANGED', 'CREATED'] });
    expect(again.err.match(/^\S+(?= is not in this crontab)/gm)).toEqual([ids[0], ids[2]]);
  });

  it('makes schedules that survive export and apply', async () => {
    await imported(`A=1\n${backup}@daily mail joe%Hello\n`, 'files', '--node', 'web-1');
    writeFileSync(file, (await run('export', '--group', 'files')).out);
    expect(await run('apply', file)).toEqual({ code: 0, out: '', err: '2 entries are as the files say\n' });
  });

  it('looks at a file without a server', async () => {
    const { changes, err } = await imported(
      '@daily date +%F',
      'g',
      '--dry-run',
      '--target',
      `127.0.0.1:${await lastingPort()}`,
    );
    expect(changes).toEqual(['CREATED']);
    expect(err).toContain('line 1: the command ends at %');
  });
});
