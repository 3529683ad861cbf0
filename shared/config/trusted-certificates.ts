import { readFileSync } from 'node:fs';
import tls from 'node:tls';

/** The default trusted authorities of this process, as one text of PEM certificates. */
export function trustedCertificates(): string {
  // This function is missing before Node.js 22.15. It also respects the options by which Node.js uses the system's
  // certificates.
  const { getCACertificates } = tls as { getCACertificates?: () => string[] };
  if (getCACertificates !== undefined) return getCACertificates().join('\n');
  const more = process.env['NODE_EXTRA_CA_CERTS'];
  return [...tls.rootCertificates, ...(more === undefined || more === '' ? [] : [readFileSync(more, 'utf8')])].join(
    '\n',
  );
}
