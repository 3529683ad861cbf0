/* TLS for an address that says nothing about it. Like psql, a connection then uses TLS if the server offers it. */
import { hostEnvironment } from '../config/host-environment.ts';
import { messageOf } from '../errors/lts-error.ts';
import { hasTlsMode, type PostgresAddress, type PostgresHost } from './address.ts';

/**
 * Calls `connect` with the address as it is if that or PGSSLMODE has a mode. Otherwise it first asks for TLS without a
 * check of the certificate, and for plain text only if the server refuses that.
 */
export async function withOfferedTls<T>(
  address: PostgresAddress,
  host: PostgresHost,
  connect: (address: PostgresAddress) => Promise<T>,
): Promise<T> {
  if (hasMode(address) || host.host.startsWith('/')) return connect(address).catch(throwWithoutNodeAdvice);
  // With uselibpqcompat, the driver would check the certificate despite no-verify.
  const parameters = new Map(address.parameters).set('sslmode', 'no-verify').set('uselibpqcompat', '');
  try {
    return await connect({ ...address, parameters });
  } catch (refusal) {
    if (!lacksTls(refusal) && !isHostRefused(refusal)) throw refusal;
    return connect(address).catch((error: unknown) => {
      throw isHostRefused(refusal) && isHostRefused(error) ? refusal : error;
    });
  }
}

function hasMode({ parameters }: PostgresAddress): boolean {
  return hasTlsMode(parameters) || Boolean(hostEnvironment(['PGSSLMODE'])['PGSSLMODE']);
}

/** For an unknown authority, Node.js advises an option of its own, where sslrootcert is the way. */
function throwWithoutNodeAdvice(error: unknown): never {
  if (error instanceof Error && error.message.includes('--use-system-ca'))
    error.message = error.message.replace(/;[^;]*--use-system-ca.*/, '');
  throw error;
}

/** Whether the server has no TLS, or none that Node.js accepts. The driver's own errors have no code. */
function lacksTls(error: unknown): boolean {
  return (
    /does not support SSL connections|error establishing an SSL connection/.test(messageOf(error)) ||
    /^(ERR_SSL_|EPROTO$)/.test(String((error as { code?: unknown } | undefined)?.code))
  );
}

/** Whether pg_hba.conf has no line that admits the connection. A wrong password comes from another routine. */
function isHostRefused(error: unknown): boolean {
  const { code, routine } = (error ?? {}) as { code?: unknown; routine?: unknown };
  return code === '28000' && routine === 'ClientAuthentication';
}
