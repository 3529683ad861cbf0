/** Jobs in the spellings of other tools, and what the command shows of them. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type Ended, lts } from '../../kit/lts.ts';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { demandedCapabilities } from '../../../shared/job/job-tree.ts';
import { amountsOf, resourcesCheck } from '../../../shared/job/resources.ts';
import { Suite } from '../../harness/one-process/suite.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite'));
afterAll(() => suite.stop());

const shown = (task: string): Promise<string> => suite.lts('schedule', 'get', '--group', 'g', '--task-id', task);

it('takes ordinary spellings, applies them again unchanged, and shows stream and shards', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lts-test-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'jobs.yaml');
  writeFileSync(
    file,
    `jobs:
- task_id: a
  node_group: g
  cron_expression: ['0 3 * * *', '30 15 * * *']
  start_time: 2090-03-04 10:00:00Z
  priority: "50"
  placement: { resources: { memory: 512Mi, disk: 512M } }
  sharding: { count: 2, loads: [5, 1] }
  stream: { threads: 3, pause: 2s }
`,
  );
  await suite.lts('apply', file);
  expect(await suite.lts('apply', file)).toContain('1 entry is as the files say');
  expect(await shown('a')).toMatch(/2; BALANCED; loads 5,1.*3 threads; pause 2s.*2090-03-04T15:30.*2090-03-05T03:00/s);
  const { job } = await suite.client.schedules.get({ node_group: 'g', task_id: 'a' });
  expect([job?.priority, amountsOf(resourcesCheck(job?.placement?.resources, ''))]).toEqual([
    50,
    [
      ['disk', 512e9],
      ['memory', 2 ** 29 * 1_000],
    ],
  ]);
});

it.each([
  [0, [2, 1], true],
  [2, [2, 1], false],
  [0, [2], false],
])('count %i with the loads %j is refused: %s', async (count, loads, isRefused) => {
  const job = { node_group: 'g', task_id: `loads-${count}-${loads.length}`, sharding: { count, loads } };
  const refusal = await suite.client.submit(job).then(() => '', String);
  expect(refusal).toMatch(isRefused ? /give sharding.count/ : /^$/);
});

it('shows an archive, and keeps its hidden header only for the same server', async () => {
  const name = { node_group: 'g', task_id: 'packed' };
  const script = { program: 'sh', archive_url: 'http://127.0.0.1:1/v1.tgz', archive_sha256: 'a'.repeat(64) };
  const plain = { environment: { Token: 'x' }, plain_variables: ['Token'] };
  await suite.client.submit({
    ...name,
    cron_expression: '@never',
    script: { ...script, ...plain, archive_headers: { Token: 'open-sesame' } },
  });
  expect(await shown('packed')).toMatch(/archive\W+http:.*v1.tgz, SHA-256 a{64}/);
  expect((await suite.client.schedules.get(name)).job?.script?.archive_headers).toEqual({ Token: '(hidden)' });
  const line = `schedule update --group g --task-id packed --archive-hash ${'b'.repeat(64)} --archive`;
  const move = (url: string): Promise<Ended> => lts([...line.split(' '), url, '--target', suite.address]);
  expect((await move('http://127.0.0.1:1/v2.tgz')).code).toBe(0);
  expect((await move('http://127.0.0.1:2/v3.tgz')).err).toContain('the address changes');
  expect(await shown('packed')).toContain('v2.tgz');
  await suite.lts(...'schedule update --group g --task-id packed --clear archive'.split(' '));
  expect((await suite.client.schedules.get(name)).job?.script).toMatchObject({ program: 'sh', archive_url: '' });
  const needsUpdate = (more: object): boolean =>
    demandedCapabilities({ script: { ...script, ...more } }).includes('lts.can:archive-options');
  expect([{}, { folder: 'app' }, { archive_headers: { A: 'b' } }].map(needsUpdate)).toEqual([false, true, true]);
});
