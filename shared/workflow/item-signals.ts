import { sliceAt } from '../text/json-slices.ts';
import type { Job } from '../grpc/generated/lts/v1/Job.ts';
import { signalNameCheck } from '../job/run-state.ts';
import { refuse } from '../job/field-checks.ts';
import { itemText } from './step-items.ts';
import { withJobs } from './with-jobs.ts';

/** The signals that a job or its steps wait for, at any depth. */
export function signalsOf({ wait, workflow }: Job): string[] {
  return wait?.signal ? [wait.signal] : (workflow?.steps ?? []).flatMap(({ job }) => signalsOf(job ?? {}));
}

/** Returns the `signal_suffix` of each item. Throws INVALID_ARGUMENT unless each gets valid names of its own. */
export function suffixesOf(job: Job, source: string, items: readonly string[]): string[] {
  const signals = signalsOf(job);
  const suffixes = new Set<string>();
  for (const [index, item] of items.entries()) {
    const value = sliceAt(`{"index":${index},"item":${item}}`, source);
    const suffix = value === undefined || value === 'null' ? '' : itemText(value);
    if (suffix === '' || suffixes.has(suffix))
      refuse(`${source} of item ${index}`, suffix, 'each item needs a signal_suffix of its own');
    for (const name of signals) signalNameCheck(false)(`${name}.${suffix}`, `the signal of item ${index}`);
    suffixes.add(suffix);
  }
  return [...suffixes];
}

/** The job with a suffix on each signal that it waits for. */
export function withSignalSuffix(job: Job, suffix: string): Job {
  const { wait, workflow } = job;
  if (wait?.signal) return { ...job, wait: { ...wait, signal: `${wait.signal}.${suffix}` } };
  return workflow ? { ...job, workflow: withJobs(workflow, (inner) => withSignalSuffix(inner, suffix)) } : job;
}
