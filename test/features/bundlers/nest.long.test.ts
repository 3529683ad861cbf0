import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { type ClientRequest, type IncomingMessage, request } from 'node:http';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Scheduler } from '../../../services/embedded/index.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { anyPorts, Application, installTimeoutMs, isListening } from '../../harness/deploy/application.ts';

// Its package.json stays at TypeScript 6, the newest that ts-jest and Nest's CLI accept.
const app = new Application('nest');
beforeAll(async () => {
  await app.install();
  await app.run(['npm', 'run', 'build']);
}, installTimeoutMs);
afterAll(() => app.remove());

const jest = ['node_modules/.bin/jest', '--json', '--detectOpenHandles', '--testTimeout=300000'];

it('the libraries work in plain Jest, and leave no handle open', async () => {
  const report = await app.run([...jest, 'sandbox']);
  expect(JSON.parse(report)).toMatchObject({ success: true, numPassedTestSuites: 1, openHandles: [] });
});

it('a NestJS application passes its tests in Jest with the flag that NestJS needs, and leaves no handle open', async () => {
  const report = await app.run(jest, { NODE_OPTIONS: '--experimental-vm-modules' });
  expect(JSON.parse(report)).toMatchObject({ success: true, numPassedTestSuites: 2, openHandles: [] });
});

/** Begins an order, and resolves when the server waits for its body. */
async function beginOrder(port: number): Promise<ClientRequest> {
  const headers = { 'content-type': 'application/json', expect: '100-continue' };
  const order = request(`http://127.0.0.1:${port}/orders`, { method: 'POST', headers, agent: false });
  await once(order, 'continue');
  return order;
}

async function endOrder(order: ClientRequest, to: string): Promise<number | undefined> {
  const [response] = (await once(order.end(JSON.stringify({ to })), 'response')) as [IncomingMessage];
  return response.resume().statusCode;
}

it('a NestJS application runs its jobs, and accepts the job of a request that is open at SIGTERM', async () => {
  const lts = await Scheduler.start({ dataDir: join(app.folder, 'scheduler'), ports: true, settings: anyPorts });
  onTestFinished(() => lts.drain());
  const mails = join(app.folder, 'mails.txt');
  writeFileSync(mails, '');
  const port = await lastingPort();
  const first = await app.serve('dist/main.js', port, { TRACKER: lts.address });
  expect(await endOrder(await beginOrder(port), 'ada')).toBe(201);
  await eventually(() => readFileSync(mails, 'utf8') === 'ada\n');

  const open = await beginOrder(port);
  const exited = once(first, 'exit');
  first.kill('SIGTERM');
  await eventually(async () => !(await isListening(port)));
  expect(await endOrder(open, 'bob')).toBe(201);
  await exited;
  await app.serve('dist/main.js', port, { TRACKER: lts.address });
  await eventually(() => readFileSync(mails, 'utf8') === 'ada\nbob\n');
});
