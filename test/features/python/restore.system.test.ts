// System parts: python.
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { python } from '../../harness/libraries/programs.ts';

/** Each style adds a part that the restore loses, except for the last two, and then does what its name says. */
const styles = ['waits', 'returns', 'adds', 'saves', 'is-part', 'added-before', 'adds-afterwards'];

const worker = `
import os, sys
from light_task_scheduler import *
worker = Worker(Client(sys.argv[1]), 'g', threads=20, lease=600)
def say(text): os.write(1, f'<{text}>\\n'.encode())
def until(task, gate):
    say(f'at {gate}')
    while not os.path.exists(f'{sys.argv[2]}/{gate}'): task.sleep(0.05)

@worker._runner('charge')
def charge(task): say(f"charged {task.job['task_id']}")

@worker._runner('outer')
def outer(task): task.add_parts([dict(name='is-part')])

@worker._runner()
def run(task):
    style = task.job['task_id']
    # The parts run only after the restore, when the test lets them.
    def add(n): task.add_parts([dict(name=f'{style}-{n}', type='charge', trigger_time=4102444800000)])
    say(f'began {style}')
    if style == 'added-before': add(1)
    until(task, 'backup')
    if not task.checkpoint and style != 'adds-afterwards': add(1)
    until(task, 'restore')
    if style == 'adds-afterwards': add(1)
    if style == 'adds': add(2)
    if style in ('saves', 'added-before'): task.save('added')
    if style == 'waits': task.run_parts('none', [])
worker.run()`;

it('a restore interrupts just the attempts whose parts it has lost, and no part is missing', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-python-restore-'));
  const address = async (): Promise<string> => `127.0.0.1:${await lastingPort()}`;
  const [gateway, tracker, json] = [await address(), await address(), await address()];
  const start = (): ServiceProcess =>
    new ServiceProcess([
      'standalone',
      '--listen',
      gateway,
      '--tracker-listen',
      tracker,
      '--console-listen',
      json,
      '--data-dir',
      folder,
    ]);
  let server = start();
  const kill = (): Promise<unknown> => (server.kill(), server.exited());
  onTestFinished(() => kill().then(() => rmSync(folder, { recursive: true })));
  await server.says(json);
  const client = new JobClient({ trackers: [tracker] });
  onTestFinished(() => client.close());
  const store = async (...words: string[]): Promise<void> =>
    expect(await lts(['store', ...words, '--data-dir', folder])).toMatchObject({ code: 0 });
  const program = python('-c', worker, `http://${json}`, folder);
  const count = (text: string): number => program.output.split(`<${text}>`).length - 1;
  const ids: string[] = [];
  for (const task_id of styles)
    ids.push(
      (await client.submit({ node_group: 'g', task_id, type: task_id === 'is-part' ? 'outer' : '' })).instance_id,
    );

  await eventually(() => count('at backup') === styles.length);
  await store('backup', '--file', join(folder, 'backup.db'));
  writeFileSync(join(folder, 'backup'), '');
  await eventually(() => count('at restore') === styles.length);
  await kill();
  for (const end of ['', '-wal', '-shm']) rmSync(join(folder, `queue.db${end}`), { force: true });
  copyFileSync(join(folder, 'backup.db'), join(folder, 'queue.db'));
  await store('adopt');
  writeFileSync(join(folder, 'restore'), '');
  server = start();
  await server.says(json);

  const haveEnded = async (): Promise<boolean> => {
    for (const parent of ids)
      for (const { instance_id } of (await client.list({ node_group: 'g', parent, states: ['INSTANCE_STATE_WAITING'] }))
        .instances)
        await client.runNow({ node_group: 'g', instance_id });
    return (await Promise.all(ids.map((instance_id) => client.get({ instance_id })))).every((run) => run.ended_at > 0);
  };
  await eventually(haveEnded, { everyMs: 200 });
  const seen: unknown[] = [];
  for (const [at, style] of styles.entries())
    seen.push([
      style,
      (await client.get({ instance_id: ids[at] ?? '' })).state,
      count(`began ${style}`),
      count(`charged ${style}-1`),
    ]);
  expect(seen).toEqual(styles.map((style, at) => [style, 'INSTANCE_STATE_SUCCEEDED', at < 5 ? 2 : 1, 1]));
  expect(count('charged adds-2')).toBe(1);
});
