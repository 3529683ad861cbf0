import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { JobClient } from '../../../services/job-client/index.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { lts } from '../../kit/lts.ts';
import { lastingPort } from '../../kit/ports.ts';
import { ServiceProcess } from '../../kit/service-process.ts';
import { storeParent } from '../frame/disk.ts';
import { startBacking } from '../ours/servers.ts';
import type { Options } from '../options.ts';
import { type Report, table } from '../report.ts';
import { whole } from './numbers.ts';

/** Callers that each wait for the end of their job before they submit the next one. */
const callers = 20;
/** Longer than all nodes need to read changed files, and to hear of revoked tokens. */
const phaseMs = 35_000;

/** A change of access during a phase. */
interface Change {
  name: string;
  make: () => Promise<unknown>;
}

/** A phase with the times at which jobs ended. */
interface Phase {
  name: string;
  endedAt: number[];
}

/** Runs jobs without a pause while certificates and tokens change, and finds the longest time in which none ended. */
export async function access(options: Options): Promise<Report> {
  const folder = mkdtempSync(join(storeParent(), 'access-'));
  const backing = await startBacking({ ...options, parent: storeParent() });
  const services: ServiceProcess[] = [];
  const files = join(folder, 'access');
  const authority = ['--authority', join(files, 'authority')];
  const makeToken = (name: string): Promise<unknown> =>
    command(['token', 'create', ...authority, '--name', name, '--role', 'submit', '--out', join(files, name)]);
  try {
    await command(['access', 'init', '--dir', files]);
    await makeToken('app');
    await makeToken('other');
    const address = await startServices(services, folder, files, backing.args);
    const client = new JobClient({ gateway: address, access: join(files, 'app'), submitTimeout: 60_000 });
    const revoke = (name: string): Promise<unknown> =>
      command(['token', 'revoke', '--name', name, '--target', address, '--access', join(files, 'admin')]);
    const changes: Change[] = [
      { name: 'nothing changes', make: async () => undefined },
      { name: 'new certificates and tokens for all nodes', make: () => command(['access', 'renew', '--dir', files]) },
      { name: 'the token of another application is revoked', make: () => revoke('other') },
      { name: 'the application gets a new token', make: () => makeToken('app') },
    ];
    const { phases, failed } = await play(client, changes);
    await client.close();
    return report(options, phases, failed);
  } finally {
    for (const service of services) service.kill();
    await backing.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function command(words: string[]): Promise<void> {
  const { code, err } = await lts(words);
  if (code !== 0) throw new Error(`lts ${words.join(' ')} failed: ${err}`);
}

/** Starts a tracker, a worker and a gateway with access. Returns the address of the gateway. */
async function startServices(
  services: ServiceProcess[],
  folder: string,
  files: string,
  store: readonly string[],
): Promise<string> {
  const runners = join(folder, 'runners.mjs');
  writeFileSync(runners, 'export const runners = { echo: ({ job }) => job.text() };\n');
  const tracker = `127.0.0.1:${await lastingPort()}`;
  const start = (kind: string, member: string, words: readonly string[]): ServiceProcess => {
    const own = ['--access', join(files, member), '--data-dir', join(folder, member)];
    const service = new ServiceProcess([kind, ...own, ...words]);
    services.push(service);
    return service;
  };
  await start('job-tracker', 'tracker', ['--listen', tracker, ...store]).address();
  start('task-tracker', 'worker', ['--trackers', tracker, '--group', 'bench', '--runners', runners]);
  return start('job-client', 'gateway', ['--trackers', tracker, '--listen', '127.0.0.1:0']).address();
}

async function play(client: JobClient, changes: readonly Change[]): Promise<{ phases: Phase[]; failed: number }> {
  const phases: Phase[] = [];
  let [isOver, failed] = [false, 0];
  const load = Array.from({ length: callers }, async (_, caller) => {
    for (let number = 0; !isOver; number++) {
      const job = { task_id: `${caller}-${number}`, node_group: 'bench', type: 'echo', payload: 'x' };
      const message = await client.run(job).then(
        (ended) => ended.message,
        () => undefined,
      );
      if (message === 'x') phases.at(-1)?.endedAt.push(systemClock.monotonic());
      else failed++;
    }
  });
  // The first jobs wait for the start of the worker.
  await client.run({ task_id: 'first', node_group: 'bench', type: 'echo' });
  for (const { name, make } of changes) {
    phases.push({ name, endedAt: [systemClock.monotonic()] });
    const until = systemClock.monotonic() + phaseMs;
    await make();
    await systemClock.sleep(until - systemClock.monotonic());
  }
  isOver = true;
  await Promise.all(load);
  return { phases, failed };
}

function report({ store }: Options, phases: readonly Phase[], failed: number): Report {
  const rows = phases.map(({ name, endedAt }) => ({
    name,
    jobs_per_second: (endedAt.length - 1) / (phaseMs / 1_000),
    longest_pause_ms: Math.max(...endedAt.slice(1).map((at, i) => at - (endedAt[i] ?? at))),
  }));
  return {
    text: [
      `access: ${store}, ${callers} callers through a gateway, ${phaseMs / 1_000} s each`,
      table(
        ['meanwhile', 'jobs/s', 'longest pause ms'],
        rows.map((row) => [row.name, whole(row.jobs_per_second), whole(row.longest_pause_ms)]),
      ),
    ].join('\n'),
    json: { scenario: 'access', store, phases: rows, failed },
    fault: failed === 0 ? undefined : `${failed} jobs did not succeed`,
  };
}
