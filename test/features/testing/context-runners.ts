import type { LtsError, Runner, RunnerContext, Runners } from '../../../services/task-tracker/index.ts';
import { isId } from '../../../shared/ids.ts';

/** A use of each member of the context, in this order. A new member does not compile until it has one. */
export const uses: Record<keyof RunnerContext, Runner> = {
  job: ({ job }) => [job.taskId, job.nodeGroup, job.type, job.text(), job.extParams, job.priority, job.limitKey],
  signal: ({ signal }) => signal.aborted,
  markDone: ({ markDone }) => markDone(),
  log: ({ log }) => log.info('line'),
  progress: ({ progress }) => progress(0.5, 'half'),
  emit: ({ emit }) => emit('value'),
  now: ({ now }) => Number.isInteger(now()),
  instanceId: ({ instanceId }) => isId(instanceId),
  attempt: ({ attempt }) => attempt,
  scheduledTime: ({ scheduledTime }) => scheduledTime.getTime() > 0,
  scheduled: ({ scheduled }) => scheduled,
  period: ({ period }) => period,
  rootTaskId: ({ rootTaskId }) => rootTaskId,
  fencingToken: ({ fencingToken }) => fencingToken > 0,
  retryTimes: ({ retryTimes }) => retryTimes,
  inputs: ({ inputs }) => inputs,
  truncatedInputs: ({ truncatedInputs }) => truncatedInputs,
  shard: ({ shard }) => shard,
  runPart: ({ runPart }) => runPart({ name: 'one', as_job: true, type: 'part' }),
  runParts: async ({ runParts }) => (await runParts('none', [])).failed,
  addParts: ({ addParts }) => addParts([{ name: '1', type: 'part' }]),
  save: ({ save }) => save({ at: new Date(0) }),
  checkpoint: ({ checkpoint }) => JSON.stringify(checkpoint),
  restKey: ({ restKey }) => restKey(1),
  signals: ({ signals }) => signals,
  namespace: ({ namespace }) => namespace,
  mastership: ({ mastership }) => Object.keys(mastership).toSorted(),
  trace: ({ trace }) => trace,
};

async function useAll(context: RunnerContext): Promise<object> {
  const seen: Record<string, unknown> = {};
  for (const [name, use] of Object.entries(uses))
    try {
      seen[name] = { value: await use(context) };
    } catch (error) {
      seen[name] = { refused: (error as LtsError).reason };
    }
  return seen;
}

export const runners: Runners = { plain: useAll, thread: { run: useAll, thread: true }, part: () => undefined };
