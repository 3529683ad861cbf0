import { expect, it } from 'vitest';
import type { Runner } from '../../../../services/task-tracker/index.ts';
import { open, shows, suite, useDeskPage } from '../../../harness/console/desk-page.ts';
import { eventually } from '../../../kit/eventually.ts';
import { Turnstile } from './shop.ts';

useDeskPage();

it('console and command show how many parts are done, and max_parallel holds across a change of workers', async () => {
  const gate = new Turnstile();
  const rows = Array.from({ length: 6 }, (_, at) => ({ name: `row-${at}`, type: 'row' }));
  const month: Runner = async ({ runParts }) => (await runParts('rows', rows, { max_parallel: 2 })).failed;
  const row: Runner = async ({ job }) => {
    if (job.taskId === 'row-0') throw new Error('no such customer');
    if (job.taskId !== 'row-1') await gate.pass(job.taskId);
  };
  await suite.startWorker('rows', { nodeGroup: 'import', runners: { row } });
  await suite.startWorker('first', { nodeGroup: 'import', runners: { month } });
  const id = await suite.submit('month', { node_group: 'import', type: 'month' });
  await eventually(() => gate.count === 2);

  const counts = '2 of 6 done, 1 of them without success';
  expect(await suite.lts('job', 'get', id)).toContain(counts);
  await open(`runs/${id}`);
  await shows(counts);

  await suite.stopWorkers('first');
  await suite.startWorker('second', { nodeGroup: 'import', runners: { month } });
  await eventually(async () => /worker\W+second/.test(await suite.lts('job', 'get', id)));
  await gate.releaseAll(4, 2);
  expect((await suite.ended(id)).message).toBe('1');
  expect([gate.entered.length, gate.mostAtOnce]).toEqual([4, 2]);
  await shows('6 of 6 done');
});
