import fs, { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { newId } from '../ids.ts';
import { silentLogger } from '../log/logger.ts';
import { openFailStore } from './fail-store.ts';
import { requireNativeBuild } from './native-build.ts';
import { requireWritable } from './owner-lock.ts';

/** Tests may run as root, who may write everything: files of others are those whose names say so. */
function refuse(code: string): void {
  const real = fs.accessSync;
  vi.spyOn(fs, 'accessSync').mockImplementation((path, mode) => {
    if (String(path).includes('foreign')) throw Object.assign(new Error(`${code}: no, access`), { code });
    real(path, mode);
  });
  syncBuiltinESMExports();
}

let dir: string;
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'lts-refusals-'));
});
afterEach(() => {
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  rmSync(dir, { recursive: true, force: true });
});

describe('a data folder', () => {
  const me = userInfo().username;

  it('with a file of another user is refused with the path, both users and the remedy', () => {
    writeFileSync(join(dir, 'foreign.db'), '');
    refuse('EACCES');
    expect(() => requireWritable(dir)).toThrow(
      expect.objectContaining({
        reason: 'CONFIG_INVALID',
        message: expect.stringMatching(
          new RegExp(`^data-dir: ${dir}/foreign.db belongs to .*runs as ${me}, .*chown -R ${me} ${dir}`),
        ),
      }),
    );
    expect(() => requireWritable(dir, (name) => name === 'queue.db')).not.toThrow();
  });

  it('that does not exist yet gets a remedy that makes it', () => {
    const wanted = join(mkdtempSync(join(dir, 'foreign')), 'data');
    refuse('EACCES');
    expect(() => requireWritable(wanted)).toThrow(`mkdir -p ${wanted} && chown -R ${me} ${wanted}`);
  });

  it('below a folder of another user, or on a read-only disk, is refused by the FailStore as well', () => {
    refuse('EACCES');
    const options = { nodeId: 'n', incarnation: newId(), maxBytes: 1_000_000, log: silentLogger };
    expect(() => openFailStore({ ...options, dir: join(dir, 'foreign') })).toThrow(/foreign\/n belongs to/);
    vi.restoreAllMocks();
    refuse('EROFS');
    expect(() => openFailStore({ ...options, dir: join(dir, 'foreign') })).toThrow(/is on a read-only file system/);
  });
});

describe('better-sqlite3 without its native build', () => {
  it('is reported with the command that builds it', () => {
    const open = (): never => {
      throw new Error('Could not locate the bindings file. Tried:\n → /a/b.node');
    };
    expect(() => requireNativeBuild(open)).toThrow(/^better-sqlite3 has no native build.*npm run build-release/);
    expect(() => requireNativeBuild()).not.toThrow();
    expect(() => requireNativeBuild(open)).toThrow(/node_modules\/better-sqlite3.*dataDir: false/);
  });

  it.each(['Bun', 'Deno'])('is reported without that command on %s, where no build helps', (runtime) => {
    const open = (): never => {
      throw new Error('not supported');
    };
    process.versions[runtime.toLowerCase()] = '1.0.0';
    try {
      expect(() => requireNativeBuild(open)).toThrow(
        new RegExp(`^${runtime} cannot load(?!.*build-release).*dataDir: false`),
      );
    } finally {
      delete process.versions[runtime.toLowerCase()];
    }
  });
});
