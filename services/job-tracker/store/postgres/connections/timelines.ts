import { appendFileSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { makeDataFolder } from '../../../../../shared/disk/data-folder.ts';
import type { Timeline, Timelines } from '../../rewinds.ts';

/*
 * A former primary that keeps running, or is started again, accepts writes too. So the highest timeline wins, and a
 * tracker never goes back to a lower one, also not after a restart. A new installation, as after pg_upgrade, counts its
 * timelines anew.
 *
 * A record applies to one store, until that is adopted again. So an adoption needs to find none of the records.
 */

/** A timeline with the name of its store. */
export interface ServerTimeline {
  server: string;
  installation: string;
  /** The start of the store's id. Empty if the database has no store. */
  store: string;
  /** Time of the store's last adoption, or 0. */
  adoptedAt: number;
  number: number;
  /** Whether a tracker has noted a newer timeline on this server. See promotion-note.ts. */
  isNoted: boolean;
}

/** The known promotions, by the name of the server. */
const promotions = new Map<string, Timeline[]>();

/** The timeline of a tracker's last connection that was to no former primary, by store. Only this is told to others. */
const reached = new Map<string, ServerTimeline & Timeline & { database: string }>();

/** The data folder of each tracker's store, by the name of its server. */
const folders = new Map<string, string>();

/** The line for the data folder about each tracker's last promotion, by the name of its server. */
const lines = new Map<string, string>();

/** The servers whose trackers have joined their cluster. One that is refused on a promoted copy leaves no record. */
const joined = new Set<string>();

function learn(server: string, { origin, number }: Timeline): void {
  const known = promotions.get(server) ?? [];
  if (!known.some((each) => each.origin === origin && each.number >= number))
    promotions.set(server, [...known, { origin, number }]);
}

/** A record of 0.23.0 has only the installation, and applies to each of its stores. */
function appliesTo(timeline: ServerTimeline, origin: string): boolean {
  const [installation, store = timeline.store, adoptedAt = 0] = origin.split('/');
  return installation === timeline.installation && store === timeline.store && Number(adoptedAt) >= timeline.adoptedAt;
}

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
    const [, number, recorded = '', origin = ''] = /^(\d+) (.+) (\S*)$/.exec(line) ?? [];
    if (number === undefined) continue;
    if (origin.split('/')[0] !== '' || hostsOf(recorded).some((host) => hostsOf(server).includes(host)))
      learn(server, { origin, number: Number(number) });
  }
}

/** Loads the recorded timelines, and names the folder for later ones. Only for trackers. */
export function keepTimelines(server: string, dataDir: string): void {
  folders.set(server, dataDir);
  loadTimelines(server, dataDir);
}

/** Lets this process accept any timeline of a server, for an adoption. */
export function forgetTimelines(server: string): void {
  promotions.delete(server);
}

export function timelinesOf(server: string): Timelines {
  return {
    reached: () => reached.get(server),
    learn: (timeline) => learn(server, timeline),
    keep: () => {
      joined.add(server);
      writeLine(server);
    },
  };
}

/** Records the timeline of a new connection. */
export function noteTimeline(timeline: ServerTimeline): void {
  const { server, installation, store, adoptedAt, number } = timeline;
  const [origin, dataDir] = [`${installation}/${store}/${adoptedAt}`, folders.get(server)];
  // Ends the tracker's older connections to this server, also those of its registry.
  if (timeline.isNoted && dataDir !== undefined) learn(server, { origin, number: number + 1 });
  if (isFormer(timeline)) return;
  learn(server, { origin, number });
  // A command may name other hosts than the cluster does, and an unknown installation could be any.
  if (dataDir === undefined || store === '') return;
  const database = server.slice(server.lastIndexOf('/') + 1);
  if (installation !== '') reached.set(server, { ...timeline, origin, database });
  if (number > 1) lines.set(server, `${number} ${server} ${origin}`);
  if (joined.has(server)) writeLine(server);
}

function writeLine(server: string): void {
  const [line, dataDir] = [lines.get(server), folders.get(server)];
  if (line === undefined || dataDir === undefined || linesIn(dataDir).includes(line)) return;
  makeDataFolder(dataDir);
  try {
    appendFileSync(fileIn(dataDir), `${line}\n`, { flush: true });
  } catch {
    // A tracker on PostgreSQL needs no writable folder, and has warned of it at its start.
  }
}

/** Returns the later timeline on which this tracker has worked, if any. While it runs, no adoption takes it back. */
export function successorOf({ server, installation, number }: ServerTimeline): number | undefined {
  const own = reached.get(server);
  return own?.installation === installation && own.number > number ? own.number : undefined;
}

export function isFormer(timeline: ServerTimeline | undefined): boolean {
  if (timeline === undefined) return false;
  if (timeline.isNoted || successorOf(timeline) !== undefined) return true;
  const known = promotions.get(timeline.server) ?? [];
  return known.some(({ origin, number }) => number > timeline.number && appliesTo(timeline, origin));
}
