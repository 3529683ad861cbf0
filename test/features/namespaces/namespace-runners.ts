import { DoNotRetry, type RunnerContext, type Runners } from '../../../services/task-tracker/index.js';

const where = ({ namespace, job }: RunnerContext): string => `${namespace} ${job.nodeGroup}`;

export const runners: Runners = {
  where,
  threaded: { run: where, thread: true },
  fail: () => Promise.reject(new DoNotRetry('failed')),
  second: (context) => (context.attempt === 1 ? Promise.reject(new Error('not yet')) : where(context)),
  parts: async ({ addParts, waitForParts }) => {
    await addParts([{ type: 'where' }]);
    for await (const { result } of (await waitForParts()).results()) return result;
    return '';
  },
};
