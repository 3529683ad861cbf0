import { DoNotRetry, type RunnerContext, type Runners } from '../../../services/task-tracker/index.ts';

const where = ({ namespace, job }: RunnerContext): string => `${namespace} ${job.nodeGroup}`;

export const runners: Runners = {
  where,
  threaded: { run: where, thread: true },
  fail: () => Promise.reject(new DoNotRetry('failed')),
  second: (context) => (context.attempt === 1 ? Promise.reject(new Error('not yet')) : where(context)),
  parts: async ({ runParts }) => {
    for await (const { result } of (await runParts('parts', [{ name: 'where', type: 'where' }])).results())
      return result;
    return '';
  },
};
