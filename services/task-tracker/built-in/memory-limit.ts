import { readFileSync } from 'node:fs';
import { amountsOf } from '../../../shared/job/resources.js';
import type { Clock } from '../../../shared/time/clock.js';
import { endProcesses, processesOf, type ProcessTree } from './process-tree.js';

const intervalMs = 200;

/**
 * Kills the processes of a run when they together use more memory than it has booked. Returns a function that ends the
 * watch, and resolves with the cause if they were killed.
 */
export function limitMemory(tree: ProcessTree, booked: string, clock: Clock): () => Promise<string | undefined> {
  const maxBytes = (amountsOf({ booked })[0]?.[1] ?? Infinity) / 1_000;
  let killed: Promise<string> | undefined;
  const measure = (): void => {
    const pids = processesOf(tree);
    const sum = (bytesOf: (pid: number) => number): number => pids.reduce((bytes, pid) => bytes + bytesOf(pid), 0);
    // The resident size is cheap to read, but counts a page again for each fork that shares it.
    const used = sum(residentBytes) > maxBytes ? sum(proportionalBytes) : 0;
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
