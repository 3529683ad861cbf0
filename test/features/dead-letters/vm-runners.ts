/* A worker's runners that write their effects to the file EFFECTS. Each waits for a file that its test makes. */
import { appendFileSync, existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { durable, type Runners } from '../../../services/task-tracker/index.ts';
import { jobType } from '../../../services/task-tracker/job-type.ts';

const effects = process.env['EFFECTS'] ?? '';
const note = (line: string): void => appendFileSync(effects, `${line}\n`);

async function released(name: string): Promise<void> {
  while (!existsSync(`${effects}.${name}`)) await delay(20);
}

const vm = jobType<string>({ type: 'vm', node_group: 'work' });

export const runners: Runners = {
  ...vm.runner(
    durable(async (name: string, { step, runParts }) => {
      await step('create', () => (note(`create ${name}`), `vm-${name}`));
      if (name === 'first') await runParts('copies', [{ name: 'copy', type: 'copy' }]);
    }),
  ),
  ...vm.onCancel(async (_name, { steps }) => {
    note(`delete ${String(steps['create'])}`);
    await released('delete');
    note('deleted');
  }),
  // It ignores the cancel.
  copy: async () => {
    note('copy');
    await released('copy');
    note('copied');
  },
};
