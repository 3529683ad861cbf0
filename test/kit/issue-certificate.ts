import { KeyObject, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

/** A certificate of a service outside the cluster. */
export interface Issued {
  name: string;
  /** PEM. */
  certificate: string;
  /** PEM. */
  key: string;
  signingKey: webcrypto.CryptoKey;
}

/** Makes a certificate for these hosts, or without them that of an authority. Without an issuer it signs itself. */
export async function issueCertificate(name: string, issuer?: Issued, hosts?: readonly string[]): Promise<Issued> {
  const { publicKey, privateKey } = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const names = hosts?.map((value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }) as const);
  const certificate = await x509.X509CertificateGenerator.create({
    subject: `CN=${name}`,
    issuer: `CN=${issuer?.name ?? name}`,
    notBefore: new Date(Date.now() - 3_600_000),
    signingAlgorithm: algorithm,
    publicKey: publicKey as never,
    signingKey: (issuer?.signingKey ?? privateKey) as never,
    extensions: [names ? new x509.SubjectAlternativeNameExtension(names) : new x509.BasicConstraintsExtension(true)],
  });
  const key = String(KeyObject.from(privateKey).export({ type: 'pkcs8', format: 'pem' }));
  return { name, certificate: `${certificate.toString('pem')}\n`, key, signingKey: privateKey };
}
