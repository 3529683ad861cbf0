// The packed server on a system like RHEL 8: glibc 2.28, the C++ library of GCC 8, and no libatomic.
import { cpSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { version } from '../../../../shared/version.ts';
import { cloneInto, npmEnv } from '../../../harness/deploy/outside-project.ts';
import { systemPart } from '../../../kit/system-parts.ts';
import { packServer } from '../packed-server.ts';
import { diskFolder, rootWords } from './root-folder.ts';
import { runTool } from './run-tool.ts';
import { testFolder } from './test-folder.ts';

const folder = diskFolder();
const root = join(folder.path, 'root');
afterAll(() => folder[Symbol.dispose]());

/** Adds the programs that the launcher needs. They use no library. */
function addShell(target: string): void {
  for (const name of ['sh', 'dirname']) cpSync(systemPart('busybox'), join(target, 'bin', name), { dereference: true });
}

beforeAll(async () => {
  const install = async (name: string, ...packages: string[]): Promise<string> => {
    const prefix = join(folder.path, name);
    await runTool(systemPart('micromamba'), ['create', '-qy', '-p', prefix, '-c', 'conda-forge', ...packages]);
    return prefix;
  };
  const glibc = await install('glibc', 'sysroot_linux-64=2.28');
  await runTool('cp', ['-a', join(glibc, 'x86_64-conda-linux-gnu/sysroot'), root]);
  const gcc = await install('gcc', 'libstdcxx-ng=8', 'libgcc-ng=8');
  for (const name of ['libstdc++.so.6', 'libgcc_s.so.1'])
    cpSync(join(gcc, 'lib', name), join(root, 'lib64', name), { dereference: true });
  addShell(root);
}, 1_800_000);

/** Unpacks an archive in the old system, and starts `lts test-server`, which opens SQLite, for one call. */
async function startThere(archive: string): Promise<string> {
  const target = join(root, 'server');
  rmSync(target, { recursive: true, force: true });
  mkdirSync(target);
  await runTool('tar', ['-xzf', archive, '--strip-components=1'], { cwd: target });
  const words = [...rootWords(root), '--unshare-net', '/server/bin/lts', 'test-server'];
  return runTool(systemPart('bwrap'), words, { env: { PATH: '/none' }, input: '{"call":"advance","by":"1d"}\n' });
}

it('with the SQLite of a release, the archive starts, and pip would take the wheel', async () => {
  const [clone, output] = [join(folder.path, 'clone'), testFolder()];
  cloneInto(clone);
  await runTool(join(clone, 'deploy/release/compile-sqlite.sh'), [], { env: npmEnv });
  await runTool('npm', ['run', 'pack:server', '--', output], { cwd: clone, env: npmEnv });

  const [wheel = '', archive = ''] = readdirSync(output).toSorted();
  expect(wheel).toBe(`light_task_scheduler_server-${version}-py3-none-manylinux_2_28_x86_64.whl`);
  expect(await startThere(join(output, archive))).toMatch(/\n{}\n$/);
});

it('with the SQLite of the npm package, the server names the glibc that it needs', async () => {
  const { archive, wheel } = await packServer();
  expect(basename(wheel)).toContain('manylinux_2_34');
  await expect(startThere(archive)).rejects.toThrow(/builds need glibc 2\.34.*GLIBC_2\.\d+' not found/);
});

it('without glibc, the launcher says so', async () => {
  const { archive } = await packServer();
  const target = testFolder();
  await runTool('tar', ['-xzf', archive, '--strip-components=1'], { cwd: target });
  addShell(target);
  await expect(runTool(systemPart('bwrap'), [...rootWords(target), '/bin/lts', '--version'])).rejects.toThrow(
    'This server needs Linux with glibc',
  );
});
