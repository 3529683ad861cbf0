import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, type TestContext } from 'vitest';
import { JobClient } from '../../../services/job-client/index.ts';
import { createAccess } from '../../kit/access-folder.ts';
import { eventually } from '../../kit/eventually.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { startPostgres } from '../../kit/postgres.ts';
import { TcpProxy } from '../../kit/tcp-proxy.ts';
import { ZooKeeperServer } from '../../kit/zookeeper.ts';
import { ownServices } from '../../harness/cluster/own-services.ts';

// The bounds are the grace times of the deploy files. Kubernetes spends 5 s of the gateway's before the signal.
const graceMs = { gateway: 25_000, console: 30_000, worker: 60_000, standalone: 60_000 };
const faults = ['blackhole', 'refuse'] as const;
const free = '127.0.0.1:0';
const job = { task_id: 't', node_group: 'demo', type: 'echo' };

let zookeeper: ZooKeeperServer;
beforeAll(async () => void (zookeeper = await ZooKeeperServer.start()));
afterAll(() => zookeeper.stop());

async function proxyTo(port: number, { onTestFinished }: TestContext): Promise<TcpProxy> {
  const proxy = await TcpProxy.start(port);
  onTestFinished(() => proxy.stop());
  return proxy;
}

/** Opens a connection that sends nothing, as a caller does whose network has gone. */
async function connectSilently(address: string, { onTestFinished }: TestContext): Promise<void> {
  const socket = connect(Number(address.split(':')[1]), '127.0.0.1').on('error', () => undefined);
  onTestFinished(() => void socket.destroy());
  await once(socket, 'connect');
}

/** Leaves a receiver and a submit open at a gateway, and returns the answer to come. */
async function openCalls(gateway: string, fault: () => void, test: TestContext): Promise<{ answer: Promise<unknown> }> {
  const client = new JobClient({ gateway, nodeGroup: 'shop', submitTimeout: 60_000 });
  test.onTestFinished(() => client.close());
  const result = new Promise((resolve) => client.onResult(resolve));
  await client.submit({ ...job, task_id: 'first', node_group: 'nobody', need_feedback: true });
  await client.cancel({ task_id: 'first', node_group: 'nobody' });
  await result;
  fault();
  const answer = client.submitMany([job]);
  await connectSilently(gateway, test);
  await lts(['failstore', 'list', '--target', gateway]);
  return { answer };
}

it.concurrent.for(faults)('gateway and bridge stop without tracker and ZooKeeper: %s', async (fault, test) => {
  const { folder, start } = ownServices(test);
  const port = await lastingPort();
  const [toTracker, toRegistry] = [await proxyTo(port, test), await proxyTo(zookeeper.port, test)];
  let isRunning = false;
  // An executor that takes one run, and answers nothing after that.
  const executor = createServer(({ url }, response) => {
    if (!isRunning) response.end('{"code":200}');
    isRunning ||= url === '/run';
  }).listen(0, '127.0.0.1');
  test.onTestFinished(() => executor.close().closeAllConnections());
  await once(executor, 'listening');
  const at = `127.0.0.1:${(executor.address() as AddressInfo).port}`;
  writeFileSync(join(folder, 'token'), 'a-token-for-this-test-only\n', { mode: 0o600 });
  await start(
    `job-tracker --listen 127.0.0.1:${port} --advertise ${toTracker.connect} --zookeeper ${zookeeper.connect} --cluster ${fault}`,
  ).address();
  const common = `--listen ${free} --zookeeper ${toRegistry.connect} --cluster ${fault}`;
  const gateway = start(`job-client ${common} --submit-timeout 60s`);
  const bridge = start(
    `xxl-bridge ${common} --token-file token --allow-targets ${at} --executor app=http://${at} --shutdown-grace 1s`,
  );
  const through = await gateway.address();
  await lts(['job', 'submit', '--task-id', 'x', '--group', 'app', '--type', 'handler', '--target', through]);
  await connectSilently(await bridge.address(), test);
  await eventually(() => isRunning);
  const { answer } = await openCalls(through, () => [toTracker, toRegistry].forEach((proxy) => proxy[fault]()), test);
  expect(await Promise.all([gateway.stop(graceMs.gateway), bridge.stop(graceMs.worker)])).toEqual([0, 0]);
  expect(await answer).toMatchObject([{ outcome: 'SUBMIT_OUTCOME_STORED_LOCALLY' }]);
  expect(gateway.logged('failstore.left')).toMatchObject([{ entries: 1 }]);
});

it.concurrent.for(faults)('standalone stops without PostgreSQL: %s', async (fault, test) => {
  const postgres = await startPostgres();
  test.onTestFinished(() => postgres.stop());
  const proxy = await proxyTo(postgres.port, test);
  const ports = `--listen ${free} --tracker-listen ${free} --console-listen ${free}`;
  const suite = ownServices(test).start(
    `standalone ${ports} --store postgres --postgres-url postgres://postgres@${proxy.connect}/postgres`,
  );
  const { answer } = await openCalls(await suite.address(), () => proxy[fault](), test);
  expect(await suite.stop(graceMs.standalone)).toBe(0);
  expect(await answer).toMatchObject([{ outcome: 'SUBMIT_OUTCOME_STORED_LOCALLY' }]);
});

it.concurrent('the console stops without its gateway, while a caller is in the TLS handshake', async (test) => {
  const { folder, start } = ownServices(test);
  await createAccess(join(folder, 'access'), {});
  const proxy = await proxyTo(await lastingPort(), test);
  proxy.blackhole();
  const pages = start(`console --listen ${free} --target ${proxy.connect} --access access/gateway`);
  await connectSilently(await pages.address(), test);
  expect(await pages.stop(graceMs.console)).toBe(0);
});
