import { expect, it, onTestFinished } from 'vitest';
import { Office } from '../../harness/played/office.ts';
import { minuteMs } from '../../harness/played/stage.ts';

it('a timed pause holds work over a restart and ends by itself, unless the group is paused without an end', async () => {
  const office = await Office.open();
  const { stage } = office;
  onTestFinished(() => stage.close());
  const [timed, endless] = [{ pause_for: 30 * minuteMs }, { limits: { paused: true } }];
  const changes = {
    timed: [timed],
    limited: [timed, { limits: { max_running: 2 } }],
    extended: [timed, { pause_for: 60 * minuteMs }],
    before: [endless, timed],
    meanwhile: [timed, endless],
  };
  const ran: string[] = [];
  for (const [node_group, list] of Object.entries(changes)) {
    await stage.startWorker(node_group, () => ({ runners: { default: () => void ran.push(node_group) } }));
    for (const change of list) await office.call('AdminService/SetGroupLimits', { node_group, ...change });
    await stage.during(stage.client.submit({ task_id: 't', node_group }));
  }
  const after = async (minutes: number): Promise<string[]> => {
    await stage.advance(minutes * minuteMs);
    await stage.settle();
    return ran.splice(0).toSorted();
  };
  await stage.restartTracker();
  expect(await after(28)).toEqual([]);
  expect(await after(4)).toEqual(['limited', 'timed']);
  expect(await after(60)).toEqual(['extended']);
});
