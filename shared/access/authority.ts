import { createPrivateKey, randomBytes, webcrypto, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
// The library of certificates needs this polyfill before it is loaded.
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';
import { serverName } from './access.ts';
import { pemBlocks } from './access-folder.ts';
import { authorityName } from './access-warnings.ts';

export { makeSigningKeys, makeToken, type SigningKeys } from './tokens/signing.ts';

/** Elliptic curve keys: every TLS library supports them, and they are quick to generate. */
const keyAlgorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;
/** Time by which a certificate is backdated, for hosts whose clocks are behind. */
const backdateMs = 3_600_000;
/** Apple's systems refuse a server whose certificate is valid for more than 825 days. */
export const maxBrowserValidMs = 824 * 86_400_000;

/** A certificate with its key, as PEM texts. */
export interface Certificate {
  certificate: string;
  key: string;
}

/** Makes the certificate of an authority. Its name is unique, so that a node can trust two at a time. */
export async function makeAuthority(now: number, validMs: number): Promise<Certificate> {
  const { publicKey, key } = await makeKeys();
  const name = new x509.Name(`${authorityName} ${randomBytes(6).toString('hex')}`);
  return signAuthority({ name, publicKey, key, keyId: await keyIdOf(publicKey) }, now, now + validMs);
}

/**
 * Makes a new certificate for an authority, which lasts at least as long as the present one. Name and key stay, so each
 * of the two verifies what was signed under the other.
 */
export async function renewAuthority(authority: Certificate, now: number, validMs: number): Promise<Certificate> {
  const signer = await signerOf(authority);
  return signAuthority(signer, now, Math.max(signer.endsAt, now + validMs));
}

/** Returns the expiry of an authority, which none of its certificates outlives. */
export function authorityExpiry(authority: Certificate): number {
  return ownCertificate(authority).notAfter.getTime();
}

/** Returns a bundle with the authorities of `present`, and those of `former` that have another key and are still valid. */
export function withOtherAuthorities(present: string, former: string, now: number): string {
  const keys = pemBlocks(present).map((block) => new X509Certificate(block).publicKey);
  const others = (former === '' ? [] : pemBlocks(former)).filter((block) => {
    const { publicKey, validTo } = new X509Certificate(block);
    return !keys.some((key) => key.equals(publicKey)) && Date.parse(validTo) > now;
  });
  return [present.trim(), ...others].join('\n');
}

/**
 * Makes the certificate of a server, valid for these hosts and wherever clients know the cluster's authority. The server
 * also uses it when it calls others.
 */
export function makeServerCertificate(
  authority: Certificate,
  hosts: readonly string[],
  now: number,
  validMs: number,
): Promise<Certificate> {
  const names = [...new Set([serverName, ...hosts])].map(
    (value) => ({ type: isIP(value) === 0 ? 'dns' : 'ip', value }) as const,
  );
  const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;
  return makeCertificate(authority, 'LTS server', now, validMs, [
    new x509.ExtendedKeyUsageExtension([serverAuth, clientAuth]),
    new x509.SubjectAlternativeNameExtension(names),
  ]);
}

/** Makes a client certificate. It is not valid for a server. */
export function makeCallerCertificate(
  authority: Certificate,
  name: string,
  now: number,
  validMs: number,
): Promise<Certificate> {
  const uses = new x509.ExtendedKeyUsageExtension([x509.ExtendedKeyUsage.clientAuth]);
  return makeCertificate(authority, name, now, validMs, [uses]);
}

/** An authority that is loaded for signing. */
interface Signer {
  name: x509.Name;
  publicKey: x509.PublicKey;
  /** The private key in PEM form. */
  key: string;
  keyId: string;
}

/** Returns the authority's own certificate. Its file may be a bundle. */
function ownCertificate({ certificate, key }: Certificate): x509.X509Certificate {
  const own = pemBlocks(certificate).find((block) => new X509Certificate(block).checkPrivateKey(createPrivateKey(key)));
  if (own === undefined) throw new Error('the key of the authority does not fit its certificate');
  return new x509.X509Certificate(own);
}

async function signerOf(authority: Certificate): Promise<Signer & { endsAt: number }> {
  const own = ownCertificate(authority);
  const { subjectName: name, publicKey, notAfter } = own;
  // Authorities of releases before 0.16 have no key identifier.
  const keyId = own.getExtension(x509.SubjectKeyIdentifierExtension)?.keyId ?? (await keyIdOf(publicKey));
  return { name, publicKey, key: authority.key, keyId, endsAt: notAfter.getTime() };
}

async function signAuthority(signer: Signer, now: number, endsAt: number): Promise<Certificate> {
  const certificate = await sign(signer, signer, now, endsAt, [
    new x509.BasicConstraintsExtension(true, 0, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
  ]);
  return { certificate, key: signer.key };
}

async function makeCertificate(
  authority: Certificate,
  name: string,
  now: number,
  validMs: number,
  extensions: readonly x509.Extension[],
): Promise<Certificate> {
  const signer = await signerOf(authority);
  const { publicKey, key } = await makeKeys();
  const subject = { name: new x509.Name([{ CN: [name] }]), publicKey, keyId: await keyIdOf(publicKey) };
  const certificate = await sign(signer, subject, now, Math.min(now + validMs, signer.endsAt), [
    new x509.BasicConstraintsExtension(false, undefined, true),
    new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
    ...extensions,
  ]);
  return { certificate, key };
}

/** RFC 5280 asks for both key identifiers, and strict clients such as Python 3.13 insist on them. */
async function sign(
  signer: Signer,
  subject: Omit<Signer, 'key'>,
  now: number,
  endsAt: number,
  extensions: readonly x509.Extension[],
): Promise<string> {
  const der = createPrivateKey(signer.key).export({ type: 'pkcs8', format: 'der' });
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: subject.name,
    issuer: signer.name,
    notBefore: new Date(now - backdateMs),
    notAfter: new Date(endsAt),
    signingAlgorithm: keyAlgorithm,
    publicKey: subject.publicKey,
    signingKey: (await webcrypto.subtle.importKey('pkcs8', der, keyAlgorithm, false, ['sign'])) as never,
    extensions: [
      ...extensions,
      new x509.SubjectKeyIdentifierExtension(subject.keyId),
      new x509.AuthorityKeyIdentifierExtension(signer.keyId),
    ],
  });
  return certificate.toString('pem');
}

async function makeKeys(): Promise<Pick<Signer, 'publicKey' | 'key'>> {
  const { publicKey, privateKey } = await webcrypto.subtle.generateKey(keyAlgorithm, true, ['sign', 'verify']);
  return {
    publicKey: new x509.PublicKey(await webcrypto.subtle.exportKey('spki', publicKey)),
    key: `${x509.PemConverter.encode(await webcrypto.subtle.exportKey('pkcs8', privateKey), 'PRIVATE KEY')}\n`,
  };
}

async function keyIdOf(publicKey: x509.PublicKey): Promise<string> {
  return Buffer.from(await publicKey.getKeyIdentifier()).toString('hex');
}

function serialNumber(): string {
  // The first bit must not make the number negative.
  return `4${randomBytes(16).toString('hex').slice(1)}`;
}
