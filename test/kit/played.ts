import { onTestFinished } from 'vitest';
import { type TestScheduler, testScheduler, type TestSchedulerOptions } from '../../services/embedded/testing.ts';

/** Starts the scheduler on this thread, with a time that the test moves, and closes it after the test. */
export async function played(options: TestSchedulerOptions): Promise<TestScheduler> {
  const lts = await testScheduler(options);
  onTestFinished(() => lts.close());
  return lts;
}
