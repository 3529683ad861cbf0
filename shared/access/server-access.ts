import { experimental, type ServerCredentials } from '@grpc/grpc-js';
import { type Clock, systemClock } from '../time/clock.ts';
import { checkAuthorities, checkServerCertificate, type Identity, type KeyUsage } from './access-folder.ts';
import { type AccessWarning, folderWarnings } from './access-warnings.ts';
import { certificateFiles } from './certificate-files.ts';
import { TokenChecks } from './tokens/token-checks.ts';

/** The TLS files of a server. With `ca`, callers need a certificate of these authorities. */
export type ServerTls = Identity & { ca?: Buffer };

/** The credentials and token checks of a server. */
export interface ServerAccess {
  credentials: ServerCredentials;
  /** Reads the files behind `credentials`, for a port with HTTPS. Throws CONFIG_INVALID. */
  readTls: () => ServerTls;
  tokens: TokenChecks;
  /** Returns the warnings about its folder, its identity providers and the tokens of its callers. */
  warnings: () => AccessWarning[];
}

/**
 * Creates the access control of a server. Throws CONFIG_INVALID if a file is missing, since a server without a check
 * would accept everyone.
 *
 * @param requireCertificate whether callers need a certificate of the authority besides their token
 */
export function serverAccess(folder: string, requireCertificate: boolean, clock: Clock = systemClock): ServerAccess {
  const usages: KeyUsage[] = requireCertificate ? ['serverAuth', 'clientAuth'] : ['serverAuth'];
  const identity = (): Identity => checkServerCertificate(folder, clock.now(), usages);
  const authorities = requireCertificate ? (): Buffer => checkAuthorities(folder, clock.now()) : undefined;
  const files = certificateFiles({ identity, authorities }, clock);
  const tokens = new TokenChecks(folder, clock);
  const trusted = requireCertificate ? files : null;
  return {
    credentials: experimental.createCertificateProviderServerCredentials(files, trusted, requireCertificate),
    readTls: () => ({ ...identity(), ...(authorities && { ca: authorities() }) }),
    tokens,
    warnings: () => [...folderWarnings(folder, clock.now(), identity), ...tokens.warnings()],
  };
}
