import { bool, path } from '../config/kinds.ts';
import { LtsError } from '../errors/lts-error.ts';
import type { Member } from '../registry/registry.ts';

/** The setting that every service and command has. An empty variable is refused: it must not mean plain text. */
export const accessSetting = {
  schema: path('folder'),
  neverEmpty: true,
  description:
    'Folder with the certificates and the token of this node, made by `lts access init`. With it, all calls use TLS and need a token.',
} as const;

/** The TLS setting of every service that connects to ZooKeeper. */
export const zookeeperTlsSetting = {
  schema: path('folder'),
  neverEmpty: true,
  description:
    'Folder with the certificates for ZooKeeper: ca.crt, and tls.crt and tls.key if it wants a certificate. With it, the connection uses TLS; name the secure ports in --zookeeper.',
} as const;

/** The login of every service that connects to ZooKeeper. */
export const zookeeperLoginSetting = {
  schema: path('file'),
  neverEmpty: true,
  description:
    'File with user:password for the digest login of ZooKeeper, the same for all nodes. Only this user can read and change the nodes that are created with it.',
} as const;

/** Refuses credentials for ZooKeeper without its address, so that a misspelt setting is noticed. */
export function checkZookeeper(
  settings: Record<'zookeeper' | 'zookeeperTls' | 'zookeeperLogin', string | undefined>,
): void {
  for (const name of ['zookeeperTls', 'zookeeperLogin'] as const)
    if (settings[name] !== undefined && settings.zookeeper === undefined)
      throw new LtsError('CONFIG_INVALID', `${name}: is given without --zookeeper; name the servers too`);
}

/** The setting of a server without an access folder that listens beyond loopback. */
export const insecureSetting = {
  schema: bool(),
  default: false,
  description: 'Serve other machines in plain text. Use it only in a network that you trust.',
} as const;

/** The server setting that accepts plain text while the callers of a running cluster get their access folders. */
export const acceptPlainTextSetting = {
  schema: bool(),
  default: false,
  description:
    'Also accept calls in plain text on the same port. They need no token. Use it only while a running cluster changes to --access.',
} as const;

/** The server setting that requires a client certificate. */
export const requireCertificateSetting = {
  schema: bool(),
  default: false,
  description:
    'Refuse callers without a certificate of the authority in the access folder. `lts access init` and `lts token create --out` make one for each caller.',
} as const;

/** The TLS requirement of a server, as the registry shows it. */
export function tlsOf(settings: { access: string | undefined; acceptPlainText: boolean }): Member['tls'] {
  if (settings.access === undefined) return undefined;
  return settings.acceptPlainText ? 'optional' : 'required';
}

/** Refuses settings that need an access folder if none is given, so that a forgotten folder is noticed. */
export function checkServerAccess(settings: {
  access: string | undefined;
  acceptPlainText: boolean;
  requireCertificate: boolean;
}): void {
  const { access, acceptPlainText, requireCertificate } = settings;
  const given = acceptPlainText ? 'acceptPlainText' : requireCertificate ? 'requireCertificate' : undefined;
  if (given !== undefined && access === undefined)
    throw new LtsError('CONFIG_INVALID', `${given}: is for servers with --access; give that too, or leave this out`);
  if (acceptPlainText && requireCertificate)
    throw new LtsError(
      'CONFIG_INVALID',
      'requireCertificate: callers in plain text have none; require certificates when --accept-plain-text is gone',
    );
}
