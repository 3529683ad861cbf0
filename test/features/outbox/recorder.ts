import { type RunnerContext, TaskTracker } from '../../../services/task-tracker/index.ts';

/** A worker that records the payload of each job that it runs. */
export interface Recorder {
  payloads: string[];
  stop: () => Promise<void>;
}

export async function startRecorder(trackers: string[], nodeGroup: string, access?: string): Promise<Recorder> {
  const payloads: string[] = [];
  const record = ({ job }: RunnerContext): void => void payloads.push(job.text());
  const runners = { default: record, mail: record };
  const worker = new TaskTracker({ trackers, nodeGroup, runners, ...(access && { access }) });
  await worker.start();
  return { payloads, stop: () => worker.drain() };
}
