import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';

let cluster: Cluster | undefined;
afterEach(() => cluster?.stop());

const closed = { name: 'days', rules: [{ days: ['MON-SUN'] }] };
const job = {
  node_group: group,
  cron_expression: '* * * * * *',
  time_zone: 'Asia/Shanghai',
  rely_on_prev_cycle: false,
  misfire_policy: { action: 'FIRE_ALL' },
};

it.each(['sqlite', 'postgres'] as const)(
  'fires no time twice and no closed one, although the tracker is killed right after an edit, on %s',
  async (store) => {
    cluster = await Cluster.start({ store });
    const [tracker, file] = [cluster.tracker('a'), join(cluster.folder, 'file.json')];
    const command = async (...words: string[]): Promise<string> => {
      const { code, out, err } = await lts([...words, '--target', tracker.address]);
      expect({ code, err }).toMatchObject({ code: 0 });
      return out;
    };
    const apply = (definitions: object): Promise<string> => {
      writeFileSync(file, JSON.stringify(definitions));
      return command('apply', file);
    };
    const timesOf = async (task: string): Promise<number[]> => {
      const out = await command('job', 'list', '--task-id', task, '--limit', '1000', '-o', 'json');
      const runs = JSON.parse(out) as { scheduled_time: number | string }[];
      return runs.map(({ scheduled_time: time }) => new Date(time).getTime()).toSorted((a, b) => a - b);
    };
    const jobs = [
      { ...job, task_id: 'closes', calendar: { name: 'office' } },
      { ...job, task_id: 'plain' },
    ];
    await apply({ calendars: [{ name: 'office', bases: ['days'] }, { name: 'days' }], jobs });
    await eventually(async () => (await timesOf('closes')).length >= 2);
    await apply({ calendars: [closed] });
    const closedAt = Date.now();
    await tracker.kill();
    await tracker.start();
    await tracker.owns();
    await eventually(async () => (await timesOf('plain')).filter((time) => time > closedAt).length >= 6);
    const times = await timesOf('closes');
    expect(times).toEqual(times.map((_, i) => (times[0] ?? 0) + 1_000 * i));
    expect(times.at(-1)).toBeLessThan(closedAt + 2_000);
    expect(await command('job', 'explain', '--task-id', 'plain', '--group', group)).not.toContain('calendar');
  },
);
