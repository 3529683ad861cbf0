import { availableParallelism, freemem, loadavg, totalmem } from 'node:os';

/** The larger of the CPU load per core in the last minute and the used part of the memory, with two decimals. */
export function hostLoad(): number {
  const [lastMinute = 0] = loadavg();
  const load = Math.max(lastMinute / availableParallelism(), 1 - freemem() / totalmem());
  return Math.round(load * 100) / 100;
}
