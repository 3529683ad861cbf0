// System parts: none.
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, it, onTestFinished } from 'vitest';
import type { Runner } from '../../../services/task-tracker/index.ts';
import { Suite } from '../../harness/one-process/suite.ts';
import { eventually } from '../../kit/eventually.ts';

const [attempts, valuesEach] = [10, 250];

function usedMegabytes(): number {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  const { heapUsed, external } = process.memoryUsage();
  return (heapUsed + external) / 1e6;
}

it('memory stays flat while a run emits 150 MB to readers that stall, and they then get all of it', async () => {
  const suite = new Suite();
  await suite.start('sqlite', { hasConsole: true });
  onTestFinished(() => suite.stop());
  const stalled = Promise.withResolvers<void>();
  const runners: Runner = async ({ emit, attempt }) => {
    for (let i = 0; i < valuesEach; i++) {
      await emit('x'.repeat(60_000));
      await stalled.promise;
    }
    if (attempt < attempts) throw new Error('again');
  };
  await suite.startWorker('agent', { nodeGroup: 'ai', runners, log: false });
  const id = await suite.submit('flood', { node_group: 'ai', max_retry_times: attempts, retry_policy: { delay: 1 } });
  const items = suite.client.followFeed({ instance_id: id });
  await items.next();
  const [events] = (await once(get(`${suite.consoleUrl}runs/${id}/feed`), 'response')) as [IncomingMessage];
  const before = usedMegabytes();
  stalled.resolve();
  await suite.ended(id);
  // Worker, tracker, gateway, console and both readers are in this process.
  await eventually(() => usedMegabytes() - before < 20, { timeoutMs: 20_000, everyMs: 500, what: 'memory is flat' });

  const counts = { items: 0, events: 0 };
  for await (const { kind } of items) counts.items += Number(kind === 'value');
  for await (const line of createInterface(events)) counts.events += Number(line.startsWith('data: {"kind":"value"'));
  expect(counts).toEqual({ items: attempts * valuesEach, events: attempts * valuesEach });
});
