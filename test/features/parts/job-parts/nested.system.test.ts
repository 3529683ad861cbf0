/** A part that is a job can have work below it, as a step can: parts of its own, or its job in another group. */
import { expect, it } from 'vitest';
import { type JobPart, Outcome, type Runner } from '../../../../services/task-tracker/index.ts';
import { Payouts, type RunnersOf, task } from '../../../harness/played/payouts.ts';
import { minuteMs } from '../../../harness/played/stage.ts';

const partIn = (node_group: string, type: string): JobPart => ({ name: 'x', as_job: true, node_group, type });

function runnerOf(part: JobPart): Runner {
  return async ({ runParts }) => {
    await runParts('batch', [part]);
  };
}

const runnersOf: RunnersOf = (pay) => ({
  far: runnerOf(partIn('far', 'ship')),
  near: runnerOf(partIn('a', 'ship')),
  'near, then near': runnerOf(partIn('a', 'near')),
  'near, then far': runnerOf(partIn('a', 'far')),
  ship: ({ signals }) => (signals['go'] === undefined ? Outcome.sleep() : pay('ship')),
});

it.each(['far', 'near, then near', 'near, then far'])('a signal wakes a sleeping part: %s', async (type) => {
  const bank = await Payouts.start(runnersOf);
  await bank.startWorker();
  await bank.startWorker([], 'far');
  const id = await bank.run({ type });
  expect(bank.paid).toEqual([]);
  await bank.stage.during(bank.stage.client.signal(task, 'go'));
  await bank.stage.advance(minuteMs);
  expect([await bank.stateOf(id), bank.paid]).toEqual(['SUCCEEDED', ['ship']]);
});

it('a run that is cancelled between two workers keeps its key until its part in another group has stopped', async () => {
  const bank = await Payouts.start(runnersOf);
  const { stage } = bank;
  await stage.during(stage.client.limits.setGroup({ node_group: 'a', key_max_running: 1 }));
  const first = await bank.startWorker();
  await stage.startWorker('far', (host) => {
    const ship: Runner = async () => {
      bank.paid.push('ship');
      await host.spend(10 * minuteMs);
      bank.paid.push('shipped');
    };
    return { runners: { ship }, stopWaitMs: 60 * minuteMs };
  });
  await bank.run({ type: 'far', limit_key: 'tenant' });
  await stage.stop(first);
  await stage.during(stage.client.cancel(task));
  await bank.startWorker();
  await bank.run({ task_id: 'next', type: 'pay', payload: 'next', limit_key: 'tenant' });
  await stage.advance(15 * minuteMs);
  expect(bank.paid).toEqual(['ship', 'shipped', 'next']);
});
