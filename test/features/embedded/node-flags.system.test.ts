// System parts: none.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runTool } from '../deploy/tools/run-tool.ts';
import { testFolder } from '../deploy/tools/test-folder.ts';

it('the scheduler runs under --input-type=module, and a runner in a thread has what --import has loaded', async () => {
  const folder = testFolder();
  const runners = join(folder, 'runners.mjs');
  writeFileSync(runners, 'export const runners = { where: { thread: true, run: () => globalThis.region } };');
  const program = `import { Scheduler } from 'light-task-scheduler/embedded';
    const lts = await Scheduler.start(${JSON.stringify({ dataDir: folder, workers: { shop: runners }, log: false })});
    console.log((await lts.client.run({ task_id: 'a', node_group: 'shop', type: 'where' })).message);
    await lts.drain();`;
  const flags = ['--import', 'data:text/javascript,globalThis.region = "eu"', '--input-type=module'];
  expect(await runTool(process.execPath, flags, { input: program })).toBe('eu\n');
});
