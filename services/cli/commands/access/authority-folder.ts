import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JWK } from 'jose';
import { accessFiles } from '../../../../shared/access/access-folder.ts';
import { authorityExpiry, type Certificate } from '../../../../shared/access/authority.ts';
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import { UsageError } from '../../usage-error.ts';

/** File names of the authority's private keys, which stay with the administrator. */
const authorityFiles = { key: 'ca.key', signing: 'signing.json' } as const;

/** The keys that sign certificates and tokens. */
export interface Authority extends Certificate {
  signing: JWK;
}

/** Reads the authority from its folder. Throws a UsageError. */
export function readAuthority(folder: string): Authority {
  const signing = readSigningKey(folder);
  const own = { certificate: read(folder, accessFiles.authorities), key: read(folder, authorityFiles.key) };
  try {
    authorityExpiry(own);
  } catch (error) {
    throw new UsageError(`${accessFiles.authorities} and ca.key in ${folder} cannot be used: ${messageOf(error)}`);
  }
  return { ...own, signing };
}

/** Returns the key that signs tokens. Throws a UsageError. */
export function readSigningKey(folder: string): JWK {
  return JSON.parse(read(folder, authorityFiles.signing)) as JWK;
}

export function writeAuthority(folder: string, { certificate, key, signing }: Authority): void {
  writeFolder(folder, {
    [accessFiles.authorities]: certificate,
    [authorityFiles.key]: key,
    [authorityFiles.signing]: JSON.stringify(signing),
  });
}

/** Writes files that only their owner can read. Each is replaced atomically, because a running node may read it. */
export function writeFolder(folder: string, files: Readonly<Record<string, string>>): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  for (const [name, content] of Object.entries(files)) {
    const next = join(folder, `.${name}.new`);
    writeFileSync(next, `${content.trim()}\n`, { mode: 0o600 });
    renameSync(next, join(folder, name));
  }
}

/** Returns the content of a file, or an empty text if there is none. */
export function readIfExists(folder: string, name: string): string {
  return existsSync(join(folder, name)) ? readFileSync(join(folder, name), 'utf8').trim() : '';
}

function read(folder: string, name: string): string {
  const path = join(folder, name);
  let why = 'it is empty';
  try {
    const content = readFileSync(path, 'utf8');
    if (content.trim() !== '') return content;
  } catch (error) {
    why = messageOf(error);
  }
  throw new UsageError(
    `${path} cannot be used: ${why}; name the folder that "lts access init" has made, with --dir or --authority`,
  );
}
