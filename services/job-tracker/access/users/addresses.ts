import { isIP } from 'node:net';

/** Returns the host of an address that may have a port: 10.0.0.1 of 10.0.0.1:7400. */
export function hostOf(address: string): string {
  const text = address.replace(/^::ffff:(?=[\d.]+(:\d+)?$)/, '').replace(/^\[(.*)\](:\d+)?$/, '$1');
  return isIP(text) === 0 ? text.replace(/:\d+$/, '') : text;
}

/** Returns the range from which one caller can choose its addresses: an IPv4 address, or an IPv6 network of 64 bits. */
export function networkOf(address: string): string {
  const host = hostOf(address);
  if (isIP(host) !== 6) return host;
  const [head = [], tail = []] = host.split('::').map((part) => part.split(':').filter(Boolean));
  const zeros = Array.from({ length: Math.max(0, 8 - head.length - tail.length) }, () => '0');
  return [...head, ...zeros, ...tail].slice(0, 4).join(':');
}
