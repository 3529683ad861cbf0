import { connect, createSecureContext } from 'node:tls';
import { isIP } from 'node:net';
import { parseAddress } from '../../../../shared/config/address.ts';
import { systemClock } from '../../../../shared/time/clock.ts';

/** Resolves with the empty text if a server answers at host:port, and otherwise with the fault. Never rejects. */
export type ProbeAddress = (address: string) => Promise<string>;

const timeoutMs = 2_000;
/** Trusts no authority, since no certificate is checked. Loading the usual ones would take long. */
const secureContext = createSecureContext({ ca: [] });

/**
 * Begins a TLS handshake, which needs no certificate or token. Any answer counts: a server with TLS replies or sends an
 * alert, and a gRPC server without TLS sends its HTTP/2 settings, which TLS reports as an error of its own.
 */
export const probeAddress: ProbeAddress = (address) =>
  new Promise((resolve) => {
    const target = parseAddress(address);
    if (target === undefined) return resolve('it is not of the form host:port');
    const { host, port } = target;
    // Nothing is sent or read after the handshake, so the certificate does not matter.
    const socket = connect({
      host,
      port,
      secureContext,
      rejectUnauthorized: false,
      ...(isIP(host) === 0 && { servername: host }),
    });
    const timer = systemClock.after(timeoutMs, () => end(`no answer within ${timeoutMs} ms`), { unref: true });
    const end = (fault: string): void => {
      timer.cancel();
      socket.destroy();
      resolve(fault);
    };
    socket.unref();
    socket.on('secureConnect', () => end(''));
    socket.on('error', (error: NodeJS.ErrnoException) => end(faultOf(error)));
  });

function faultOf({ code = '', message }: NodeJS.ErrnoException): string {
  if (code.startsWith('ERR_SSL_') || code === 'EPROTO') return '';
  if (code === 'ECONNREFUSED') return 'the connection is refused';
  if (code === 'ECONNRESET') return 'the connection is closed without an answer';
  if (code === 'ENOTFOUND' || code === 'EAI_AGAIN') return 'the host name cannot be resolved';
  return message || code || 'the connection fails';
}
