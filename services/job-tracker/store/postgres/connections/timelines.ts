import { appendFileSync, readFileSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { makeDataFolder } from '../../../../../shared/disk/data-folder.js';
import type { Timeline, Timelines } from '../../rewinds.js';

/*
 * A former primary that keeps running, or is started again, accepts writes too. So the highest timeline wins, and a
 * tracker never goes back to a lower one, also not after a restart. A new installation, as after pg_upgrade, counts its
 * timelines anew.
 */

/** A timeline with the name of its store. */
export interface ServerTimeline extends Timeline {
  server: string;
  /** Whether a tracker has noted a newer timeline on this server. See promotion-note.ts. */
  isNoted: boolean;
}

/** The highest known timeline, by store and installation. Stores on copied files share an installation. */
const highest = new Map<string, number>();

/** The timeline of a tracker's last connection that was to no former primary, by store. Only this is told to others. */
const reached = new Map<string, Timeline>();

/** The data folder of each tracker's store, by the name of its server. */
const folders = new Map<string, string>();

const familyOf = ({ server, installation }: Omit<ServerTimeline, 'isNoted'>): string => `${server} ${installation}`;
const highestOf = (family: string): number => highest.get(family) ?? 1;
const raise = (family: string, number: number): void => void highest.set(family, Math.max(number, highestOf(family)));

/** Has one line for each promotion. It is only appended to, since trackers may share a data folder. */
const fileIn = (dataDir: string): string => resolve(dataDir, 'postgres-timelines');

const hostsOf = (server: string): string[] => server.slice(0, server.lastIndexOf('/')).split(',');

/** A missing file has no lines. */
function linesIn(dataDir: string): string[] {
  try {
    return readFileSync(fileIn(dataDir), 'utf8').split('\n');
  } catch {
    return [];
  }
}

/**
 * Loads the timelines that trackers have recorded, whichever hosts they named. An unknown installation could be any, so
 * its line applies only to a store that has one of its hosts.
 */
export function loadTimelines(server: string, dataDir: string): void {
  for (const line of linesIn(dataDir)) {
    const [, number, recorded = '', installation = ''] = /^(\d+) (.+) (\S*)$/.exec(line) ?? [];
    if (number === undefined) continue;
    if (installation !== '' || hostsOf(recorded).some((host) => hostsOf(server).includes(host)))
      timelinesOf(server).learn({ installation, number: Number(number) });
  }
}

/** Loads the recorded timelines, and records later ones. Only for trackers. */
export function keepTimelines(server: string, dataDir: string): void {
  folders.set(server, dataDir);
  loadTimelines(server, dataDir);
}

export function forgetTimelines(server: string, dataDir: string): void {
  rmSync(fileIn(dataDir), { force: true });
  for (const family of highest.keys()) if (family.startsWith(`${server} `)) highest.delete(family);
}

export function timelinesFileOf(server: string): string | undefined {
  const dataDir = folders.get(server);
  return dataDir && fileIn(dataDir);
}

export function timelinesOf(server: string): Timelines {
  return {
    reached: () => reached.get(server),
    learn: (timeline) => raise(familyOf({ ...timeline, server }), timeline.number),
  };
}

/** Records the timeline of a new connection. */
export function noteTimeline(timeline: ServerTimeline): void {
  const [family, dataDir] = [familyOf(timeline), folders.get(timeline.server)];
  // Ends the tracker's older connections to this server, also those of its registry.
  if (timeline.isNoted && dataDir !== undefined) raise(family, timeline.number + 1);
  if (isFormer(timeline)) return;
  raise(family, timeline.number);
  // A command may name other hosts than the cluster does, and an unknown installation could be any.
  if (dataDir !== undefined && timeline.installation !== '') reached.set(timeline.server, timeline);
  const line = `${timeline.number} ${family}`;
  if (dataDir === undefined || timeline.number === 1 || linesIn(dataDir).includes(line)) return;
  makeDataFolder(dataDir);
  try {
    appendFileSync(fileIn(dataDir), `${line}\n`, { flush: true });
  } catch {
    // A tracker on PostgreSQL needs no writable folder, and has warned of it at its start.
  }
}

export function isFormer(timeline: ServerTimeline | undefined): boolean {
  return timeline !== undefined && (timeline.isNoted || timeline.number < highestOf(familyOf(timeline)));
}
