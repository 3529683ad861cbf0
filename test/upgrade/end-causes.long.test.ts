/** Causes of ends beside the nodes and the rows of 0.23.0, which has none. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Database from 'better-sqlite3';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../services/job-client/index.js';
import { python } from '../harness/libraries/programs.js';
import { eventually } from '../kit/eventually.js';
import { lastingPort } from '../kit/ports.js';
import { buildRelease } from './build-release.js';
import { Release } from './release.js';

const [old, current] = [new Release(buildRelease('25defb4f')), new Release()];

/** Its save and its end have fields that 0.23.0 refuses. */
const pythonWorker = `
import sys
from light_task_scheduler import *
worker = Worker(Client(sys.argv[1]), 'python', threads=2)
worker.runner('part')(lambda task: None)
@worker.runner()
def run(task):
    task.add_parts([dict(name='a', type='part')])
    task.save(1)
    raise DoNotRetry(task.job['task_id'] == 'before' and 'timed out after 30 s' or 'its end is unknown: ask the bank')
worker.run()`;

it('timeouts of 0.23.0 are recognized, errors of runners are not, and no row is rewritten', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-end-causes-'));
  const [tracker, json] = [`127.0.0.1:${await lastingPort()}`, `127.0.0.1:${await lastingPort()}`];
  const standalone =
    `standalone --listen 127.0.0.1:0 --tracker-listen ${tracker} --console-listen ${json} --data-dir`.split(' ');
  let server = old.start(...standalone, folder);
  const agent = old.start(
    ...`agent --trackers ${tracker} --group g --allow-programs sleep --data-dir`.split(' '),
    folder,
  );
  const client = new JobClient({ trackers: [tracker] });
  onTestFinished(async () => {
    await client.close();
    for (const service of [agent, server]) await service.stop();
    rmSync(folder, { recursive: true });
  });
  python('-c', pythonWorker, `http://${json}`);
  const fail = async (task_id: string): Promise<void> => {
    await server.says(json);
    await client.submit({
      task_id,
      node_group: 'g',
      script: { program: 'sleep', arguments: ['600'] },
      execution_timeout: 200,
    });
    await client.submit({ task_id, node_group: 'python' });
    for (const node_group of ['g', 'python'])
      await eventually(async () => (await client.get({ task_id, node_group })).ended_at > 0);
  };

  await fail('before');
  await server.stop();
  server = current.start(...standalone, folder);
  await fail('after');

  for (const task_id of ['before', 'after'])
    for (const [node_group, end_cause] of Object.entries({ g: 'END_CAUSE_TIMED_OUT', python: 'END_CAUSE_ORDINARY' })) {
      const name = { task_id, node_group };
      expect([await client.get(name), ...(await client.attempts(name))]).toMatchObject([{ end_cause }, { end_cause }]);
    }
  expect((await client.get({ task_id: 'before', node_group: 'python' })).message).toBe('timed out after 30 s');
  const store = new Database(join(folder, 'queue.db'), { readonly: true });
  const stored = store
    .prepare("SELECT end_cause FROM ended JOIN instance USING (seq) WHERE task_id = 'before'")
    .pluck()
    .all();
  store.close();
  expect(stored).toEqual([null, null]);
});
