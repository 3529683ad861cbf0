/** The same schedule from the command, the form and a file, and the settings of a real agent. */
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { create } from 'tar';
import { expect, it, onTestFinished } from 'vitest';
import { eventually } from '../../../kit/eventually.ts';
import { ServiceProcess } from '../../../kit/service-process.ts';
import { desk, nameOf, open, page, shows, suite, useDeskPage, yearly } from '../../../harness/console/desk-page.ts';
import { button, confirm, fill, type Typed } from '../../../harness/console/desk.ts';

useDeskPage();

const named = (task: string): string[] => ['--task-id', task, '--group', 'shop'];
const [url, hash, list] = ['http://127.0.0.1/a.tgz', 'a'.repeat(64), '0 3 1 6 *; 30 4 2 7 *'];

it.each<[string, string[], Typed, object]>([
  ['list', ['--cron', list], { cron_expression: list }, { cron_expression: list }],
  ['reboot', ['--cron', '@reboot'], { cron_expression: '@reboot' }, { cron_expression: '@reboot' }],
  [
    'loads',
    '--shards 3 --loads 5,1 --allocation custom'.split(' '),
    {
      _shards: 'split',
      'sharding.count': '3',
      'sharding.allocation': 'By the function of the runner',
      'sharding.loads': '5, 1',
    },
    { sharding: { count: 3, loads: [5, 1], allocation: expect.stringContaining('CUSTOM') } },
  ],
  [
    'stream',
    '--stream-threads 2 --stream-fetch-size 9 --stream-pause 0s --stream-window 22:00-06:00 --stream-zone Asia/Tokyo'.split(
      ' ',
    ),
    {
      'stream.threads': '2',
      'stream.fetch_size': '9',
      'stream.pause': '0',
      'stream.windows': ['22:00-06:00'],
      'stream.time_zone': 'Asia/Tokyo',
    },
    {
      stream: {
        threads: 2,
        fetch_size: 9,
        pause: expect.anything(),
        windows: ['22:00-06:00'],
        time_zone: 'Asia/Tokyo',
      },
    },
  ],
  [
    'archive',
    ['--program', 'bash', '--archive', url, '--archive-hash', hash],
    { _kind: 'script', 'script.archive_url': url, 'script.archive_sha256': hash },
    { script: { archive_url: url, archive_sha256: hash } },
  ],
])('%s comes from command, form and file', async (task, options, typed, expected) => {
  for (const each of [task, `${task}-form`]) await suite.submit(each, yearly);
  await suite.lts('schedule', 'update', ...named(task), ...options);
  await open(`schedules/shop/${task}-form/edit`);
  await fill(page, typed);
  await button(page, 'Save').click();
  await page.waitForURL(`**/${task}-form`);
  const file = join(suite.folder, 'exported.yaml');
  writeFileSync(file, (await suite.exported()).replace(`${task}-form`, `${task}-file`));
  await suite.lts('apply', file);
  expect(await suite.lts('apply', file)).toContain('entries are as the files say');
  for (const each of [task, `${task}-form`, `${task}-file`]) expect(await desk.exported(each)).toMatchObject(expected);
});

it('a manual run names its node in command and console', async () => {
  const ran: string[] = [];
  for (const node of ['a', 'b'])
    await suite.startWorker(node, { nodeGroup: 'shop', runners: { where: () => ran.push(node) } });
  await suite.submit('where', { ...yearly, type: 'where', placement: { order: 'FIRST' } });
  await suite.lts('schedule', 'trigger', ...named('where'), '--node', 'b', '--wait');
  await open('schedules/shop/where');
  await button(page, 'Run now').click();
  await page.getByLabel('Only on this worker').fill('typo');
  await confirm(page, 'one more run', 'Run now');
  await shows('not connected');
  await page.getByLabel('Only on this worker').fill('b');
  await confirm(page, 'one more run', 'Run now');
  await eventually(() => ran.length === 2);
  expect(ran).toEqual(['b', 'b']);
});

it('an agent runs an archive at its start, and stops it at its booked memory', async () => {
  const file = join(suite.folder, 'app.tgz');
  writeFileSync(
    join(suite.folder, 'grow.js'),
    'globalThis.kept = Buffer.alloc(99e6, 1); setTimeout(() => {}, 600_000);',
  );
  await create({ file, cwd: suite.folder, gzip: true }, ['grow.js']);
  const server = createServer((_, response) => response.end(readFileSync(file)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const sha256 = createHash('sha256').update(readFileSync(file)).digest('hex');
  await suite.lts(
    'job',
    'submit',
    ...named('grow'),
    ...`--cron @reboot --program node --arg grow.js --needs memory=64MiB --archive http://${host}/ --archive-hash ${sha256}`.split(
      ' ',
    ),
  );
  const settings = `--group shop --allow-programs node --allow-archives ${host} --resources memory=1GiB --enforce-memory`;
  const agent = new ServiceProcess([
    'agent',
    '--trackers',
    suite.trackerAddress,
    '--data-dir',
    join(suite.folder, 'agent'),
    ...settings.split(' '),
  ]);
  onTestFinished(async () => {
    await agent.stop();
    server.close();
  });
  const failed = await eventually(
    async () => (await suite.client.list({ ...nameOf('grow'), states: ['FAILED'] })).instances[0],
  );
  expect(failed.message).toContain('out of memory');
});
