/** A problem about a long run tells one that still logs from one that has gone silent. */
import { expect, it, onTestFinished } from 'vitest';
import type { RunnerContext, Runners } from '../../../services/task-tracker/index.ts';
import { headlineOf } from '../../../shared/problems/problem-texts.ts';
import { remedyOf } from '../../../shared/problems/remedies.ts';
import { Office } from '../../harness/played/office.ts';
import { type Host, minuteMs } from '../../harness/played/stage.ts';

function runnersOf(host: Host): Runners {
  const logsFor =
    (rounds: number) =>
    async ({ log, signal }: RunnerContext) => {
      for (let round = 1; !signal.aborted && (await host.spend(minuteMs / 3)); round++)
        if (round <= rounds) log.info('copying the card 4111');
    };
  return { slow: logsFor(Infinity), hung: logsFor(7), mute: logsFor(0) };
}

it('gives the age of the last log line but not its text, also after a restart of the tracker', async () => {
  const office = await Office.open();
  const { stage } = office;
  onTestFinished(() => stage.close());
  const alert = { on: ['RUNS_LONG'], task_id: 'flow', after: 5 * minuteMs };
  await office.call('CatalogService/PutCatalogEntry', { name: 'long', value: { alert } });
  for (const type of ['slow', 'hung', 'mute']) {
    const queue = `${type}-queue`;
    for (const group of [type, queue]) await stage.startWorker(group, (host) => ({ runners: runnersOf(host) }));
    await office.call('AdminService/SetGroupLimits', { node_group: queue, limits: { max_running: 1 } });
    for (const job of [
      { task_id: 'sync', node_group: type, type, cron_expression: '* * * * *' },
      { task_id: 'flow', node_group: type, workflow: { steps: [{ name: 'a', job: { type } }] } },
      ...['a', 'b'].map((task_id) => ({ task_id, node_group: queue, type })),
    ])
      await stage.during(stage.client.submit(job));
  }
  await stage.advance(8 * minuteMs);
  await stage.restartTracker();
  await stage.advance(6 * minuteMs);

  const { problems } = await office.call('AlertService/ListProblems', {});
  expect(JSON.stringify(problems)).not.toContain('4111');
  for (const kind of ['TASK_BLOCKED', 'RUNS_LONG', 'BACKLOG_OLD']) {
    const [slow, hung, mute] = ['slow', 'hung', 'mute'].map((type) =>
      problems.find((each) => each.kind === kind && each.node_group.startsWith(type)),
    );
    expect(slow?.message).toMatch(/; the active run is slow, but logged less than a minute ago$/);
    expect(slow && headlineOf(slow, 'zh-CN')).toContain('较慢');
    expect(remedyOf(kind, 'en', slow?.values)).not.toMatch(/cancel|hangs/);
    expect(hung?.message).toMatch(/; the last log line was 1[01] minutes ago$/);
    expect(remedyOf(kind, 'en', hung?.values)).toContain('hangs');
    expect(mute?.message).not.toMatch(/\blog|is slow/);
  }
});
