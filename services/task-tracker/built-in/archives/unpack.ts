import { createReadStream } from 'node:fs';
import { chmod, lstat, mkdir, readdir, realpath, rm, symlink } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join, normalize, sep } from 'node:path';
import type { ReadEntry, TarError } from 'tar';
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import { DoNotRetry } from '../../run/outcome.ts';

/** Space that a file or folder takes besides its content. */
const entryBytes = 4_096;
const entryTypes: ReadonlySet<string> = new Set(['File', 'OldFile', 'Directory', 'SymbolicLink', 'Link']);
const sparseText = 'the archive has a sparse file; pack it without --sparse, or in bsdtar with --no-read-sparse';
/** gzip packs zeros 1,032 to 1, which is above the default of tar. */
const maxDecompressionRatio = 1_100;

/**
 * Checks the entries of an archive without writing anything, and returns their space. Throws DoNotRetry.
 *
 * @param checkSize gets the space of the entries so far
 */
export async function inspect(file: string, checkSize: (bytes: number) => void): Promise<number> {
  let bytes = 0;
  for await (const start of createReadStream(file, { end: 3, encoding: 'hex' }))
    if (start === '504b0304') throw new DoNotRetry('the archive is a zip file; pack it as tar or tar.gz');
  const folders = new Set(['.']);
  for await (const entry of entriesOf(file)) {
    checkEntry(entry);
    const known = folders.size;
    for (let folder = dirname(entry.path); !folders.has(folder); folder = dirname(folder)) folders.add(folder);
    bytes += entry.size + entryBytes * (1 + folders.size - known);
    checkSize(bytes);
  }
  return bytes;
}

/** Reads the entries of an archive. Throws DoNotRetry if the file is no valid archive. */
async function* entriesOf(file: string): AsyncGenerator<ReadEntry> {
  const { entries } = await import('tar');
  const source = createReadStream(file);
  try {
    yield* entries(source, { strict: true, maxDecompressionRatio });
  } catch (error) {
    // An error of the disk has no such code, and may pass.
    if ((error as TarError).tarCode === undefined) throw error;
    throw new DoNotRetry(`the archive is no valid tar or tar.gz file: ${messageOf(error)}`);
  } finally {
    source.destroy();
  }
}

function checkEntry({ path, type, linkpath = '' }: ReadEntry): void {
  if (type === 'SparseFile') throw new DoNotRetry(sparseText);
  // Names that differ only in such bytes would become one file.
  if (`${path}${linkpath}`.includes('\uFFFD')) throw new DoNotRetry(`the name ${path} of the archive is not in UTF-8`);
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
  const links = new Map<string, string>();
  await extract({
    file,
    cwd: folder,
    preserveOwner: false,
    noMtime: true,
    maxDecompressionRatio,
    // Each read is inflated at once, in the worker's thread.
    maxReadSize: 65_536,
    filter: (path, { type, linkpath = '' }) => {
      if (type === 'SymbolicLink') links.set(join(folder, path), linkpath);
      return type !== 'SymbolicLink';
    },
    // With `strict`, the call would end while files are still being written.
    onwarn: (_code, text) => void warnings.push(text),
    onEntry: (entry) => void (entry.mode = entry.type === 'Directory' || (entry.mode ?? 0) & 0o100 ? 0o700 : 0o600),
  });
  if (warnings.length > 0) throw new Error(`the archive cannot be unpacked: ${warnings[0]}`);
  await createLinks(links);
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

/**
 * Creates the symbolic links, because tar refuses one whose target is a link. All files and folders exist before the
 * first link does, so nothing is written through one.
 */
async function createLinks(links: ReadonlyMap<string, string>): Promise<void> {
  for (const path of links.keys()) await mkdir(dirname(path), { recursive: true });
  for (const [path, target] of links)
    await symlink(target, path).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'EEXIST') throw error;
      throw new DoNotRetry(`${basename(path)} of the archive is both a link and a file or folder`);
    });
}

/** Removes a folder in which a script has run. Never throws, since that would fail an attempt whose work is done. */
export async function removeUnpacked(folder: string): Promise<void> {
  const remove = (): Promise<void> => rm(folder, { recursive: true, force: true });
  await remove()
    .catch(async () => {
      // The script may have left read-only folders.
      for await (const path of pathsIn(folder))
        if ((await lstat(path).catch(() => undefined))?.isDirectory()) await chmod(path, 0o700);
      await remove();
    })
    .catch(() => undefined);
}

async function* pathsIn(folder: string): AsyncGenerator<string> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    yield join(folder, entry.name);
    if (entry.isDirectory()) yield* pathsIn(join(folder, entry.name));
  }
}
