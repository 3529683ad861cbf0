import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type RunnerContext,
  type Runners,
  TaskTracker,
  type TaskTrackerOptions,
} from '../../services/task-tracker/index.js';
import { eventually } from './eventually.js';
import { FakeTrackerForWorkers, type FakeTrackerForWorkersOptions } from './fake-tracker-for-workers.js';

const trackers: FakeTrackerForWorkers[] = [];
const workers: TaskTracker[] = [];
const folders: string[] = [];

/** Stops everything that the test has started. For afterEach. */
export async function cleanUp(): Promise<void> {
  await Promise.all(workers.splice(0).map((worker) => worker.drain(0)));
  for (const tracker of trackers.splice(0)) tracker.stop();
  for (const folder of folders.splice(0)) rmSync(folder, { recursive: true, force: true });
}

/** Starts a fake tracker. */
export async function fakeTracker(options: Partial<FakeTrackerForWorkersOptions> = {}): Promise<FakeTrackerForWorkers> {
  const tracker = await new FakeTrackerForWorkers(options).start();
  trackers.push(tracker);
  return tracker;
}

/** Makes a new data folder. */
export function folder(): string {
  const path = mkdtempSync(join(tmpdir(), 'lts-worker-'));
  folders.push(path);
  return path;
}

/** Starts a worker of group g, and waits until it has granted its slots. */
export async function startWorker(
  tracker: FakeTrackerForWorkers,
  runners: Runners | string | URL,
  options: Partial<TaskTrackerOptions> = {},
): Promise<TaskTracker> {
  const worker = new TaskTracker({
    trackers: [tracker.address],
    nodeGroup: 'g',
    runners,
    workThreads: 4,
    dataDir: folder(),
    deliverMs: 500,
    ...options,
  });
  workers.push(worker);
  await worker.start();
  await worker.connected;
  await eventually(() => tracker.session.granted > 0);
  return worker;
}

/** A runner that ends on request. */
export function gate(): {
  runner: (context: RunnerContext) => Promise<string>;
  started: RunnerContext[];
  open(): void;
} {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  const started: RunnerContext[] = [];
  const runner = async (context: RunnerContext): Promise<string> => {
    started.push(context);
    await opened;
    return 'through';
  };
  return { runner, started, open };
}
