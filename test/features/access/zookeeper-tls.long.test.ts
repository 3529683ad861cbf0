import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, it } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { TaskTracker } from '../../../services/task-tracker/index.ts';
import { lts } from '../../kit/lts.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { ZooKeeperServer } from '../../kit/zookeeper.ts';

const folder = mkdtempSync(join(tmpdir(), 'lts-zookeeper-tls-'));
const access = join(folder, 'access');
const closing: (() => unknown)[] = [];

afterEach(async () => {
  for (const close of closing.toReversed()) await close();
  rmSync(folder, { recursive: true, force: true });
});

it('a tracker, a gateway and a worker find each other by a ZooKeeper that speaks only TLS with them', async () => {
  await lts(['access', 'init', '--dir', access]);
  const file = (name: string): string => readFileSync(join(access, 'tracker', name), 'utf8');
  const zookeeper = await ZooKeeperServer.start({
    tls: { certificate: file('tls.crt'), key: file('tls.key'), authority: file('ca.crt') },
  });
  closing.push(() => zookeeper.stop());
  const start = (service: string, part: string): Promise<string> => {
    const own = join(access, part);
    const words = ['--listen', '127.0.0.1:0', '--data-dir', join(folder, part), '--access', own];
    const made = new ServiceProcess([
      service,
      ...words,
      '--zookeeper',
      zookeeper.secureConnect,
      '--zookeeper-tls',
      own,
    ]);
    closing.push(() => made.kill());
    return made.address();
  };
  await start('job-tracker', 'tracker');
  const gateway = await start('job-client', 'gateway');
  const worker = new TaskTracker({
    zookeeper: zookeeper.secureConnect,
    zookeeperTls: join(access, 'worker'),
    access: join(access, 'worker'),
    nodeGroup: 'g',
    runners: { echo: ({ job }) => job.text() },
    dataDir: join(folder, 'worker'),
  });
  closing.push(() => worker.drain());
  await worker.start();
  const client = new JobClient({ gateway, access: join(access, 'admin'), submitTimeout: 60_000 });
  closing.push(() => client.close());
  const job = { task_id: 'a', node_group: 'g', type: 'echo', payload: 'by TLS' };
  expect((await client.run(job))?.message).toBe('by TLS');
});
