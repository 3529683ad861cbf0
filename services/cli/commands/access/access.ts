import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { accessFiles } from '../../../../shared/access/access-folder.ts';
import {
  authorityExpiry,
  type Certificate,
  makeAuthority,
  makeCallerCertificate,
  makeServerCertificate,
  makeSigningKeys,
  makeToken,
  maxBrowserValidMs,
  renewAuthority,
  withOtherAuthorities,
} from '../../../../shared/access/authority.ts';
import { unverifiedClaims } from '../../../../shared/access/tokens/claims.ts';
import { readKeyFile } from '../../../../shared/access/tokens/key-file.ts';
import type { Role } from '../../../../shared/access/roles.ts';
import type { ValuesOf } from '../../../../shared/config/settings.ts';
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import { systemClock } from '../../../../shared/time/clock.ts';
import type { createTokenOptions, initAccessOptions } from './options.ts';
import {
  type Authority,
  readAuthority,
  readIfExists,
  readSigningKey,
  writeAuthority,
  writeFolder,
} from './authority-folder.ts';
import type { ClientHandler } from '../../command.ts';
import { formatTime } from '../../output/output.ts';
import { issuedTokens, recordToken } from './token-record.ts';
import { UsageError } from '../../usage-error.ts';
import { grantsInNamespace } from './grants.ts';

type AccessOptions = ValuesOf<typeof initAccessOptions>;

/** Access folders to create, for nodes and the administrator, with the roles of their tokens. */
const accessFolders: Readonly<Record<string, { roles: readonly Role[]; isServer: boolean; use: string }>> = {
  tracker: { roles: [], isServer: true, use: 'JobTrackers: --access' },
  gateway: { roles: ['administer'], isServer: true, use: 'gateways: --access' },
  worker: { roles: ['work'], isServer: false, use: 'TaskTrackers: --access' },
  admin: { roles: ['administer'], isServer: false, use: 'your commands: --access, or LTS_ACCESS' },
};

/** lts access init: makes certificates and tokens for a cluster. */
export const initAccess: ClientHandler<AccessOptions> = async ({ options, output }) => {
  const { dir, expires } = options;
  if (existsSync(dir))
    throw new UsageError(
      `--dir ${dir} exists already; choose another folder, or replace what is in it with "lts access renew"`,
    );
  const signing = await makeSigningKeys();
  writeFolder(join(dir, 'authority'), { [accessFiles.keys]: JSON.stringify({ keys: [signing.public] }, undefined, 2) });
  await writeAccessFolders(
    { ...(await makeAuthority(systemClock.now(), 2 * expires)), signing: signing.secret },
    options,
  );
  const rows = [
    [join(dir, 'authority'), 'you alone: it signs certificates and tokens'],
    ...Object.entries(accessFolders).map(([name, { use }]) => [join(dir, name), use]),
  ];
  output.data({ folders: rows.map(([folder]) => folder) }, () => ({ head: ['folder', 'for'], rows }));
  return 'ok';
};

/** lts access renew: extends the authority and reissues the certificates and tokens of the nodes. */
export const renewAccess: ClientHandler<AccessOptions> = async ({ options, output }) => {
  const former = readAuthority(join(options.dir, 'authority'));
  const now = systemClock.now();
  const { certificate } = await renewAuthority(former, now, 2 * options.expires);
  await writeAccessFolders(
    { ...former, certificate: withOtherAuthorities(certificate, former.certificate, now) },
    options,
  );
  const folders = Object.keys(accessFolders).map((name) => join(options.dir, name));
  output.data({ folders }, () => ({ head: ['renewed'], rows: folders.map((folder) => [folder]) }));
  return 'ok';
};

/** Writes the folders of the authority and of all kinds of nodes. Writes nothing if any existing file is unreadable. */
async function writeAccessFolders(authority: Authority, { dir, host = [], expires }: AccessOptions): Promise<void> {
  const now = systemClock.now();
  const home = join(dir, 'authority');
  const known = ['tracker', 'gateway'].flatMap((name) => hostsIn(join(dir, name)));
  const hosts = ['localhost', '127.0.0.1', '::1', hostname(), ...host, ...known];
  const folders = new Map<string, Record<string, string>>();
  for (const [name, { roles, isServer }] of Object.entries(accessFolders)) {
    const folder = join(dir, name);
    const own = isServer
      ? await makeServerCertificate(authority, hosts, now, expires)
      : await makeCallerCertificate(authority, name, now, expires);
    const owner = ownerOfToken(folder, home) ?? { name, roles };
    const files = callerFiles(folder, authority, own, now);
    files[accessFiles.token] = await makeToken(authority.signing, { ...owner, now, validMs: expires });
    if (isServer) files[accessFiles.keys] = mergedKeyFile(folder, home);
    if (name === 'gateway' && !hasForeignConsoleCertificate(folder, authority)) {
      const forBrowsers = await makeServerCertificate(authority, hosts, now, Math.min(expires, maxBrowserValidMs));
      files[accessFiles.consoleCertificate] = forBrowsers.certificate;
      files[accessFiles.consoleKey] = forBrowsers.key;
    }
    folders.set(folder, files);
  }
  writeAuthority(home, authority);
  for (const [folder, files] of folders) {
    recordToken(home, files[accessFiles.token] ?? '');
    writeFolder(folder, files);
  }
}

