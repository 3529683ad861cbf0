import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { JobClient } from '../../../../services/job-client/index.ts';
import { partitionOf } from '../../../../shared/partition.ts';
import { Admin } from '../../../harness/cluster/admin.ts';
import { eventually } from '../../../kit/eventually.ts';
import { lts } from '../../../kit/lts.ts';
import { startPasswordPostgres } from '../../../kit/password-postgres.ts';
import { ZooKeeperServer } from '../../../kit/zookeeper.ts';
import { renderChart } from '../chart.ts';
import { startOutsideWorker, submitByGrpcurl } from './outside.ts';
import { PodHost, type PodHostOptions } from './pod-host.ts';
import { testFolder } from './test-folder.ts';
import { variants } from './variants.ts';

/** Starts the servers and makes the Secrets that an operator provides. */
async function provide(folder: string, secretName: string): Promise<PodHostOptions> {
  const secret = { password: 'p@ss:w/rd', 'zookeeper-login': 'lts:secret', 'metrics-token': 'a-token-for-prometheus' };
  const postgres = await startPasswordPostgres(folder, secret.password);
  onTestFinished(() => postgres.stop());
  const zookeeper = await ZooKeeperServer.start({ requiresLogin: true, tickMs: 500 });
  onTestFinished(() => zookeeper.stop());
  await lts(['access', 'init', '--dir', join(folder, 'access')]);
  const secrets: PodHostOptions['secrets'] = { [secretName]: secret };
  for (const name of ['tracker', 'gateway', 'worker']) {
    const own = join(folder, 'access', name);
    secrets[`lts-access-${name}`] = Object.fromEntries(
      readdirSync(own).map((file) => [file, readFileSync(join(own, file), 'utf8')]),
    );
  }
  return {
    folder,
    secrets,
    servers: { 'postgres:5432': `127.0.0.1:${postgres.port}`, 'zookeeper:2181': zookeeper.connect },
  };
}

it.each(variants)('the pods of the chart with $name run jobs before and after a failover', async ({ values, pods }) => {
  const folder = testFolder();
  const secretName = 'existingSecret' in values ? String(values.existingSecret) : 'lts-postgres';
  const host = new PodHost(renderChart(values, 'jobs'), await provide(folder, secretName));
  onTestFinished(() => host.stop());
  await host.start();
  expect(host.pods).toHaveLength(pods);
  for (const pod of host.pods) {
    for (const probe of ['startupProbe', 'readinessProbe', 'livenessProbe'] as const)
      await eventually(async () => pod.process.ended ?? pod.passes(probe), {
        everyMs: 200,
        what: `${probe} of ${pod.name}`,
      });
    expect(pod.process.ended && pod.process.output).toBeUndefined();
  }

  const gateway = host.addressOf('job-client:7400');
  const access = 'access' in values ? join(folder, 'access') : undefined;
  const admin = new Admin(gateway, undefined, access && join(access, 'admin'));
  const client = new JobClient({ gateway, ...(access && { access: join(access, 'admin') }) });
  onTestFinished(() => client.close().finally(() => admin.close()));
  const ran = await startOutsideWorker(gateway, access);
  const runJobs = async (name: string): Promise<void> => {
    const job = { task_id: name, node_group: 'demo', type: 'echo', payload: name };
    expect(await client.run(job)).toMatchObject({ message: name });
    await submitByGrpcurl(gateway, access, name);
    await eventually(() => ran.includes(name));
  };
  await runJobs('before');
  const owner = await eventually(async () => {
    const { map } = await admin.cluster();
    const nodeId = map?.owners.find(({ partition }) => partition === partitionOf('demo', map.partitions))?.node_id;
    return host.pods.find(({ name }) => name === nodeId);
  });
  owner.process.kill();
  await runJobs('after');
  expect(ran).toEqual(['before', 'after']);
});
