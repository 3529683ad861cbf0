import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { LtsError, messageOf } from '../errors/lts-error.ts';

/** The files of an access folder. Kubernetes gives certificates the same names in its secrets. */
export const accessFiles = {
  /** Certificates of the authorities that are trusted. */
  authorities: 'ca.crt',
  /** Certificate and key of the node. Callers have them for servers that require a client certificate. */
  certificate: 'tls.crt',
  key: 'tls.key',
  /** Certificate and key that the console shows to browsers, in place of those of the node. */
  consoleCertificate: 'console.crt',
  consoleKey: 'console.key',
  /** The token with which this node or user calls others. */
  token: 'token',
  /** Public keys and identity providers with which a server checks the tokens of its callers. */
  keys: 'keys.json',
} as const;

/** A setting that names a folder with certificates. */
type FolderSetting = 'access' | 'zookeeperTls';

/** A certificate with its key, as TLS takes them. */
export interface Identity {
  cert: Buffer;
  key: Buffer;
}

/** The files of an identity. */
interface IdentityFiles {
  certificate: string;
  key: string;
}

/** Extended key usages of RFC 5280. */
const usageIds = { serverAuth: '1.3.6.1.5.5.7.3.1', clientAuth: '1.3.6.1.5.5.7.3.2' } as const;
export type KeyUsage = keyof typeof usageIds;

/** Throws CONFIG_INVALID if the folder lacks a file that callers need. */
export function checkCallerFolder(folder: string, now: number): void {
  checkAuthorities(folder, now);
  if (hasCertificate(folder)) checkCertificate(folder, now);
  readToken(folder);
}

/** Reads a file of such a folder. Throws CONFIG_INVALID if it is missing or empty. */
export function readAccessFile(folder: string, name: string, setting: FolderSetting = 'access'): Buffer {
  const path = join(folder, name);
  const missing = (why: string, cause?: unknown): LtsError => unusableError(setting, path, why, cause);
  try {
    const content = readFileSync(path);
    if (content.toString('latin1').trim() !== '') return content;
  } catch (error) {
    const inner = join(folder, 'admin');
    if (existsSync(inner)) throw missing(`name the folder in ${folder} that is for this node, such as ${inner}`, error);
    throw missing(messageOf(error), error);
  }
  throw missing('it is empty');
}

/** Throws CONFIG_INVALID if the folder has no token. */
export function readToken(folder: string): string {
  const token = readAccessFile(folder, accessFiles.token).toString('latin1').trim();
  if (/^[\w.-]+$/.test(token)) return token;
  throw unusableError('access', join(folder, accessFiles.token), 'it has characters that no token has');
}

/** Returns the authorities: one must be valid now, since a bundle may hold old ones too. Throws CONFIG_INVALID. */
export function checkAuthorities(folder: string, now: number, setting: FolderSetting = 'access'): Buffer {
  const content = readAccessFile(folder, accessFiles.authorities, setting);
  checkValid(setting, join(folder, accessFiles.authorities), pemBlocks(content), now);
  return content;
}

function checkValid(setting: FolderSetting, path: string, certificates: readonly string[], now: number): void {
  let validTo: number;
  try {
    validTo = Math.max(...certificates.map((certificate) => Date.parse(new X509Certificate(certificate).validTo)));
  } catch (error) {
    throw unusableError(setting, path, 'it is not a certificate in PEM form', error);
  }
  if (validTo < now) throw unusableError(setting, path, `it has expired on ${new Date(validTo).toISOString()}`);
}

/**
 * Splits a file into its certificates. Returns the whole file if there is none, so that parsing it reports the reason.
 */
export function pemBlocks(content: Buffer | string): readonly string[] {
  const text = content.toString();
  return text.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [text];
}

/** Returns the certificate and the key of a node. Throws CONFIG_INVALID if one is not valid, or they do not fit. */
export function checkCertificate(
  folder: string,
  now: number,
  setting: FolderSetting = 'access',
  files: IdentityFiles = accessFiles,
): Identity {
  const cert = readAccessFile(folder, files.certificate, setting);
  // The node's own certificate comes first; those of its authorities, which live longer, may follow.
  checkValid(setting, join(folder, files.certificate), pemBlocks(cert).slice(0, 1), now);
  const key = readAccessFile(folder, files.key, setting);
  try {
    createSecureContext({ cert, key });
    // OpenSSL silently accepts a key of another algorithm, and then fails at each handshake.
    if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key))) throw new Error('it is another key');
  } catch (error) {
    throw unusableError(
      setting,
      join(folder, files.key),
      `it does not fit ${files.certificate}: ${messageOf(error)}`,
      error,
    );
  }
  return { cert, key };
}

/** Like `checkCertificate`, for a server, whose certificate must allow these usages. */
export function checkServerCertificate(
  folder: string,
  now: number,
  usages: readonly KeyUsage[],
  files: IdentityFiles = accessFiles,
): Identity {
  const identity = checkCertificate(folder, now, 'access', files);
  const missing = usages.find((usage) => !allows(identity, usage));
  if (missing === undefined) return identity;
  const need = missing === 'serverAuth' ? 'a server needs' : 'this node needs for its calls with --require-certificate';
  throw unusableError('access', join(folder, files.certificate), `it lacks the key usage ${missing}, which ${need}`);
}

/** Whether the folder has the certificate of a server. Throws CONFIG_INVALID if it has one that is not valid. */
export function hasServerCertificate(folder: string, now: number): boolean {
  return hasCertificate(folder) && allows(checkCertificate(folder, now), 'serverAuth');
}

/** A certificate without the extension allows all usages. */
function allows({ cert }: Identity, usage: KeyUsage): boolean {
  const allowed = new X509Certificate(cert).keyUsage as readonly string[] | undefined;
  return allowed?.includes(usageIds[usage]) ?? true;
}

/** Returns the files that the console shows to browsers: its own if the folder has them. */
export function consoleFiles(folder: string): IdentityFiles {
  const own = { certificate: accessFiles.consoleCertificate, key: accessFiles.consoleKey };
  return hasCertificate(folder, own) ? own : accessFiles;
}

/**
 * Whether the folder has a node certificate. One of the two files is enough, so that the check reports the missing one.
 */
export function hasCertificate(folder: string, files: IdentityFiles = accessFiles): boolean {
  return existsSync(join(folder, files.certificate)) || existsSync(join(folder, files.key));
}

const adviceBySetting: Readonly<Record<FolderSetting, string>> = {
  access:
    '"lts access init" makes a folder for each kind of node, "lts access renew" makes these anew, and "lts token create --out" those of applications',
  zookeeperTls: `name a folder with ${accessFiles.authorities}, and with ${accessFiles.certificate} and ${accessFiles.key} if ZooKeeper wants a certificate`,
};

function unusableError(setting: FolderSetting, path: string, why: string, cause?: unknown): LtsError {
  return new LtsError('CONFIG_INVALID', `${setting}: ${path} cannot be used: ${why}; ${adviceBySetting[setting]}`, {
    cause,
  });
}
