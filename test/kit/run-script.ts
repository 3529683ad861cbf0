import { expect } from 'vitest';
import type { Script } from '../../shared/grpc/generated/lts/v1/Script.ts';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.ts';
import { type Clock, systemClock } from '../../shared/time/clock.ts';
import { contextOf, type TestContext } from './runner-context.ts';
import { DoNotRetry } from '../../services/task-tracker/run/outcome.ts';
import type { Allowed } from '../../services/task-tracker/built-in/allowed.ts';
import { scriptRunner } from '../../services/task-tracker/built-in/script-runner.ts';

export const nothing: Allowed = { programs: [], folders: [], endings: [], users: [], targets: [] };
export const shells: Allowed = { ...nothing, programs: ['sh', 'bash', 'node'] };

/** Runs a script to its end. */
export async function run(
  script: Script,
  { job = {}, allowed = shells, clock = systemClock }: { job?: Job; allowed?: Allowed; clock?: Clock } = {},
): Promise<{ returned: unknown; thrown: unknown; context: TestContext }> {
  const context = contextOf({ ...job, script });
  try {
    return { returned: await scriptRunner(allowed, clock)(context), thrown: undefined, context };
  } catch (error) {
    return { returned: undefined, thrown: error, context };
  }
}

export const refusal = async (script: Script, allowed: Allowed): Promise<string> => {
  const { thrown } = await run(script, { allowed });
  expect(thrown).toBeInstanceOf(DoNotRetry);
  return (thrown as Error).message;
};
