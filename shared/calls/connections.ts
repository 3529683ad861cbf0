import { createPrivateKey, X509Certificate } from 'node:crypto';
import { dirname, resolve } from 'node:path';
import { createSecureContext, type SecureContext } from 'node:tls';
import { z } from 'zod';
import { readConfigFile, readRegularFile, withoutFinalNewline } from '../config/config-file.ts';
import { listSchemaOf, schemaOf } from '../config/kind-schemas.ts';
import { path, target } from '../config/kinds.ts';
import { LtsError, messageOf } from '../errors/lts-error.ts';
import { type Destination, destinationOf, Targets } from './targets.ts';

/**
 * An entry of --connections: TLS and proxy settings for some targets. Its files are read for each call, so they can be
 * renewed.
 */
export interface Connection {
  targets: Targets;
  hasProxy: boolean;
  /** Name of the setting that has the entry, for error messages. */
  setting: string;
  /** Reads the files of the entry. Throws an Error that names the file. */
  load(): ConnectionSettings;
}

export interface ConnectionSettings {
  /** Authority and client certificate. Undefined: the defaults of Node.js. */
  tls?: SecureContext | undefined;
  proxy?: Proxy | undefined;
}

/** An outgoing HTTP proxy. */
export interface Proxy extends Destination {
  isTls: boolean;
  tls: SecureContext | undefined;
  /** Value of the header Proxy-Authorization. */
  authorization: string | undefined;
}

const proxyUrl = z
  .string()
  .refine(
    (text) => /^https?:\/\/[^\s/?#@]+\/?$/.test(text) && URL.canParse(text),
    'give http://host:port or https://host:port; user and password belong in the file of proxy_credentials',
  );

function entrySchema(folder: string) {
  const file = schemaOf(path('file'))
    .transform((name) => resolve(folder, name))
    .optional();
  return z
    .strictObject({
      targets: listSchemaOf(target()).refine((targets) => targets.length > 0, 'name at least one target'),
      ca: file,
      cert: file,
      key: file,
      proxy: proxyUrl.optional(),
      proxy_ca: file,
      proxy_credentials: file,
    })
    .refine(({ cert, key }) => key === undefined || cert !== undefined, 'key needs cert')
    .refine((entry) => !entry.proxy_ca || entry.proxy?.startsWith('https:'), 'proxy_ca needs a proxy with https://')
    .refine((entry) => !entry.proxy_credentials || entry.proxy !== undefined, 'proxy_credentials needs proxy');
}

type Entry = z.infer<ReturnType<typeof entrySchema>>;

/** Reads the file of a setting such as --connections, and checks each file that it names. Throws CONFIG_INVALID. */
export function readConnections(file: string, setting = 'connections'): Connection[] {
  const schema = z.array(entrySchema(dirname(file)), 'give a list of entries, each with targets').default([]);
  return readConfigFile(setting, file, schema).map((entry, index) => {
    const load = (): ConnectionSettings => ({ tls: contextOf(entry), proxy: proxyOf(entry) });
    try {
      load();
    } catch (error) {
      throw new LtsError('CONFIG_INVALID', `${setting}: ${file}, entry ${index + 1}: ${messageOf(error)}`);
    }
    return { targets: new Targets(entry.targets), hasProxy: entry.proxy !== undefined, setting, load };
  });
}

/** Reads an authority and a client certificate from their files. Throws an Error that names the file. */
export function contextOf({ ca, cert, key }: Pick<Entry, 'ca' | 'cert' | 'key'>): SecureContext | undefined {
  if (ca === undefined && cert === undefined) return undefined;
  return createSecureContext({
    // An intermediate authority that the file names is trusted without its root.
    ...(ca !== undefined && { ca: read(ca, certificates), allowPartialTrustChain: true }),
    ...(cert !== undefined && identityOf(cert, key ?? cert)),
  });
}

function identityOf(certFile: string, keyFile: string): { cert: string; key: string } {
  const [cert, key] = [read(certFile, certificates), read(keyFile, privateKey)];
  // OpenSSL takes a key of another algorithm without an error, and then shows no certificate.
  if (!new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)))
    throw new Error(`the key in ${keyFile} is not that of the first certificate in ${certFile}`);
  return { cert, key };
}

function proxyOf({ proxy, proxy_ca: ca, proxy_credentials: credentials }: Entry): Proxy | undefined {
  if (proxy === undefined) return undefined;
  const url = new URL(proxy);
  return {
    ...destinationOf(url),
    isTls: url.protocol === 'https:',
    tls: contextOf({ ca }),
    authorization: credentials && read(credentials, basicAuthorization),
  };
}

function read(file: string, convert: (text: string) => string): string {
  try {
    return convert(readRegularFile(file));
  } catch (error) {
    throw new Error(`${file} cannot be used: ${messageOf(error)}`, { cause: error });
  }
}

/** Node.js ignores an authority that it cannot parse, and would then trust nobody. X509Certificate throws. */
function certificates(text: string): string {
  const blocks = text.match(/-----BEGIN ((?:TRUSTED |X509 )?CERTIFICATE)-----[^-]+-----END \1-----/g);
  if (blocks === null) throw new Error('it has no certificate in PEM');
  return blocks.filter((block) => new X509Certificate(block).raw.length > 0).join('\n');
}

function privateKey(text: string): string {
  if (/ENCRYPTED PRIVATE KEY-----|^Proc-Type: 4,ENCRYPTED/m.test(text))
    throw new Error('its key has a passphrase; remove that with openssl pkey');
  if (!text.includes('PRIVATE KEY-----')) throw new Error('it has no private key in PEM; name the file of that as key');
  return text;
}

function basicAuthorization(text: string): string {
  const credentials = withoutFinalNewline(text);
  if (!/^.*:.*$/.test(credentials)) throw new Error('it is not one line with user:password');
  return `Basic ${Buffer.from(credentials).toString('base64')}`;
}
