import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { lts } from '../../kit/lts.ts';
import type { Trackers } from './servers.ts';

/** Stores a version of the calendar of all schedules: 300 past holidays, so that it closes none of their times. */
export async function putCalendar({ addresses: [target = ''], folder }: Trackers, version: number): Promise<void> {
  const rules = Array.from({ length: 300 }, (_, i) => ({
    days: [new Date(Date.UTC(2020, 0, version + 3 * i)).toISOString().slice(0, 10)],
  }));
  const file = join(folder, 'calendar.json');
  writeFileSync(file, JSON.stringify({ calendars: [{ name: 'bench', rules }] }));
  const { code, out, err } = await lts(['apply', file, '--target', target]);
  if (code !== 0) throw new Error(`the calendar was not stored: ${err}${out.slice(0, 500)}`);
}
