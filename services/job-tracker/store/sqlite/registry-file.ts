/** An SQLite store names its registry in a file beside it, which can be read and written while another tracker commits. */
import { existsSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import type { RegistryKind } from '../../../../shared/registry/registry.ts';

const fileOf = (store: string): string => `${store}-registry`;

/** Returns the registry that the store names. A file that a crash has left empty names none. */
export function readRegistryFile(store: string): string | undefined {
  if (!existsSync(store) || !existsSync(fileOf(store))) return undefined;
  return readFileSync(fileOf(store), 'utf8').trim() || undefined;
}

export function writeRegistryFile(store: string, kind: RegistryKind): void {
  const unfinished = `${fileOf(store)}.${process.pid}`;
  writeFileSync(unfinished, `${kind}\n`);
  renameSync(unfinished, fileOf(store));
}
