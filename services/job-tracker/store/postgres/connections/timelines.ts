import { appendFileSync, readFileSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { makeDataFolder } from '../../../../../shared/disk/data-folder.js';

/*
 * A former primary that keeps running, or is started again, accepts writes too. So the highest timeline wins, and a
 * tracker never goes back to a lower one, also not after a restart. A new installation, as after pg_upgrade, counts its
 * timelines anew.
 */

/** The number that grows with each promotion, and the store and installation in which it counts. */
export interface Timeline {
  server: string;
  installation: string | undefined;
  number: number;
}

/** The highest timeline that has been seen, by store and installation. */
const highest = new Map<string, number>();

/** The data folder of each store, by the name of its server. */
const folders = new Map<string, string>();

const familyOf = ({ server, installation }: Timeline): string => `${server} ${installation}`;
const highestOf = (family: string): number => highest.get(family) ?? 1;

/** Has one line for each promotion. It is only appended to, since trackers may share a data folder. */
const fileIn = (dataDir: string): string => resolve(dataDir, 'postgres-timelines');

/** Loads the timelines that earlier processes have seen, and stores later ones. A missing file means none. */
export function keepTimelines(server: string, dataDir: string): void {
  folders.set(server, dataDir);
  let text: string;
  try {
    text = readFileSync(fileIn(dataDir), 'utf8');
  } catch {
    return;
  }
  for (const [, number, family = ''] of text.matchAll(/^(\d+) (.+)$/gm))
    highest.set(family, Math.max(Number(number), highestOf(family)));
}

export function forgetTimelines(dataDir: string): void {
  rmSync(fileIn(dataDir), { force: true });
}

export function timelinesFileOf(server: string): string | undefined {
  const dataDir = folders.get(server);
  return dataDir && fileIn(dataDir);
}

export function noteTimeline(timeline: Timeline): void {
  const [family, dataDir] = [familyOf(timeline), folders.get(timeline.server)];
  if (timeline.number <= highestOf(family)) return;
  highest.set(family, timeline.number);
  if (dataDir === undefined) return;
  makeDataFolder(dataDir);
  try {
    appendFileSync(fileIn(dataDir), `${timeline.number} ${family}\n`, { flush: true });
  } catch {
    // A tracker on PostgreSQL needs no writable folder, and has warned of it at its start.
  }
}

export function isFormer(timeline: Timeline | undefined): boolean {
  return timeline !== undefined && timeline.number < highestOf(familyOf(timeline));
}
