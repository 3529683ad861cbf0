import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { storesFor } from '../../kit/sized.ts';
import { Cluster, group } from '../../harness/cluster/cluster.ts';

let cluster: Cluster | undefined;
afterEach(() => cluster?.stop());

const runners = `
import { appendFileSync } from 'node:fs';
export const runners = { default: ({ job }) => appendFileSync(process.env.NOTES, job.taskId + '\\n') };`;

it.each(storesFor('postgres'))(
  'begins a schedule once after all that it follows, although the tracker is killed as they end, on %s',
  async (store) => {
    cluster = await Cluster.start({ store });
    const { folder } = cluster;
    const tracker = cluster.tracker('a');
    const [notes, module] = [join(folder, 'notes'), join(folder, 'runners.mjs')];
    writeFileSync(module, runners);
    writeFileSync(notes, '');
    const count = (task: string): number =>
      readFileSync(notes, 'utf8')
        .split('\n')
        .filter((line) => line === task).length;
    await cluster.startWorker('w1', { runners: module, env: { NOTES: notes } });
    const command = async (...words: string[]): Promise<void> =>
      expect(await lts([...words, '--target', tracker.address])).toMatchObject({ code: 0 });
    const submit = (task: string, ...more: string[]): Promise<void> =>
      command('job', 'submit', '--task-id', task, '--group', group, '--cron', '0 0 1 1 *', ...more);
    await submit('report', '--follows-all', 'load,bill');
    await submit('mail');
    await submit('load', '--followers', 'report,mail');
    await submit('bill', '--followers', 'report,gone');
    const trigger = (task: string): Promise<void> =>
      command('schedule', 'trigger', '--task-id', task, '--group', group);
    const round = async (number: number): Promise<void> => {
      await trigger('load');
      await eventually(() => count('load') === number);
      // Its result is on its way, or has just arrived.
      await tracker.kill();
      await tracker.start();
      await tracker.owns();
      await eventually(() => count('mail') === number, { what: 'the follower of one job has run' });
      expect(count('report')).toBe(number - 1);
      await trigger('bill');
      await eventually(() => count('report') === number, { what: 'the follower of both jobs has run' });
    };
    await round(1);
    await round(2);
    expect([count('load'), count('bill'), count('mail'), count('report')]).toEqual([2, 2, 2, 2]);
  },
);
