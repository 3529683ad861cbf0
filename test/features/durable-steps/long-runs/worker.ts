/** An agent's loop and a cart, as a module for `lts task-tracker`. */
import { createHash } from 'node:crypto';
import type { Runners } from '../../../../services/task-tracker/index.ts';
import { eventually } from '../../../kit/eventually.ts';
import { loadLibrary } from '../../../harness/programs/program.ts';
import { Records } from '../../../harness/programs/records.ts';

const { TEST_RELEASE: root = '', TEST_RECORDS: folder = '' } = process.env;
const { durable } = await loadLibrary(root);

/** Records an effect. Before that, the test can hold it with the flag `hold-EFFECT`, until `go-EFFECT`. */
async function act(task: string, effect: string): Promise<void> {
  const records = new Records(folder, task);
  if (records.has(`hold-${effect}`)) {
    records.set(`at-${effect}`);
    await eventually(() => records.has(`go-${effect}`));
  }
  records.add(effect);
}

export const runners: Runners = {
  default: () => undefined,
  agent: durable(async ({ job, step }) => {
    const history = createHash('sha256');
    for (let turn = 0; turn < Number(job.text()); turn++) {
      const ask = (): Promise<string> => act(job.taskId, String(turn)).then(() => ''.padEnd(10_000, `reply ${turn} `));
      history.update(await step(`turn ${turn}`, ask, { retries: 0 }));
    }
    return history.digest('hex');
  }),
  cart: durable(async ({ job, step, receive }) => {
    const items: string[] = [];
    for (;;) {
      const { name, value } = await receive(`message ${items.length}`, ['item', 'checkout']);
      if (name === 'checkout') return items.join();
      await step(`reserve ${items.push(value)}`, () => act(job.taskId, value));
    }
  }),
};
