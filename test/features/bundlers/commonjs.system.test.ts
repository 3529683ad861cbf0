// System parts: none.
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { afterAll, expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';
import { outsideProject } from '../../harness/deploy/outside-project.ts';

/** With this option, Node.js cannot `require` an ES module, like plain Jest. */
const likeJest = '--no-experimental-require-module';
const project = outsideProject();
mkdirSync(join(project.folder, 'node_modules'));
symlinkSync(packageRoot, join(project.folder, 'node_modules/light-task-scheduler'));
afterAll(() => project.remove());

const node = (...args: string[]): string =>
  execFileSync(process.execPath, args, { cwd: project.folder, encoding: 'utf8' }).trim();

it('a Node.js that cannot require ES modules runs all libraries from the copy, with their threads', () => {
  project.write({
    'runners.mjs': `import { isMainThread } from 'node:worker_threads';
      export const runners = { where: { thread: true, run: () => (isMainThread ? 'main' : 'thread') } };`,
    'app.cjs': `const { Scheduler } = require('light-task-scheduler/embedded');
      const { jobType } = require('light-task-scheduler/job-type');
      const { testScheduler } = require('light-task-scheduler/testing');
      const { TaskTracker } = require('light-task-scheduler/worker');
      const { JobClient } = require('light-task-scheduler/client');
      const where = jobType({ type: 'where', node_group: 'shop' });
      (async () => {
        const any = '127.0.0.1:0';
        const settings = { listen: any, trackerListen: any, consoleListen: any };
        const lts = await Scheduler.start({ dataDir: 'data', ports: true, settings });
        const worker = new TaskTracker({ trackers: [lts.address], nodeGroup: 'shop', runners: './runners.mjs' });
        await worker.start();
        console.log(lts.client instanceof JobClient, (await lts.client.run(where.job(1))).message);
        await worker.drain();
        await lts.drain();
        await (await testScheduler()).close();
      })();`,
  });
  expect(node(likeJest, 'app.cjs')).toBe('true thread');
});

it('Node.js and bundlers load the ES modules, so that a program has the package once', () => {
  const path = node('-p', "require.resolve('light-task-scheduler/client')");
  expect(path).not.toContain('/dist/commonjs/');
  const { metafile } = buildSync({
    stdin: { contents: "require('light-task-scheduler/job-type')", resolveDir: project.folder },
    bundle: true,
    platform: 'node',
    write: false,
    metafile: true,
  });
  expect(Object.keys(metafile.inputs).filter((name) => name.includes('dist/commonjs/s'))).toEqual([]);
});

it('compiles under module: node16, with the same types for require and import', () => {
  const compilerOptions = {
    ...{ module: 'node16', target: 'es2022', strict: true, noEmit: true },
    ...{ typeRoots: [join(packageRoot, 'node_modules/@types')], types: ['node'] },
  };
  project.write({
    'tsconfig.json': JSON.stringify({ compilerOptions, files: ['make.cts', 'use.mts'] }),
    'make.cts': `import { JobClient } from 'light-task-scheduler/client';
      export { Scheduler } from 'light-task-scheduler/embedded';
      export { jobType } from 'light-task-scheduler/job-type';
      export { testScheduler } from 'light-task-scheduler/testing';
      export { TaskTracker } from 'light-task-scheduler/worker';
      export const client = new JobClient({ gateway: 'localhost:7400' });
      // @ts-expect-error
      export const wrong: number = client;`,
    'use.mts': `import type { JobClient } from 'light-task-scheduler/client';
      export const same: JobClient = (await import(${JSON.stringify('./make.cjs')})).client;`,
  });
  const compiler = join(packageRoot, 'node_modules/typescript/bin/tsc');
  expect(spawnSync(process.execPath, [compiler], { cwd: project.folder, encoding: 'utf8' })).toMatchObject({
    status: 0,
    stdout: '',
  });
});
