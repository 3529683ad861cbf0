import { getCACertificates } from 'node:tls';

/** The default trusted authorities of this process, as one text of PEM certificates. */
export function trustedCertificates(): string {
  return getCACertificates().join('\n');
}
