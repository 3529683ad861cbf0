import { execFileSync } from 'node:child_process';
import { mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync, type BuildOptions } from 'esbuild';
import { describe, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { forms, outsideProject, withStandalone } from '../../harness/deploy/outside-project.ts';

/** Runs a typed job. Its retry policy and the cron expression need protobufjs and cron-parser, which are loaded on demand. */
const client = `import { JobClient } from 'light-task-scheduler/client';
import { jobType } from 'light-task-scheduler/job-type';
async function main([gateway, dataDir]) {
  const hi = jobType({ type: 'hi', node_group: 'demo', retry_policy: { delay: '2s' } });
  const client = new JobClient({ gateway, nodeGroup: 'shop', dataDir });
  await client.submit(hi.job('Bob', { task_id: 'monthly', cron_expression: '0 0 L * *' }));
  console.log((await client.run(hi.job('Ada'))).message);
  await client.close();
}
main(process.argv.slice(2)).catch((error) => console.log(error.reason, error.message));
`;

const worker = `import { TaskTracker } from 'light-task-scheduler/worker';
async function main() {
  const worker = new TaskTracker({ trackers: ['127.0.0.1:1'], nodeGroup: 'demo', dataDir: 'data', runners: { hi() {} } });
  await worker.start();
  await worker.drain();
  console.log('drained');
}
main().catch((error) => console.log(error.reason, error.message));
`;

/** Runs a job with a part, which makes the worker load its client for calls. */
const disklessWorker = `import { JobClient } from 'light-task-scheduler/client';
import { TaskTracker } from 'light-task-scheduler/worker';
async function main(tracker) {
  const whole = async ({ runParts }) => (await runParts('parts', [{ name: 'a', type: 'part' }])).failed;
  const options = { trackers: [tracker], nodeGroup: 'own', dataDir: false, streamThread: false };
  const worker = new TaskTracker({ ...options, runners: { whole, part() {} } });
  await worker.start();
  const client = new JobClient({ trackers: [tracker] });
  console.log((await client.run({ task_id: 't', node_group: 'own', type: 'whole' })).message);
  await Promise.all([worker.drain(), client.close()]);
}
main(process.argv[2]).catch((error) => console.log(error.reason, error.message));
`;

const embedded = `import { Scheduler } from 'light-task-scheduler/embedded';
Scheduler.start({ dataDir: 'data' }).catch((error) => console.log(error.reason, error.message));
`;

const banner = "const require = (await import('node:module')).createRequire(import.meta.url);";
const formats: [string, BuildOptions][] = [
  ['app.mjs', { format: 'esm', banner: { js: banner } }],
  ['app.cjs', { format: 'cjs' }],
];

function temporaryProject(): ReturnType<typeof outsideProject> {
  const project = outsideProject();
  onTestFinished(() => project.remove());
  return project;
}

function install(folder: string, name: string): void {
  mkdirSync(join(folder, 'node_modules'), { recursive: true });
  const source = name === 'light-task-scheduler' ? packageRoot : join(packageRoot, 'node_modules', name);
  symlinkSync(source, join(folder, 'node_modules', name));
}

describe.each(formats)('the bundle %s', (file, options) => {
  /** Bundles a program into an empty folder, and returns that. */
  function bundle(program: string, ...external: string[]): string {
    const [source, { folder }] = [temporaryProject(), temporaryProject()];
    source.write({ 'app.js': program });
    install(source.folder, 'light-task-scheduler');
    const entryPoints = [join(source.folder, 'app.js')];
    const outfile = join(folder, file);
    buildSync({ ...options, entryPoints, outfile, external, bundle: true, platform: 'node', logLevel: 'error' });
    expect(readdirSync(folder)).toEqual([file]);
    return folder;
  }

  const run = (cwd: string, ...args: string[]): string =>
    execFileSync(process.execPath, [file, ...args], { cwd, env: {}, encoding: 'utf8' }).trim();

  function runWithServer(folder: string, ...args: string[]): Promise<string> {
    const server = temporaryProject();
    server.write(forms.esm);
    return withStandalone(server.folder, 'runners.js', packageRoot, (gateway) => run(folder, gateway, ...args));
  }

  it('of a client runs a job from an empty folder', async () => {
    expect(await runWithServer(bundle(client))).toBe('hi "Ada"');
  });

  it('of a client opens a FailStore with an external better-sqlite3', async () => {
    const folder = bundle(client, 'better-sqlite3');
    install(folder, 'better-sqlite3');
    expect(await runWithServer(folder, 'data')).toBe('hi "Ada"');
    expect(readdirSync(join(folder, 'data/failstore/job-client'))).toHaveLength(1);
  });

  it.each([
    ['bundled', []],
    ['external but not installed', ['better-sqlite3']],
  ])('of a client with dataDir names the remedy if better-sqlite3 is %s', (_how, external) => {
    expect(run(bundle(client, ...external), '127.0.0.1:1', 'data')).toMatch(
      /^STORE_FAILED dataDir needs better-sqlite3.*mark better-sqlite3 as external.*install it beside the bundle/,
    );
  });

  it('of a worker refuses to start, and names the remedy', () => {
    expect(run(bundle(worker))).toMatch(/^CONFIG_INVALID .*mark light-task-scheduler as external.*streamThread: false/);
  });

  it('of a worker without a stream thread and a disk runs jobs, and may write nothing', async () => {
    const [folder, server] = [bundle(disklessWorker), temporaryProject()];
    server.write(forms.esm);
    // The permission model refuses each write, thread and native module, also to root.
    const flag = process.allowedNodeEnvironmentFlags.has('--permission') ? '--permission' : '--experimental-permission';
    const net = process.allowedNodeEnvironmentFlags.has('--allow-net') ? ['--allow-net'] : [];
    const readOnly = [flag, `--allow-fs-read=${folder}/*`, ...net, '--no-warnings', file];
    const output = await withStandalone(server.folder, 'runners.js', packageRoot, (_gateway, tracker) =>
      execFileSync(process.execPath, [...readOnly, tracker], { cwd: folder, env: {}, encoding: 'utf8' }),
    );
    expect(output).toBe('0\n');
  });

  it('of the embedded scheduler refuses to start, and names the remedy', () => {
    expect(run(bundle(embedded))).toMatch(/^CONFIG_INVALID .*mark light-task-scheduler as external/);
  });

  it('of a worker starts with the package as external', () => {
    const folder = bundle(worker, 'light-task-scheduler');
    install(folder, 'light-task-scheduler');
    expect(run(folder)).toBe('drained');
  });
});
