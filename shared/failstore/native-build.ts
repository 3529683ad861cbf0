import type Database from 'better-sqlite3';
import { LtsError, messageOf } from '../errors/lts-error.ts';
import { isBundled, loadSqlite } from '../on-demand.cjs';

/** Loads better-sqlite3 on first use, because a client without a FailStore never needs it. Throws STORE_FAILED. */
export function sqlite(): typeof Database {
  try {
    return loadSqlite();
  } catch (error) {
    throw loadFailure(error);
  }
}

/** Rejects with STORE_FAILED where SQLite itself cannot be loaded, whatever file it is to open. */
export function requireNativeBuild(open = (): { close(): unknown } => new (loadSqlite())(':memory:')): void {
  try {
    open().close();
  } catch (error) {
    throw loadFailure(error);
  }
}

function loadFailure(error: unknown): LtsError {
  const diskless = 'A worker with `dataDir: false` and a client without dataDir need no SQLite';
  const message = `${loadProblem()} (${messageOf(error).split('\n')[0]}). ${diskless}`;
  return new LtsError('STORE_FAILED', message, { cause: error });
}

function loadProblem(): string {
  const { version, versions, platform, arch } = process;
  const otherRuntime = ['Bun', 'Deno'].find((name) => name.toLowerCase() in versions);
  if (otherRuntime) return `${otherRuntime} cannot load better-sqlite3; run this program with Node.js`;
  const runtime = `Node.js ${version} on ${platform}-${arch}`;
  return isBundled
    ? `dataDir needs better-sqlite3, a native module that this bundle cannot load; mark better-sqlite3 as external in the bundler and install it beside the bundle, for ${runtime}, or omit dataDir`
    : `better-sqlite3 has no native build that loads in ${runtime}; its own builds need glibc 2.34, musl, macOS or Windows, on x64 or arm64. Elsewhere, compile it with \`npm run build-release\` in node_modules/better-sqlite3`;
}
