import { expect, it, onTestFinished } from 'vitest';
import { Office } from '../../harness/played/office.ts';
import { minuteMs } from '../../harness/played/stage.ts';

it('without a registry, a drain and its end survive a restart of the JobTracker', async () => {
  const office = await Office.open();
  const { stage } = office;
  onTestFinished(() => stage.close());
  const effects: string[] = [];
  const { node } = await stage.startWorker('a', () => ({
    runners: { pay: ({ job }) => void effects.push(job.taskId) },
  }));
  const payAfterRestart = async (task_id: string): Promise<void> => {
    await stage.restartTracker();
    await stage.during(stage.client.submit({ task_id, node_group: 'a', type: 'pay' }));
    await stage.advance(minuteMs);
  };

  await office.call('AdminService/DrainNode', { node_id: node.nodeId });
  await payAfterRestart('first');
  expect(effects).toEqual([]);
  await office.call('AdminService/UndrainNode', { node_id: node.nodeId });
  await payAfterRestart('second');
  expect(effects).toEqual(['first', 'second']);
});
