import { copyFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { Program } from '../../../harness/libraries/programs.ts';
import { Site } from '../../../harness/programs/site.ts';
import { eventually } from '../../../kit/eventually.ts';
import { go } from '../../../kit/go.ts';
import { lts } from '../../../kit/lts.ts';
import { expectColumn, faults, type Subject } from './table.ts';
import { rows as all } from './rows.ts';

const { replaysAll, givesOpen, marksAsTaken, savesCursor, sleeps, stampsPayloads } = all;
const rows = { replaysAll, givesOpen, marksAsTaken, savesCursor, sleeps, stampsPayloads };
const folder = mkdtempSync(join(tmpdir(), 'lts-go-parts-'));
const program = join(folder, 'styles');

beforeAll(async () => {
  await go('build', '-race', '-o', program, join(packageRoot, 'test/features/parts/batches/styles.go'));
}, 900_000);
afterAll(() => rmSync(folder, { recursive: true }));

const start: Subject['start'] = (site) => {
  const worker = new Program(program, [site.gateway, site.folder], { GORACE: 'halt_on_error=1' });
  return (fault) => {
    worker.child.kill(fault === 'kill' ? 'SIGKILL' : 'SIGTERM');
    return worker.exited;
  };
};

it.each(faults)('the styles of RunParts in Go, with the fault: %s', (fault) => expectColumn(fault, { rows, start }));

it('a Go handler does not take the parts that a restored store has lost for ended ones', async () => {
  const site = new Site(packageRoot);
  await site.start();
  onTestFinished(() => site.close());
  const [data, backup] = [join(site.folder, 'data'), join(site.folder, 'backup.db')];
  const store = async (...words: string[]): Promise<void> =>
    expect(await lts(['store', ...words, '--data-dir', data])).toMatchObject({ code: 0 });
  const records = site.recordsOf('outlastsRestore');
  start(site);
  await site.client.submit({ task_id: 'outlastsRestore', node_group: 'shop', type: 'outlastsRestore' });
  await eventually(() => records.has('began'));
  await store('backup', '--file', backup);
  records.set('backedUp');
  await eventually(() => records.has('charging'));
  await site.restart({
    meanwhile: async () => {
      for (const end of ['', '-wal', '-shm']) rmSync(join(data, `queue.db${end}`), { force: true });
      copyFileSync(backup, join(data, 'queue.db'));
      await store('adopt');
      site.recordsOf('bank').set('open');
    },
  });
  expect(await site.untilEnd('outlastsRestore')).toMatchObject({ state: 'INSTANCE_STATE_SUCCEEDED', attempt: 2 });
  expect(records.effects.filter((effect) => /bob|total/.test(effect))).toEqual(['charge bob', 'total 3']);
});
