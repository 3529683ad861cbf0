import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { chmod, lstat, mkdir, readdir, realpath } from 'node:fs/promises';
import { dirname, isAbsolute, join, normalize, sep } from 'node:path';
import type { ReadEntry } from 'tar';
import { messageOf } from '../../../../shared/errors/lts-error.js';
import { DoNotRetry } from '../../run/outcome.js';

/** Space that a file or folder takes besides its content. */
const entryBytes = 4_096;
const entryTypes: ReadonlySet<string> = new Set(['File', 'OldFile', 'Directory', 'SymbolicLink', 'Link']);

/** Checks the entries of an archive without writing anything, and reserves their space. Throws DoNotRetry. */
export async function inspect(file: string, reserve: (bytes: number) => void): Promise<void> {
  const { Parser } = await import('tar');
  const source = createReadStream(file);
  const folders = new Set(['.']);
  await new Promise((resolve, reject) => {
    const parser = new Parser({ strict: true });
    const check = (entry: ReadEntry): void => {
      try {
        checkEntry(entry);
        const known = folders.size;
        for (let folder = dirname(entry.path); !folders.has(folder); folder = dirname(folder)) folders.add(folder);
        reserve(entry.size + entryBytes * (1 + folders.size - known));
        entry.resume();
      } catch (error) {
        reject(error);
        parser.abort(error as Error);
      }
    };
    parser.on('entry', check).on('ignoredEntry', check).on('end', resolve);
    parser.on('error', (error) =>
      reject(new DoNotRetry(`the archive is no valid tar or tar.gz file: ${messageOf(error)}`)),
    );
    source.on('error', reject).pipe(parser);
  }).finally(() => source.destroy());
}

function checkEntry({ path, type, linkpath = '' }: ReadEntry): void {
  if (!entryTypes.has(type)) throw new DoNotRetry(`${path} of the archive is neither a file, a folder nor a link`);
  const target = type === 'SymbolicLink' ? join(dirname(path), linkpath) : normalize(linkpath);
  if (isAbsolute(path) || isAbsolute(linkpath) || [path, target].some((each) => each.split('/').includes('..')))
    throw leadsOutside(path);
}

const leadsOutside = (path: string): Error => new DoNotRetry(`${path} of the archive leads outside its folder`);

/** Unpacks an inspected archive into a new folder, which all users can read and only that of the worker can change. */
export async function unpack(file: string, folder: string): Promise<void> {
  const { extract } = await import('tar');
  await mkdir(folder, { mode: 0o700 });
  const warnings: string[] = [];
  await extract({
    file,
    cwd: folder,
    preserveOwner: false,
    noMtime: true,
    // With `strict`, the call would end while files are still being written.
    onwarn: (_code, text) => void warnings.push(text),
    onReadEntry: (entry) => void (entry.mode = entry.type === 'Directory' || (entry.mode ?? 0) & 0o100 ? 0o700 : 0o600),
  });
  if (warnings.length > 0) throw new Error(`the archive cannot be unpacked: ${warnings[0]}`);
  for await (const path of pathsIn(folder)) {
    const stats = await lstat(path);
    if (!stats.isSymbolicLink()) await chmod(path, stats.mode & 0o100 ? 0o755 : 0o644);
    // A link that passes through other links can leave the folder although its text does not.
    else if (!`${await realpath(path).catch(() => '')}${sep}`.startsWith(folder + sep))
      throw new DoNotRetry(
        `the link ${path.slice(folder.length + 1)} of the archive leads to nothing inside its folder`,
      );
  }
  await chmod(folder, 0o755);
}

/** Returns a text that changes with any file of a folder. */
export async function fingerprintOf(folder: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const path of pathsIn(folder)) {
    const { size, ctimeMs } = await lstat(path);
    hash.update(`${path}\0${size} ${ctimeMs}\0`);
  }
  return hash.digest('hex');
}

async function* pathsIn(folder: string): AsyncGenerator<string> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    yield join(folder, entry.name);
    if (entry.isDirectory()) yield* pathsIn(join(folder, entry.name));
  }
}
