import { readFileSync } from 'node:fs';
import { systemClock } from '../../../shared/time/clock.ts';

const everyMs = 500;

/** Resident memory of a process in MB (10^6 bytes). */
export function rssMb(pid: number): number {
  const kib = /^VmRSS:\s+(\d+) kB$/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
  return (Number(kib) * 1_024) / 1e6;
}

/** Watches the memory of a process. The returned function stops that and returns the maximum. */
export function watchRss(pid: number): () => number {
  let max = rssMb(pid);
  let timer = systemClock.after(everyMs, query);
  function query(): void {
    max = Math.max(max, rssMb(pid));
    timer = systemClock.after(everyMs, query);
  }
  return () => {
    timer.cancel();
    return Math.max(max, rssMb(pid));
  };
}
