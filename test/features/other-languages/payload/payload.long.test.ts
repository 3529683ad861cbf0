import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';
import { jobType } from '../../../../services/task-tracker/job-type.ts';
import { packageRoot } from '../../../../shared/package-root.ts';
import { stateOf, Suite } from '../../../harness/one-process/suite.ts';
import { eventually } from '../../../kit/eventually.ts';
import { go } from '../../../kit/go.ts';
import { compileJava, javaWith } from '../../../harness/libraries/jars.ts';
import { Program, python } from '../../../harness/libraries/programs.ts';

const suite = new Suite();
beforeAll(() => suite.start('sqlite', { hasConsole: true }));
afterAll(() => suite.stop());

const relayToJava = `
import sys, datetime, decimal
from light_task_scheduler import App, Client
app = App(Client(sys.argv[1]), 'python')
@app.job('pay')
def pay(total: decimal.Decimal, at: datetime.datetime) -> None:
    pay.using(fields=dict(node_group='java')).submit(total, at)
app.worker().run()`;

it('a typed payload with a time and a decimal passes through Node.js, Python, Java and Go, with its trace', async () => {
  const sources = join(packageRoot, 'test/features/other-languages/payload');
  copyFileSync(join(sources, 'Relay.java'), join(suite.folder, 'Relay.java'));
  await compileJava(suite.folder);
  await go('build', '-race', '-o', join(suite.folder, 'relay'), join(sources, 'relay.go'));
  const [java, ...flags] = javaWith(suite.folder);
  python('-c', relayToJava, suite.consoleUrl);
  new Program(java, [...flags, 'Relay', suite.address]);
  new Program(join(suite.folder, 'relay'), [suite.address]);
  const payload = z.object({ total: z.string(), at: z.iso.datetime({ offset: true }) });
  const pay = jobType({ type: 'pay', node_group: 'node', payload });
  const arrived: unknown[] = [];
  const runners = pay.runner((payment, { trace }) => void arrived.push([payment, trace?.traceparent]));
  await suite.startWorker('last', { nodeGroup: 'node', runners });

  const trace_parent = `00-${'7'.repeat(32)}-${'8'.repeat(16)}-01`;
  for (const payment of [
    { total: '12345678901234567890.10', at: '2026-03-01T08:00:01.123456+01:00' },
    { total: '-0.01', at: '2026-03-01T08:00:00Z' },
  ]) {
    await suite.client.submit({ ...pay.job(payment), node_group: 'python', trace_parent });
    const failure = async (): Promise<string | undefined> =>
      (await suite.client.list({})).instances.find((run) => stateOf(run) === 'FAILED')?.message;
    expect(await eventually(async () => arrived.pop() ?? (await failure()), { everyMs: 100 })).toEqual([
      payment,
      trace_parent,
    ]);
  }
});
