import { onTestFinished } from 'vitest';
import type { TestScheduler } from '../../../services/embedded/testing.ts';
import type { JobInput } from '../../../services/job-client/index.ts';
import { type Runner, type Runners, TaskTracker } from '../../../services/task-tracker/index.ts';
import { played } from '../../kit/played.ts';

export type Flow = NonNullable<JobInput['workflow']>;
type FlowStep = Flow['steps'][number];

/** A run in the group `g`. */
export interface RunRef {
  instance_id: string;
  node_group: string;
}

/** A test scheduler whose default runner records its payload as an effect. */
export interface Scene {
  lts: TestScheduler;
  effects: string[];
  /** Payloads for which the default runner fails without an effect. */
  broken: Set<string>;
  /** The first worker of the group `g`. */
  worker: TaskTracker;
  startWorker: (nodeGroup?: string, nodeId?: string) => Promise<TaskTracker>;
  /** Submits a job to `g`, and settles. */
  submit: (job: Partial<JobInput>) => Promise<RunRef>;
  /** Settles, and returns the short state of a run. */
  stateOf: (run: RunRef) => Promise<string>;
}

/** A step whose effect is its name. */
export function step(name: string, after: FlowStep['after'] = [], more: Partial<FlowStep> = {}): FlowStep {
  return {
    name,
    after,
    ...more,
    job: { ...(!more.for_each && !more.input && !more.job?.wait && { payload: name }), ...more.job },
  };
}

export async function scene(runnersOf: (effects: string[]) => Exclude<Runners, Runner> = () => ({})): Promise<Scene> {
  const lts = await played({});
  const effects: string[] = [];
  const broken = new Set<string>();
  const record: Runner = ({ job }) => {
    if (broken.has(job.text())) throw new Error(`${job.text()} is broken`);
    effects.push(job.text());
  };
  const runners: Runners = { default: record, echo: ({ job }) => job.text(), ...runnersOf(effects) };
  const startWorker: Scene['startWorker'] = async (nodeGroup = 'g', nodeId) => {
    const options = { trackers: [lts.address], nodeGroup, runners, dataDir: false, graceMs: 0 } as const;
    const worker = new TaskTracker({ ...options, ...(nodeId && { nodeId }) });
    onTestFinished(() => worker.drain());
    await worker.start();
    await lts.settle({ whileRunning: true });
    return worker;
  };
  const submit: Scene['submit'] = async (job) => {
    const { instance_id } = await lts.client.submit({ task_id: 't', node_group: 'g', ...job });
    await lts.settle();
    return { instance_id, node_group: 'g' };
  };
  const stateOf: Scene['stateOf'] = async ({ instance_id }) => {
    await lts.settle();
    return (await lts.client.get({ instance_id })).state.replace('INSTANCE_STATE_', '');
  };
  return { lts, effects, broken, worker: await startWorker(), startWorker, submit, stateOf };
}
