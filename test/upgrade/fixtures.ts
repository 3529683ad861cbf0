import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { packageRoot } from '../../shared/package-root.js';

const folder = join(packageRoot, 'test/upgrade/fixtures');

/** The releases with fixtures. */
export const releases: string[] = readdirSync(folder).filter((name) => statSync(join(folder, name)).isDirectory());

/** The releases that also have the fixtures of scenario-features.ts. */
export const releasesWithFeatures: string[] = releases.filter((name) =>
  existsSync(join(folder, name, 'features-sqlite')),
);

/** The releases that also have the fixtures of scenario-state.ts. */
export const releasesWithState: string[] = releases.filter((name) => existsSync(join(folder, name, 'state-sqlite')));

/** The data of a release, unpacked into a new folder, and the output of its commands. */
export interface Left {
  folder: string;
  /** Output by command. */
  printed: Record<string, unknown>;
}

export function unpack(
  release: string,
  store: `${'' | 'features-' | 'state-' | 'periods-'}${'sqlite' | 'postgres'}`,
): Left {
  const from = join(folder, release, store);
  const to = mkdtempSync(join(tmpdir(), 'lts-upgrade-'));
  for (const path of readdirSync(from, { recursive: true, encoding: 'utf8' })) {
    if (!path.endsWith('.gz')) continue;
    const file = join(to, path.slice(0, -'.gz'.length));
    mkdirSync(join(file, '..'), { recursive: true });
    writeFileSync(file, gunzipSync(readFileSync(join(from, path))), { mode: 0o600 });
  }
  return { folder: to, printed: JSON.parse(readFileSync(join(to, 'printed.json'), 'utf8')) as Left['printed'] };
}

/** Returns the PostgreSQL store of a release as SQL for any client. */
export function storeOf(release: string): string {
  return gunzipSync(readFileSync(join(folder, release, 'postgres/store.sql.gz'))).toString('utf8');
}
