import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Scheduler } from '../../../services/embedded/index.ts';
import { DoNotRetry, type Runners } from '../../../services/task-tracker/index.ts';
import { outsideProject } from '../../harness/deploy/outside-project.ts';
import { eventually } from '../../kit/eventually.ts';
import { lastingPort } from '../../kit/ports.ts';
import { anyPorts, Application, installTimeoutMs } from '../../harness/deploy/application.ts';

const app = new Application('next');
beforeAll(() => app.install(), installTimeoutMs);
afterAll(() => app.remove());

/** Builds the application, serves its output far from the installed packages, and returns its URL. */
async function deploy(env: NodeJS.ProcessEnv): Promise<string> {
  await app.run(['npm', 'run', 'build']);
  const host = outsideProject();
  onTestFinished(() => host.remove());
  cpSync(join(app.folder, '.next/standalone'), host.folder, { recursive: true, verbatimSymlinks: true });
  const port = await lastingPort();
  await app.serve(join(host.folder, 'server.js'), port, env);
  return `http://127.0.0.1:${port}`;
}

const post = async (url: string, body: string): Promise<string> => (await fetch(url, { method: 'POST', body })).text();

it('the standalone output of Next.js runs an embedded scheduler', async () => {
  const url = await deploy({ DATA_DIR: join(app.folder, 'data') });
  expect(await post(`${url}/embedded`, 'Ada')).toBe('hello Ada');
});

it('a route and a page of Next.js share a bundled client, and the classes of its errors', async () => {
  rmSync(join(app.folder, 'app/embedded'), { recursive: true });
  writeFileSync(join(app.folder, 'next.config.mjs'), "export default { output: 'standalone' };");
  const mailed: string[] = [];
  const web: Runners = { mail: ({ job }) => mailed.push(job.text()), fail: () => Promise.reject(new DoNotRetry('no')) };
  const dataDir = join(app.folder, 'scheduler');
  const lts = await Scheduler.start({ dataDir, ports: true, settings: anyPorts, workers: { web } });
  onTestFinished(() => lts.drain());
  const url = await deploy({ GATEWAY: lts.gatewayAddress });
  expect(await post(`${url}/orders`, 'ada')).toBe('ordered');
  await eventually(() => mailed.includes('ada'));
  expect(await (await fetch(`${url}/status`)).text()).toContain('JobFailed true, LtsError true');
});
