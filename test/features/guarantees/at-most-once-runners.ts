/** The runners of at-most-once-gateway.long.test.ts, as a module for `lts task-tracker`. */
import { appendFileSync } from 'node:fs';
import type { Runner, Runners } from '../../../services/task-tracker/index.ts';

/** Appends the task of a run to the file that TEST_WITNESS names. */
const witness: Runner = ({ job }) => appendFileSync(process.env['TEST_WITNESS'] ?? '', `${job.taskId}\n`);

export const runners: Runners = {
  done: () => undefined,
  witness,
  'adds-part': async (context) => {
    witness(context);
    await context.addParts([{ name: 'part', type: 'witness', placement: { tags: ['parts'] } }]);
  },
};
