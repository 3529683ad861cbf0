import { execFileSync, spawnSync } from 'node:child_process';
import { delimiter, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { cloneInto, npmEnv, outsideProject } from '../../harness/deploy/outside-project.js';

/** The supported releases of Node.js, except the one that runs all other tests. */
it.each([20, 22, 24].filter((major) => major !== Number.parseInt(process.versions.node)))(
  'a new clone installs on Node.js %i, and passes the tests that need nothing else',
  (major) => {
    const place = outsideProject();
    onTestFinished(() => place.remove());
    const clone = join(place.folder, 'clone');
    cloneInto(clone);
    place.write({ 'package.json': '{}' });
    const name = `node-${process.platform}-${process.arch}`;
    execFileSync('npm', ['install', '--no-audit', '--no-fund', `${name}@${major}`], {
      cwd: place.folder,
      env: npmEnv,
      stdio: 'ignore',
    });
    const node = join(place.folder, 'node_modules', name);
    const env = {
      ...npmEnv,
      PATH: [join(node, 'bin'), process.env['PATH']].join(delimiter),
      // The headers of this Node.js, for native modules.
      npm_config_nodedir: node,
      // SQLite compiles several times faster without optimization.
      CFLAGS: '-O0',
      CXXFLAGS: '-O0',
      // The usual sizes, although this is a long test.
      TESTS_IN_FULL: '',
    };
    expect(execFileSync('node', ['--version'], { env, encoding: 'utf8' })).toContain(`v${major}.`);
    const { status, stdout, stderr } = spawnSync('node', ['test/run.mjs', '--unit'], {
      cwd: clone,
      env,
      encoding: 'utf8',
      maxBuffer: 64 * 1024 * 1024,
    });
    const failed = status === 0 ? [] : (stdout + stderr).match(/ FAIL .*(?:\n.*){0,12}/g);
    expect([status, failed]).toEqual([0, []]);
  },
  7_200_000,
);
