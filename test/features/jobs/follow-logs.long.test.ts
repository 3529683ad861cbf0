import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { type RunnerContext, TaskTracker } from '../../../services/task-tracker/index.ts';
import { Cluster } from '../../harness/cluster/cluster.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

it('lts job logs --follow prints each line once, although the tracker is killed', async () => {
  const cluster = await Cluster.start({ graceMs: 300_000 });
  onTestFinished(() => cluster.stop());
  const restart = Promise.withResolvers<void>();
  const count = async ({ log }: RunnerContext): Promise<void> => {
    log.info('line 1');
    await restart.promise;
    log.info('line 2');
  };
  const worker = new TaskTracker({ trackers: cluster.addresses, nodeGroup: 'counts', runners: { count } });
  await worker.start();
  const client = new JobClient({ trackers: cluster.addresses, submitTimeout: 120_000 });
  onTestFinished(async () => {
    restart.resolve();
    await Promise.all([worker.drain(), client.close()]);
  });
  const { instance_id: id } = await client.submit({ task_id: 'count', node_group: 'counts', type: 'count' });
  const words = ['job', 'logs', id, '--follow', '--target', cluster.addresses.join()];
  const command = new ServiceProcess(words);
  onTestFinished(() => command.kill());
  await command.says('line 1');

  await cluster.tracker('a').kill();
  await command.says('nothing answers');
  // A command that has never had an answer may have a wrong address.
  expect((await lts(words)).code).toBe(5);
  await cluster.tracker('a').start();
  restart.resolve();
  expect(await command.exited()).toBe(0);
  expect(command.output.match(/line \d/g)).toEqual(['line 1', 'line 2']);
});
