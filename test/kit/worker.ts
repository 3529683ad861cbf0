import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type RunnerContext,
  type Runners,
  TaskTracker,
  type TaskTrackerOptions,
} from '../../services/task-tracker/index.ts';
import { eventually } from './eventually.ts';
import { FakeTrackerForWorkers, type FakeTrackerForWorkersOptions } from './fake-tracker-for-workers.ts';

const trackers: FakeTrackerForWorkers[] = [];
const workers: TaskTracker[] = [];
const folders: string[] = [];

/** Takes everything that was started so far, and returns the function that stops it. */
function takeStarted(): () => Promise<void> {
  const started = { workers: workers.splice(0), trackers: trackers.splice(0), folders: folders.splice(0) };
  return async () => {
    await Promise.all(started.workers.map((worker) => worker.drain(0)));
    for (const tracker of started.trackers) tracker.stop();
    for (const path of started.folders) rmSync(path, { recursive: true, force: true });
  };
}

/** Stops everything that the test has started. For afterEach. */
export function cleanUp(): Promise<void> {
  return takeStarted()();
}

/**
 * Keeps the stream thread between the tests of a file by an idle worker, since it would end with the last one and load
 * its code again. For beforeAll.
 */
export async function keepStreamThread(): Promise<() => Promise<void>> {
  await startWorker(await fakeTracker(), { idle: () => undefined });
  return takeStarted();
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
