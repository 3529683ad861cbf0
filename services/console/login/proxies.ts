import type { IncomingMessage } from 'node:http';
import { BlockList, isIP } from 'node:net';
import type { Context } from 'hono';
import { LtsError } from '../../../shared/errors/lts-error.ts';

const loopback = ['127.0.0.0/8', '::1'];

/** Trusted proxies, whose X-Forwarded-For is believed. Anyone else could forge an address. */
export class Proxies {
  readonly #trusted = new BlockList();

  /** Trusts these networks and loopback. Throws CONFIG_INVALID. */
  constructor(networks: readonly string[]) {
    for (const network of [...loopback, ...networks]) {
      const [address = '', bits] = network.split('/');
      const family = isIP(address) === 6 ? 'ipv6' : 'ipv4';
      try {
        this.#trusted.addSubnet(address, Number(bits ?? (family === 'ipv6' ? 128 : 32)), family);
      } catch (error) {
        throw new LtsError('CONFIG_INVALID', `trustedProxies: ${network} is not an address or a network`, {
          cause: error,
        });
      }
    }
  }

  /** Returns the address of the browser. Each proxy adds that of its caller at the end of the header. */
  browserAddressOf(context: Context): string {
    const { incoming } = (context.env ?? {}) as { incoming?: IncomingMessage };
    let address = unmapIpv4(incoming?.socket.remoteAddress ?? '');
    const named = (context.req.header('x-forwarded-for') ?? '').split(',').map((each) => unmapIpv4(each.trim()));
    while (isIP(address) !== 0 && this.#trusted.check(address, isIP(address) === 6 ? 'ipv6' : 'ipv4')) {
      const next = named.pop() ?? '';
      if (isIP(next) === 0) break;
      address = next;
    }
    return address;
  }
}

/** Converts an IPv4-mapped IPv6 address to IPv4. */
function unmapIpv4(address: string): string {
  return address.replace(/^::ffff:(?=[\d.]+$)/, '');
}
