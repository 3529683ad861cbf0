import ipaddr from 'ipaddr.js';
import { TargetRefused } from './call-failed.ts';

type Address = ipaddr.IPv4 | ipaddr.IPv6;

/** One entry of the list, such as *.example.com, 10.1.0.0/16 or [::1]:8080. */
interface Target {
  /** Allowed port. Undefined means any. */
  port: number | undefined;
  /** Address range of the entry. Undefined if it names a host. */
  range: [Address, number] | undefined;
  host: string;
}

/** An address that calls may reach. */
export interface Destination {
  /** Host name or address, without brackets around IPv6. */
  host: string;
  port: number;
}

/** The server of a web address. */
export function destinationOf({ protocol, hostname, port }: URL): Destination {
  return { host: hostname.replace(/^\[(.*)\]$/, '$1'), port: Number(port) || (protocol === 'https:' ? 443 : 80) };
}

/** The process and the setting that a list belongs to, for error messages. */
export interface TargetsSource {
  owner: string;
  flag: string;
}

const workerSource: TargetsSource = { owner: 'worker', flag: '--allow-targets' };

/**
 * The servers that may be called. A host must be listed by name or by address. Private addresses, those of this host
 * and others that are not for the internet count only if they are named as addresses, so a name server cannot lead a
 * call to them.
 */
export class Targets {
  readonly source: TargetsSource;
  readonly #targets: readonly Target[];
  readonly #shown: string;

  /** @param list entries in the form of --allow-targets */
  constructor(list: readonly string[], source: TargetsSource = workerSource) {
    this.source = source;
    this.#targets = list.map(readTarget);
    this.#shown = list.join(',');
  }

  /** Whether an entry is an address or a range. */
  get hasAddresses(): boolean {
    return this.#targets.some(({ range }) => range !== undefined);
  }

  /** Whether the list has a server, by its name or by all of these addresses. */
  has(server: Destination, addresses: readonly string[]): boolean {
    if (this.#onPort(server).some((target) => isHost(target, server.host.toLowerCase()))) return true;
    return addresses.length > 0 && this.#unnamed(server, addresses).length === 0;
  }

  /** Whether an entry is the exact name of the server, not a pattern or an address. */
  hasExactName(server: Destination): boolean {
    const name = server.host.toLowerCase();
    return !name.includes('*') && this.#onPort(server).some(({ range, host }) => range === undefined && host === name);
  }

  /** Checks a host with all its addresses. Throws TargetRefused. */
  check(server: Destination, addresses: readonly string[]): void {
    const { host, port } = server;
    const { owner, flag } = this.source;
    if (!this.has(server, addresses))
      throw new TargetRefused(`this ${owner} may not call ${host}:${port}; it has ${flag} ${this.#shown}`);
    const inner = this.#unnamed(server, addresses).find((address) => ipaddr.process(address).range() !== 'unicast');
    if (inner !== undefined)
      throw new TargetRefused(
        `${host} has the address ${inner}, which is private or reserved; to allow it, add ${inner} to ${flag}`,
      );
  }

  #onPort({ port }: Destination): Target[] {
    return this.#targets.filter((target) => target.port === undefined || target.port === port);
  }

  #unnamed(server: Destination, addresses: readonly string[]): string[] {
    const fitting = this.#onPort(server);
    return addresses.filter((address) => !fitting.some((target) => includes(target, address)));
  }
}

function readTarget(entry: string): Target {
  const [, bracketed, plain = '', port] = /^(?:\[(.*)\]|([^:]*))(?::(\d{1,5}))?$/.exec(entry) ?? ['', entry];
  const host = (bracketed ?? plain).toLowerCase();
  return { port: port === undefined ? undefined : Number(port), range: rangeOf(host), host };
}

function rangeOf(text: string): [Address, number] | undefined {
  if (ipaddr.isValidCIDR(text)) return ipaddr.parseCIDR(text);
  if (!ipaddr.IPv6.isValid(text) && !ipaddr.IPv4.isValidFourPartDecimal(text)) return undefined;
  const address = ipaddr.process(text);
  return [address, address.kind() === 'ipv4' ? 32 : 128];
}

function includes({ range }: Target, text: string): boolean {
  if (range === undefined) return false;
  const address = ipaddr.process(text);
  return address.kind() === range[0].kind() && address.match(range);
}

function isHost({ range, host }: Target, name: string): boolean {
  if (range !== undefined) return false;
  return host === '*' || host === name || (host.startsWith('*.') && name.endsWith(host.slice(1)));
}
