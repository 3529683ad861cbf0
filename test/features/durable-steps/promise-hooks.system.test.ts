import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { packageRoot } from '../../../shared/package-root.ts';

// Node.js makes a promise the resource of its continuation only while promise hooks are on.
const program = `
import { executionAsyncResource } from 'node:async_hooks';
import { testScheduler } from 'light-task-scheduler/testing';
import { durable } from 'light-task-scheduler/worker';
const runners = { plain: async () => 'done', steps: durable(({ step }) => step('one', () => 1)) };
const lts = await testScheduler({ workers: { g: runners } });
for (const type of Object.keys(runners)) {
  await lts.client.run({ task_id: type, node_group: 'g', type });
  await null;
  console.log(type, executionAsyncResource() instanceof Promise);
}
await lts.close();`;

it('neither a plain job nor a durable one turns on promise hooks, which would slow down each await of the application', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', program], {
    cwd: packageRoot,
  });
  expect(stdout).toBe('plain false\nsteps false\n');
});
