/* Tools for the tests of applications: what `light-task-scheduler/testing` exports. */
import { TestClock } from '../../shared/time/test-clock.ts';
import type { TestScheduler, TestSchedulerOptions } from './test-scheduler-types.ts';

export { type EndedAttempt, runOnce, type RunOnceOptions } from '../task-tracker/app.ts';
export type { AdvanceOptions, TestScheduler, TestSchedulerOptions } from './test-scheduler-types.ts';

/**
 * Starts the real scheduler with its workers on this thread, on a temporary store and without a port. Its time stands
 * still until `advance` moves it. Close it after the test. Throws like `Scheduler.start`.
 */
export async function testScheduler(options: TestSchedulerOptions = {}): Promise<TestScheduler> {
  // Tests that only use runOnce load no tracker. The clock loads with this module, before timers are faked.
  return (await import('./test-scheduler.ts')).startTestScheduler(options, TestClock);
}
