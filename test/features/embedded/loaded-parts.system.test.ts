import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';

it('a scheduler on SQLite without ports loads none of the parts that it does not use', async () => {
  const dataDir = mkdtempSync(join(tmpdir(), 'loaded-parts-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true }));
  const program = `(async () => {
    const { Scheduler } = await import('${new URL('../../../services/embedded/index.js', import.meta.url).href}');
    const lts = await Scheduler.start({ dataDir: process.argv[1], workers: { shop: { bill() {} } } });
    await lts.client.run({ task_id: 'a', node_group: 'shop', type: 'bill' });
    await lts.drain();
    const session = new (require('node:inspector').Session)();
    session.connect();
    session.on('Debugger.scriptParsed', ({ params }) => console.log(params.url));
    session.post('Debugger.enable');
  })()`;
  const files = (await promisify(execFile)(process.execPath, ['-e', program, dataDir])).stdout.split('\n');
  expect(files).toContainEqual(expect.stringContaining('/sqlite-store.js'));
  // The settings check the address of an outbox.
  const unused =
    /zookeeper|reflection|@bufbuild|@peculiar|grpc-health-check|\/pg\/|\/postgres\/(?!address\.js)|\/formats\/|script-runner/;
  expect(files.filter((file) => unused.test(file))).toEqual([]);
});
