import { setFlagsFromString } from 'node:v8';

/** The commands that run a JobTracker. */
export const trackerCommands: readonly string[] = ['job-tracker', 'standalone'];

/** V8 flags for a JobTracker. */
export const trackerFlags: readonly string[] = [
  // The objects of a job survive two commits. V8 would treat them as long-lived, allocate them in its old generation,
  // and take up to three times as long to collect them.
  '--no-allocation-site-pretenuring',
  // Eight seconds after the start, V8 would collect the whole heap of each thread up to three times. That frees 8 MB,
  // and delays the jobs of that second.
  '--no-memory-reducer-for-small-heaps',
];

/** Adjusts V8 to a command. Call this before its code is loaded, because loading makes V8 plan these collections. */
export function tuneV8(command = ''): void {
  if (trackerCommands.includes(command)) for (const flag of trackerFlags) setFlagsFromString(flag);
}
