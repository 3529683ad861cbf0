import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { packageRoot } from '../../../shared/package-root.ts';
import { ServiceProcess } from '../../kit/service-process.ts';

/** A first application: a runner, and a client that submits a job and prints the result. */
const runner = `async ({ job }) => 'hi ' + job.text()`;
const main = `async function main() {
  const client = new JobClient({ gateway: String(process.argv[2]), nodeGroup: 'shop' });
  const instance_id = newId();
  const ended = new Promise((resolve) => {
    client.onResult((result) => result.instance_id === instance_id && resolve(result.message));
  });
  await client.submit({ instance_id, task_id: 'a', node_group: 'demo', type: 'hi', payload: 'Ada', need_feedback: true });
  console.log(await ended);
  await client.close();
}
main();
`;
const typed = `import { JobClient, newId } from 'light-task-scheduler/client';
import { DoNotRetry, type Runners } from 'light-task-scheduler/worker';
export const runners: Runners = {
  hi: async ({ job }) => {
    if (job.text() === '') throw new DoNotRetry('nobody to greet', { cause: job });
    return 'hi ' + job.text();
  },
};
`;
const clientOnly = "if (process.argv[2]?.includes(':')) ";

/** The same application in different module formats. */
export const forms = {
  esm: {
    'package.json': '{ "type": "module" }',
    'runners.js': `export const runners = { hi: ${runner} };`,
    'client.js': `import { JobClient, newId } from 'light-task-scheduler/client';\n${main}`,
  },
  commonjs: {
    'package.json': '{}',
    'runners.js': `const hi = ${runner};\nmodule.exports = { runners: { hi } };`,
    'client.js': `const { JobClient, newId } = require('light-task-scheduler/client');\n${main}`,
  },
  typescript: {
    'package.json': '{}',
    // The worker loads this module, too, and must not submit the job.
    'app.ts': typed + main.replace(/main\(\);\n$/, `${clientOnly}void main();\n`),
  },
} satisfies Record<string, Record<string, string>>;

/** Makes an empty project outside any checkout. `remove` deletes it. */
export function outsideProject(): { folder: string; write(files: Record<string, string>): void; remove(): void } {
  const folder = mkdtempSync(join(tmpdir(), 'outside-'));
  return {
    folder,
    write: (files) => {
      for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    },
    remove: () => rmSync(folder, { recursive: true, force: true }),
  };
}

/** The environment for npm, with the certificates that `run.mjs` keeps from all other processes. */
export const npmEnv: NodeJS.ProcessEnv = { NODE_EXTRA_CA_CERTS: process.env['TEST_NPM_CA_CERTS'], ...process.env };

/** Makes a repository with a commit of the current files. */
export function cloneInto(folder: string): void {
  const left =
    /^((docs\/site\/)?node_modules|(docs\/site\/\.vitepress\/)?dist|data|\.git|shared\/grpc\/generated)$|^deploy\/entries\/(built|package\.json)$/;
  cpSync(packageRoot, folder, { recursive: true, filter: (path) => !left.test(relative(packageRoot, path)) });
  const who = ['-c', 'user.name=t', '-c', 'user.email=t@example.org'];
  for (const words of [['init'], ['add', '--all'], [...who, 'commit', '--quiet', '-m', 'All']])
    execFileSync('git', words, { cwd: folder, stdio: 'ignore' });
}

/**
 * Starts the installed `lts standalone` with the runners of a project, runs its client, and returns the output of that.
 */
export async function runMainJob(folder: string, runners: string, client: string): Promise<string> {
  const installed = join(folder, 'node_modules/light-task-scheduler');
  return withStandalone(folder, runners, installed, (gateway) =>
    execFileSync(process.execPath, [client, gateway], { cwd: folder, encoding: 'utf8' }).trim(),
  );
}

/** Runs `lts standalone` of the package at `root`, with the runners of a project, while `use` calls its gateway. */
export async function withStandalone<T>(
  folder: string,
  runners: string,
  root: string,
  use: (gateway: string, tracker: string) => T,
): Promise<T> {
  const data = mkdtempSync(join(folder, 'data-'));
  const server = new ServiceProcess(
    [
      ...['standalone', '--listen', '127.0.0.1:0', '--tracker-listen', '127.0.0.1:0'],
      ...['--data-dir', data, '--runners', join(folder, runners)],
    ],
    {},
    root,
  );
  try {
    await server.says('Ctrl+C');
    const [, gateway = '', tracker = ''] = /\(applications\)\s+(\S+)[^]*\(workers\)\s+(\S+)/.exec(server.output) ?? [];
    return use(gateway, tracker);
  } finally {
    await server.stop();
  }
}
