import { type ChannelCredentials, credentials, experimental, Metadata } from '@grpc/grpc-js';
import { systemClock } from '../time/clock.ts';
import { checkAuthorities, checkCertificate, hasCertificate, type Identity } from './access-folder.ts';
import { certificateFiles } from './certificate-files.ts';
import { OwnToken } from './tokens/own-token.ts';

/**
 * Name that the certificates of all servers of a cluster have. Clients check it, not the host, so a server can move.
 * Public authorities issue no such names.
 */
export const serverName = 'server.lts.internal';

const credentialsByFolder = new Map<string, ChannelCredentials>();
const tlsByFolder = new Map<string, ChannelCredentials>();

/** Returns the credentials for outgoing calls: TLS, and its token. Throws CONFIG_INVALID. */
export function channelAccess(folder: string): ChannelCredentials {
  const known = credentialsByFolder.get(folder);
  if (known !== undefined) return known;
  const tls = tlsOnly(folder);
  const token = new OwnToken(folder, systemClock);
  const withToken = credentials.createFromMetadataGenerator((_options, done) => {
    const metadata = new Metadata();
    metadata.set('authorization', `Bearer ${token.text}`);
    done(null, metadata);
  });
  const made = credentials.combineChannelCredentials(tls, withToken);
  credentialsByFolder.set(folder, made);
  return made;
}

/** Lets a name stand for an access folder whose certificates are in memory, and which has no token. */
export function nameAccess(name: string, certificates: experimental.CertificateProvider): void {
  const made = experimental.createCertificateProviderChannelCredentials(certificates, certificates);
  for (const known of [credentialsByFolder, tlsByFolder]) known.set(name, made);
}

/** Returns credentials with TLS alone, for a caller that forwards the tokens of others. Throws CONFIG_INVALID. */
export function tlsOnly(folder: string): ChannelCredentials {
  const known = tlsByFolder.get(folder);
  if (known !== undefined) return known;
  const authorities = (): Buffer => checkAuthorities(folder, systemClock.now());
  // Folders of earlier releases have no certificate for callers.
  const identity = hasCertificate(folder) ? (): Identity => checkCertificate(folder, systemClock.now()) : undefined;
  const files = certificateFiles({ authorities, identity }, systemClock);
  const made = experimental.createCertificateProviderChannelCredentials(files, identity === undefined ? null : files);
  tlsByFolder.set(folder, made);
  return made;
}
