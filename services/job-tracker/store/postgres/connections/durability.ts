import type pg from 'pg';
import { type DurabilitySetting, durabilitySettings } from '../../durability-settings.ts';

/**
 * Explains why the server can lose confirmed commits when it crashes, or undefined when it cannot. A reload of its
 * settings can change this at any time.
 */
export async function acksNotDurable(
  query: <R extends pg.QueryResultRow>(text: string) => Promise<pg.QueryResult<R>>,
  accepted: readonly DurabilitySetting[],
): Promise<string | undefined> {
  const { rows } = await query<Record<string, string>>(
    `SELECT ${durabilitySettings.map((name) => `current_setting('${name}') AS ${name}`).join(', ')}`,
  );
  const off = durabilitySettings.find((name) => rows[0]?.[name] === 'off' && !accepted.includes(name));
  return off === undefined
    ? undefined
    : `${off} is off, so the server can lose what it has confirmed; set ${off} = on, or take the responsibility where its storage makes up for it, as ZFS does for full_page_writes: --accept-off ${off}`;
}
