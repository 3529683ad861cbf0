import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { packageRoot } from '../../shared/package-root.ts';

const folder = join(packageRoot, 'test/upgrade/fixtures');

/** The releases with fixtures, the oldest first. */
export const releases: string[] = ['6971c1c', '7087944e', 'f7e2bae0', '25defb4f', '2c11fb1c', '3089d245'];

type Scenario = 'features' | 'state' | 'durable' | 'batches' | 'marks' | 'outboxes' | 'periods';

/** Returns the releases that also have the fixtures of this scenario. */
export function releasesWith(scenario: Scenario): string[] {
  return releases.filter((name) => existsSync(join(folder, name, `${scenario}-sqlite`)));
}

/** The data of a release, unpacked into a new folder, and the output of its commands. */
export interface Left {
  folder: string;
  /** Output by command. */
  printed: Record<string, unknown>;
}

export function unpack(release: string, store: `${'' | `${Scenario}-`}${'sqlite' | 'postgres'}`): Left {
  const from = join(folder, release, store);
  const to = mkdtempSync(join(tmpdir(), 'lts-upgrade-'));
  for (const path of readdirSync(from, { recursive: true, encoding: 'utf8' })) {
    if (!path.endsWith('.gz')) continue;
    const file = join(to, path.slice(0, -'.gz'.length));
    mkdirSync(join(file, '..'), { recursive: true });
    writeFileSync(file, gunzipSync(readFileSync(join(from, path))), { mode: 0o600 });
  }
  const printed = JSON.parse(readFileSync(join(to, 'printed.json'), 'utf8'), withoutUnsetRules) as Left['printed'];
  return { folder: to, printed };
}

/** Releases up to 0.25.0 have printed 0 for a rule that a job does not set. */
function withoutUnsetRules(name: string, value: unknown): unknown {
  return value === 0 && (name === 'max_retry_times' || name === 'execution_timeout') ? undefined : value;
}

/** Returns the PostgreSQL store of a release as SQL for any client. */
export function storeOf(release: string): string {
  return gunzipSync(readFileSync(join(folder, release, 'postgres/store.sql.gz'))).toString('utf8');
}
