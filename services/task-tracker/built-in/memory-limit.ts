import { readFileSync } from 'node:fs';
import { amountsOf } from '../../../shared/job/resources.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { endProcesses, processesOf, type ProcessTree } from './process-tree.ts';

const intervalMs = 200;

/**
 * Kills the processes of a run when they together use more memory than it has booked. Returns a function that ends the
 * watch, and resolves with the cause if they were killed.
 */
export function limitMemory(tree: ProcessTree, booked: string, clock: Clock): () => Promise<string | undefined> {
  const maxBytes = (amountsOf({ booked })[0]?.[1] ?? Infinity) / 1_000;
  let killed: Promise<string> | undefined;
  let previous = new Map<number, number>();
  const measure = (): void => {
    const pids = processesOf(tree);
    // The resident size is cheap to read, but counts a page again for each fork that shares it.
    const mayExceed = pids.reduce((bytes, pid) => bytes + residentBytes(pid), 0) > maxBytes;
    const current = new Map(mayExceed ? pids.map((pid) => [pid, proportionalBytes(pid)]) : []);
    const used = confirmedBytes(previous, current);
    previous = current;
    const cause = `out of memory: the script has booked memory=${booked}, and was stopped at ${Math.ceil(used / 2 ** 20)}MiB`;
    if (used > maxBytes) killed = endProcesses(tree, clock, 0).then(() => cause);
    else timer = clock.after(intervalMs, measure);
  };
  let timer = clock.after(intervalMs, measure);
  return async () => {
    timer.cancel();
    return killed;
  };
}

/**
 * Returns the memory of the largest process, or the sum of what each had in both measurements if that is more. Between
 * vfork and exec, /proc shows all memory of a parent for its child too, so one sum proves nothing.
 */
function confirmedBytes(previous: ReadonlyMap<number, number>, current: ReadonlyMap<number, number>): number {
  let sum = 0;
  for (const [pid, bytes] of current) sum += Math.min(bytes, previous.get(pid) ?? 0);
  return Math.max(sum, ...current.values());
}

function residentBytes(pid: number): number {
  return bytesIn(`/proc/${pid}/status`, /^(?:RssAnon|RssShmem|VmSwap):\s+(\d+)/gm) ?? 0;
}

function proportionalBytes(pid: number): number {
  return bytesIn(`/proc/${pid}/smaps_rollup`, /^(?:Pss_Anon|Pss_Shmem|SwapPss):\s+(\d+)/gm) ?? residentBytes(pid);
}

/** Adds up three lines of a file. Undefined if the process has ended, or the kernel lacks one of them. */
function bytesIn(file: string, lines: RegExp): number | undefined {
  try {
    const found = [...readFileSync(file, 'latin1').matchAll(lines)];
    return found.length < 3 ? undefined : found.reduce((bytes, [, kibibytes]) => bytes + Number(kibibytes) * 1_024, 0);
  } catch {
    return undefined;
  }
}