/** Returns the certificate files for a folder. Keeps other authorities that the folder trusts. */
function callerFiles(folder: string, authority: Authority, own: Certificate, now: number): Record<string, string> {
  const trusted = withFile(folder, accessFiles.authorities, (former) =>
    withOtherAuthorities(authority.certificate, former, now),
  );
  return { [accessFiles.authorities]: trusted, [accessFiles.certificate]: own.certificate, [accessFiles.key]: own.key };
}

/** Returns the name and roles of a folder's token from the authority's record, which no node can change. */
function ownerOfToken(folder: string, home: string): { name: string; roles: readonly string[] } | undefined {
  const id = unverifiedClaims(readIfExists(folder, accessFiles.token))?.['jti'];
  const made = issuedTokens(home).find((token) => token.token_id === id);
  return made && { name: made.name, roles: made.roles };
}

/** Returns a server's keys.json merged with the keys and settings of the authority's. */
function mergedKeyFile(folder: string, home: string): string {
  const read = (from: string): { keys?: unknown[] } =>
    withFile(from, accessFiles.keys, (text) => {
      if (text === '' && from === folder) return {};
      readKeyFile(from);
      return JSON.parse(text) as object;
    });
  const [own, central] = [read(folder), read(home)];
  const keys = [...(central.keys ?? []), ...(own.keys ?? [])];
  const distinct = keys.filter((key, at) => keys.findIndex((other) => isDeepStrictEqual(other, key)) === at);
  return JSON.stringify({ ...own, ...central, keys: distinct }, undefined, 2);
}

/** Returns the host names in the certificate of a folder. */
function hostsIn(folder: string): string[] {
  const names = withFile(folder, accessFiles.certificate, (text) => text && new X509Certificate(text).subjectAltName);
  const hosts = (names ?? '').split(', ').flatMap((name) => /^(?:DNS|IP Address):(.+)/.exec(name)?.[1] ?? []);
  // OpenSSL writes ::1 in full.
  return hosts.filter((host) => host !== '0:0:0:0:0:0:0:1');
}

function hasForeignConsoleCertificate(folder: string, { certificate }: Authority): boolean {
  const { publicKey } = new X509Certificate(certificate);
  return withFile(
    folder,
    accessFiles.consoleCertificate,
    (text) => text !== '' && !new X509Certificate(text).verify(publicKey),
  );
}

/** Calls `use` with the content of a file, or '' if it is missing. Throws a UsageError that names the file. */
function withFile<T>(folder: string, name: string, use: (text: string) => T): T {
  try {
    return use(readIfExists(folder, name));
  } catch (error) {
    const why = messageOf(error).replace(/^.* cannot be used: /, '');
    throw new UsageError(`${join(folder, name)} cannot be used: ${why}; nothing was changed`);
  }
}

/** lts token create: makes a token, alone or with an access folder for its caller. */
export const createToken: ClientHandler<ValuesOf<typeof createTokenOptions>> = async ({ options, target, output }) => {
  const { authority: home, name, expires, out } = options;
  const roles = grantsInNamespace(target.namespace, options.role);
  const now = systemClock.now();
  const token = await makeToken(readSigningKey(home), { name, roles, now, validMs: expires });
  if (out === undefined) {
    recordToken(home, token);
    output.data({ token }, () => token);
    return 'ok';
  }
  if (existsSync(out) && !existsSync(join(out, accessFiles.token)))
    throw new UsageError(`--out ${out} exists already and is not an access folder; choose another one`);
  const authority = readAuthority(home);
  const endsAt = authorityExpiry(authority);
  if (endsAt <= now) throw new UsageError(`the authority in ${home} has expired; extend it with "lts access renew"`);
  const files = callerFiles(out, authority, await makeCallerCertificate(authority, name, now, expires), now);
  recordToken(home, token);
  writeFolder(out, { ...files, [accessFiles.token]: token });
  if (endsAt < now + expires)
    output.message(
      `the certificate ends with its authority, at ${formatTime(endsAt)}; "lts access renew" extends that`,
    );
  output.data(
    { folder: out },
    () => `${out} is for ${name}: --access, LTS_ACCESS, or the option access of the library`,
  );
  return 'ok';
};
