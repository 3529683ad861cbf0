import { expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { Site } from '../../../harness/programs/site.ts';
import { pythonWorker } from './python-worker.ts';
import { expectColumn, faults } from './table.ts';
import { rows as all } from './rows.ts';

const { durable: _durable, ...rows } = all;
const start = pythonWorker('test/features/parts/batches/styles.py');
/** The retry of a Python run with parts of `add_parts` and a checkpoint needs force. */
const needsForce = (style: string): boolean => style === 'movesToBatches';

it.each(faults.filter((fault) => fault !== 'none'))('the styles of run_parts in Python, with the fault: %s', (fault) =>
  expectColumn(fault, { rows, start, needsForce }),
);

it('in Python, a truncated result fails its reader, and a failed part that is read does not fail the run', async () => {
  const site = new Site(packageRoot);
  await site.start();
  onTestFinished(() => site.close());
  start(site);
  await site.client.submitMany(
    ['readsTruncated', 'toleratesFailure'].map((type) => ({ task_id: type, node_group: 'shop', type })),
  );
  expect(await site.untilEnd('readsTruncated')).toMatchObject({
    state: 'INSTANCE_STATE_FAILED',
    message: expect.stringContaining('part all was truncated'),
  });
  expect(site.recordsOf('readsTruncated').effects).toEqual(['True']);
  expect(await site.untilEnd('toleratesFailure')).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', message: '1' });
});
