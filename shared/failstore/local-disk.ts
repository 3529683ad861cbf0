import { networkDiskOf } from '../disk/network-disk.ts';
import { LtsError } from '../errors/lts-error.ts';

/** Throws CONFIG_INVALID for a folder on a network file system. */
export function requireLocalDisk(folder: string): void {
  const network = networkDiskOf(folder);
  if (network !== undefined)
    throw new LtsError(
      'CONFIG_INVALID',
      `the FailStore folder ${folder} is on ${network}, where its locks do not work; choose a local disk`,
    );
}
