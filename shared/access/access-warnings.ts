import { X509Certificate } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { messageOf } from '../errors/lts-error.ts';
import type { Logger } from '../log/logger.ts';
import type { Clock, Timer } from '../time/clock.ts';
import { every } from '../time/every.ts';
import {
  accessFiles,
  checkAuthorities,
  checkCertificate,
  consoleFiles,
  hasCertificate,
  type Identity,
  pemBlocks,
  readToken,
} from './access-folder.ts';
import { timeIn, unverifiedClaims } from './tokens/claims.ts';
import { reloadIntervalMs } from './last-good.ts';

/** A fault of certificates, tokens or keys that an administrator should fix. */
export interface AccessWarning {
  reason: 'ACCESS_EXPIRES' | 'ACCESS_FILE_INVALID' | 'ISSUER_UNCHECKED' | 'PROVIDER_UNAVAILABLE';
  message: string;
}

/** Time before the expiry of a certificate or token at which warnings start. */
export const warnBeforeMs = 30 * 86_400_000;
/** Prefix of the name of each authority that `lts access init` makes. */
export const authorityName = 'CN=LTS cluster authority';
const logIntervalMs = 3_600_000;

/** Returns the warning that a certificate or token expires soon. */
export function expiryWarning(what: string, endsAt: number): AccessWarning {
  const remedy = '"lts access renew" makes new folders for nodes, "lts token create --out" for applications';
  return { reason: 'ACCESS_EXPIRES', message: `${what} is valid until ${new Date(endsAt).toISOString()}; ${remedy}` };
}

/** Returns the warning that a changed file cannot be used. */
export function fileWarning(problem: string): AccessWarning {
  return {
    reason: 'ACCESS_FILE_INVALID',
    message: `a restart would fail, and the former content stays in use: ${problem}`,
  };
}

/**
 * Returns the warnings about the files of an access folder, as they are now. Missing files are ignored.
 *
 * @param identity reads and checks the certificate of a server. Default: that of a caller, if there is one
 */
export function folderWarnings(folder: string, now: number, identity?: () => Identity): AccessWarning[] {
  const { authorities, certificate, token } = accessFiles;
  const check = (name: string, exists: boolean, nearExpiry: () => number | undefined): AccessWarning[] => {
    try {
      const endsAt = exists ? nearExpiry() : undefined;
      return endsAt === undefined ? [] : [expiryWarning(join(folder, name), endsAt)];
    } catch (error) {
      return [fileWarning(messageOf(error))];
    }
  };
  const nearExpiryOfOwn = ({ cert }: Identity): number | undefined => nearExpiryOf(pemBlocks(cert).slice(0, 1), now);
  const shown = consoleFiles(folder);
  return [
    ...check(authorities, existsSync(join(folder, authorities)), () =>
      nearExpiryOf(pemBlocks(checkAuthorities(folder, now)), now),
    ),
    ...check(certificate, identity !== undefined || hasCertificate(folder), () =>
      nearExpiryOfOwn(identity?.() ?? checkCertificate(folder, now)),
    ),
    ...check(shown.certificate, shown !== accessFiles, () =>
      nearExpiryOfOwn(checkCertificate(folder, now, 'access', shown)),
    ),
    ...check(token, existsSync(join(folder, token)), () => nearExpiryOfToken(readToken(folder), now)),
  ];
}

/** Returns the latest expiry among the certificates, if it is near. */
function nearExpiryOf(blocks: readonly string[], now: number): number | undefined {
  const ends = blocks.map((block) => {
    const { issuer, validFrom, validTo } = new X509Certificate(block);
    const endsAt = Date.parse(validTo);
    // Tools such as cert-manager renew short certificates by themselves, when a third of their time is left.
    const warningPeriodMs = issuer.startsWith(authorityName) ? warnBeforeMs : (endsAt - Date.parse(validFrom)) / 4;
    return { endsAt, isNear: endsAt - now < Math.min(warnBeforeMs, warningPeriodMs) };
  });
  return ends.every(({ isNear }) => isNear) ? Math.max(...ends.map(({ endsAt }) => endsAt)) : undefined;
}

/** Tokens with an issuer are those of sessions and providers, which are short and replaced all the time. */
function nearExpiryOfToken(token: string, now: number): number | undefined {
  const claims = unverifiedClaims(token);
  if (claims === undefined) throw new Error('the file token has no JWT');
  const endsAt = timeIn(claims, 'exp');
  return endsAt - now < (claims['iss'] === undefined ? warnBeforeMs : 0) ? endsAt : undefined;
}

/** Logs each warning when it appears, and again every hour. */
export function logWarnings(warnings: () => readonly AccessWarning[], log: Logger, clock: Clock): Timer {
  let loggedAt = new Map<string, number>();
  const check = (): void => {
    const now = clock.monotonic();
    const present = new Map<string, number>();
    for (const { reason, message } of warnings()) {
      const last = loggedAt.get(message) ?? Number.NEGATIVE_INFINITY;
      const isDue = now - last >= logIntervalMs;
      if (isDue) log.warn('access.warning', { reason, message });
      present.set(message, isDue ? now : last);
    }
    loggedAt = present;
  };
  check();
  return every(clock, reloadIntervalMs, check);
}

/** Logs the warnings about the folder of a caller. Undefined without a folder. */
export function watchFolder(folder: string | undefined, log: Logger, clock: Clock): Timer | undefined {
  return folder === undefined ? undefined : logWarnings(() => folderWarnings(folder, clock.now()), log, clock);
}
