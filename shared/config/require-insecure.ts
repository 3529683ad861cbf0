import { LtsError } from '../errors/lts-error.ts';
import { type Address, formatAddress, isLoopback } from './address.ts';

/** Refuses to serve other machines in plain text unless that was asked for. Throws CONFIG_INVALID. */
export function requireInsecure(listen: Address, insecure: boolean, access?: string): void {
  if (isLoopback(listen.host) || insecure || access !== undefined) return;
  throw new LtsError(
    'CONFIG_INVALID',
    `listen: ${formatAddress(listen)} can be reached from other machines, without encryption and without a token; give --access (see "lts access init"), listen on 127.0.0.1, or give --insecure in a network that you trust`,
  );
}
