import { existsSync, readFileSync } from 'node:fs';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { amountsOf } from '../../../shared/job/resources.ts';
import { findProgram } from './script-command.ts';
import type { Launch } from './script-launch.ts';

const offlineFile = '/sys/devices/system/cpu/offline';

/** Number of running scripts on each core, over all workers of this process. */
const scriptsByCore = new Map<number, number>();

/** Runs `action` with a launch that is held to the booked number of cores, rounded up. */
export type CoreLimit = <T>(launch: Launch, booked: string, action: (held: Launch) => Promise<T>) => Promise<T>;

/**
 * Holds scripts to cores by their CPU affinity. `taskset` sets it before the program starts, so that a runtime sizes its
 * threads by it. Throws INVALID_ARGUMENT if that is not installed.
 */
export function coreLimit(searchPath: string): CoreLimit {
  const taskset = findProgram('taskset', searchPath);
  if (taskset === undefined)
    throw new LtsError('INVALID_ARGUMENT', '--enforce-cpu needs the program taskset; install util-linux');
  return async (launch, booked, action) => {
    const count = Math.ceil((amountsOf({ booked })[0]?.[1] ?? 0) / 1_000);
    if (count === 0) return action(launch);
    const cores = usableCores()
      .toSorted((a, b) => scriptsOn(a) - scriptsOn(b))
      .slice(0, count);
    for (const core of cores) scriptsByCore.set(core, scriptsOn(core) + 1);
    try {
      return await action({ ...launch, file: taskset, args: ['-c', cores.join(), launch.file, ...launch.args] });
    } finally {
      for (const core of cores) scriptsByCore.set(core, scriptsOn(core) - 1);
    }
  };
}

function scriptsOn(core: number): number {
  return scriptsByCore.get(core) ?? 0;
}

/** Returns the cores that this process may use now. Its mask may also have cores that are not plugged in. */
function usableCores(): number[] {
  const mask = /^Cpus_allowed_list:(.*)/m.exec(readFileSync('/proc/self/status', 'latin1'))?.[1] ?? '';
  const allowed = coresIn(mask);
  if (!existsSync(offlineFile)) return allowed;
  const offline = new Set(coresIn(readFileSync(offlineFile, 'latin1')));
  return allowed.filter((core) => !offline.has(core));
}

/** Parses a list of the kernel, such as "0-3,8". */
export function coresIn(list: string): number[] {
  return [...list.matchAll(/(\d+)(?:-(\d+))?/g)].flatMap(([, first, last = first]) =>
    Array.from({ length: Number(last) - Number(first) + 1 }, (_, at) => Number(first) + at),
  );
}
