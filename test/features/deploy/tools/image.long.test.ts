import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import type { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { packageRoot } from '../../../../shared/package-root.ts';
import { eventually } from '../../../kit/eventually.ts';
import { systemPart } from '../../../kit/system-parts.ts';
import { readImage } from '../../../harness/deploy/deploy-files.ts';
import { imagePath, makeBaseImage, replayImage } from './replay-image.ts';
import { diskFolder, rootWords } from './root-folder.ts';
import { runTool } from './run-tool.ts';
import { testFolder } from './test-folder.ts';

const image = readImage();
const read = (name: string): string => readFileSync(join(packageRoot, name), 'utf8');

const base = diskFolder();
beforeAll(() => makeBaseImage(base.path), 1_800_000);
afterAll(() => base[Symbol.dispose]());

/** Each fills a folder, and returns the context of a build in it. */
const contexts: Record<string, (folder: string) => Promise<string>> = {
  repository: async (folder) => {
    const kept = read('.dockerignore').match(/(?<=^!).+/gm) ?? [];
    const files = await runTool('git', ['ls-files', '--cached', '--others', '--exclude-standard', ...kept]);
    for (const file of files.trim().split('\n')) cpSync(join(packageRoot, file), join(folder, file));
    return folder;
  },
  package: async (folder) => {
    await runTool('sh', [
      '-c',
      'npm pack --ignore-scripts --silent --pack-destination "$0" && cd "$0" && tar -xzf *.tgz',
      folder,
    ]);
    return join(folder, 'package');
  },
};

interface Container {
  /** Runs a line of the shell inside. */
  exec(line: string): Promise<string>;
  /** Sends the stop signal to process 1, and returns the exit code. */
  stop(): Promise<unknown>;
}

/** Runs the image with a read-only root, a uid that it does not know, and a network that has only loopback. */
async function run(root: string, words: readonly string[]): Promise<Container> {
  const env = { ...image.environment, PATH: imagePath };
  const user = ['setpriv', '--reuid=1002920000', '--regid=0', '--clear-groups', '--no-new-privs'];
  const walls = [
    '--remount-ro',
    '/',
    '--unshare-pid',
    '--unshare-net',
    '--as-pid-1',
    '--chdir',
    '/app',
    '--info-fd',
    '3',
  ];
  const volumes = image.volumes.flatMap((volume) => ['--bind', join(root, volume), volume]);
  const all = [...rootWords(root), ...volumes, ...walls, ...user, ...image.entrypoint, ...words];
  const child = spawn(systemPart('bwrap'), all, { env, stdio: ['ignore', 'ignore', 'pipe', 'pipe'] });
  const [ended, log] = [once(child, 'exit'), text(child.stderr as Readable)];
  const { 'child-pid': pid } = JSON.parse(await text(child.stdio[3] as Readable)) as { 'child-pid': number };
  const end = async (signal: string): Promise<unknown> => {
    if (child.exitCode === null) process.kill(pid, signal);
    return (await ended)[0];
  };
  onTestFinished(async () => {
    await end('SIGKILL');
  });
  const exec = (line: string): Promise<string> =>
    runTool('nsenter', ['--target', `${pid}`, '--mount', '--net', '--pid', ...user, 'sh', '-c', line], { env });
  await eventually(async () => child.exitCode !== null || exec(image.healthcheck), { everyMs: 200 });
  if (child.exitCode !== null) throw new Error(await log);
  return { exec, stop: () => end(image.stopSignal) };
}

it.each(Object.entries(contexts))('the image builds from the %s, and runs as the manual says', async (_name, fill) => {
  const stages = diskFolder();
  onTestFinished(() => stages[Symbol.dispose]());
  // The pg_dump of Debian, so that the test needs no repository but Debian's.
  const args = { POSTGRES_VERSION: '17' };
  const root = await replayImage({ base: base.path, context: await fill(testFolder()), args }, stages.path);
  const words =
    /^docker run .* light-task-scheduler (standalone .*)$/m.exec(read('docs/operations/deploy.md'))?.[1] ?? '';
  const standalone = await run(root, words.split(' '));
  await eventually(() => standalone.exec('curl -f 127.0.0.1:7491/readyz'), { everyMs: 200 });
  await expect(standalone.exec('touch /app/file')).rejects.toThrow('Read-only');
  // A published port does not arrive at 127.0.0.1.
  const submit = 'lts job submit --task-id a --group demo --type echo --payload world --wait --target 127.0.0.2:7400';
  expect(await standalone.exec(submit)).toContain('world');
  expect(await standalone.exec('curl -f 127.0.0.2:7480')).toContain('<html');
  expect(await standalone.exec('curl -f --json {} 127.0.0.2:7470/lts.v1.AdminService/ListQueues')).toContain('demo');
  expect(await standalone.exec('pg_dump --version')).toContain('(PostgreSQL) 17.');
  expect(await standalone.exec('command -v python3 make cc || echo none')).toBe('none\n');
  expect(await standalone.stop()).toBe(0);

  writeFileSync(
    join(root, 'runners.mjs'),
    "import 'light-task-scheduler/worker';\nexport const runners = { a() {} };\n",
  );
  for (const line of ['console', 'task-tracker --no-disk --group g --runners /runners.mjs']) {
    const container = await run(root, [...line.split(' '), '--probe-listen', '[::]:7491']);
    const isUp = async (): Promise<boolean> =>
      /^ok|no JobTracker/.test(await container.exec('curl -g [::1]:7491/readyz'));
    await eventually(isUp, { everyMs: 200 });
    expect(await container.exec(image.healthcheck)).toBe('ok\n');
    expect(await container.stop()).toBe(0);
  }
});
