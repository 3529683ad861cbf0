import { hostEnvironment } from '../config/host-environment.ts';
import { LtsError } from '../errors/lts-error.ts';
import { quoted } from '../errors/quoted.ts';

/** A server of an address. An empty value stands for the default of the driver. */
export interface PostgresHost {
  /** A name, an IP address, or the folder of a socket. */
  host: string;
  port: string;
}

/** An address of PostgreSQL, decoded. The driver and the programs of PostgreSQL get their addresses from it. */
export interface PostgresAddress {
  /** At least one, in the order in which they are tried. */
  hosts: PostgresHost[];
  database: string;
  /** All other parts by their names in a query, also `user` and `password`. */
  parameters: Map<string, string>;
}

const maxLength = 16_384;
const maxHosts = 16;
/** The modes of TLS that the driver knows. It would replace any other word by its own default. */
const sslModes = ['disable', 'no-verify', 'prefer', 'require', 'verify-ca', 'verify-full'];
/** The modes that mean verify-full to the driver, unless the address has uselibpqcompat. */
const verifyingModes = ['prefer', 'require', 'verify-ca'];
/** The parameters that name files of TLS, each with the variable that has its default. */
const tlsFiles = { sslrootcert: 'PGSSLROOTCERT', sslcert: 'PGSSLCERT', sslkey: 'PGSSLKEY' };
/** The values of target_session_attrs that a primary meets. */
const sessionKinds = ['any', 'read-write', 'primary', 'prefer-standby'];
const form = /^postgres(?:ql)?:\/\/(?:([^:/?#]*)(?::([^/?#]*))?@)?([^@/?#]*)(?:\/([^?#]*))?(?:\?([^#]*))?(?:#.*)?$/s;

/** The refusal of an address. It never shows the address, which may have a password. */
export class InvalidAddress extends LtsError {
  /** The message without the name of the setting. It begins with a space or a colon. */
  readonly problem: string;

  constructor(problem: string) {
    super('CONFIG_INVALID', `postgresUrl${problem}`);
    this.problem = problem;
  }
}

const malformed = (): InvalidAddress =>
  new InvalidAddress(' is not postgres://user:password@host:port/database; write / ? # in a password as %2F %3F %23');

/** Reads postgres://user:password@host:port,host:port/database?name=value&…. Throws CONFIG_INVALID. */
export function readAddress(url: string): PostgresAddress {
  if (url.length > maxLength) throw new InvalidAddress(` has more than ${maxLength} characters`);
  const match = form.exec(url);
  if (match === null || /\p{Surrogate}/u.test(url)) throw malformed();
  const [, user = '', password = '', hostList = '', path = '', query = ''] = match;
  const parameters = new Map([...new URLSearchParams(query)].filter(([, value]) => value !== ''));
  for (const [name, value] of Object.entries({ user, password }))
    if (value !== '' && !parameters.has(name)) parameters.set(name, decoded(value));
  const address = { hosts: readHosts(hostList, parameters), database: decoded(path, decodeURI), parameters };
  const texts = [address.database, ...parameters.values(), ...address.hosts.map(({ host }) => host)];
  if (texts.some((text) => text.includes('\0'))) throw new InvalidAddress(' has the character NUL (%00)');
  if (!address.hosts.every(({ host }) => host.startsWith('/'))) addTlsDefaults(parameters);
  // Without a file, the driver trusts the authorities of Node.js.
  if (parameters.get('sslrootcert') === 'system') {
    parameters.delete('sslrootcert');
    if (!parameters.has('sslmode')) parameters.set('sslmode', 'verify-full');
    requireOneOf(parameters, 'sslmode', ['verify-full'], ' with sslrootcert=system');
  }
  requireOneOf(parameters, 'sslmode', sslModes);
  requireOneOf(parameters, 'target_session_attrs', sessionKinds);
  return address;
}

/** Whether the driver decides on TLS by these parameters. */
export function hasTlsMode(parameters: PostgresAddress['parameters']): boolean {
  return (
    ['sslmode', 'ssl', ...Object.keys(tlsFiles)].some((name) => parameters.has(name)) ||
    parameters.get('sslnegotiation') === 'direct'
  );
}

/** Fills in the variables of libpq. The driver reads only PGSSLMODE, and not beside a file. */
function addTlsDefaults(parameters: Map<string, string>): void {
  const variables = hostEnvironment(['PGSSLMODE', ...Object.values(tlsFiles)]);
  const given = variables['PGSSLMODE'] ?? '';
  if (!hasTlsMode(parameters) && sslModes.includes(given)) parameters.set('sslmode', fullMode(given));
  const mode = parameters.get('sslmode') ?? parameters.get('ssl');
  // A file would turn TLS or its check on, against the parameter ssl.
  if (mode === 'disable' || (!parameters.has('sslmode') && /^(0|false|no-verify)$/.test(mode ?? ''))) return;
  for (const [name, variable] of Object.entries(tlsFiles)) {
    const file = variables[variable];
    const isNeedless = file === 'system' && parameters.has('sslmode');
    if (file && !isNeedless && !parameters.has(name)) parameters.set(name, file);
  }
}

const fullMode = (mode: string): string => (verifyingModes.includes(mode) ? 'verify-full' : mode);

/** Decodes a part. Beside a % that begins no escape, only escapes of two digits count, as for the driver. */
function decoded(text: string, decode = decodeURIComponent): string {
  try {
    return decode(/%(?![\da-f]{2})/i.test(text) ? text.replaceAll(/%(?!\d\d)/g, '%25') : text);
  } catch {
    throw new InvalidAddress(' has an escape that is no UTF-8; write % as %25');
  }
}

/** Reads the hosts before the path. The parameters `host` and `port` replace them, and are removed. */
function readHosts(list: string, parameters: Map<string, string>): PostgresHost[] {
  const listed = list.split(',').map((text) => {
    const match = /^(?:\[([\da-f:.]+)\]|([^:[\]]*))(?::(\d*))?$/i.exec(text);
    if (match === null) throw malformed();
    return { host: match[1] ?? decoded(match[2] ?? ''), port: match[3] ?? '' };
  });
  const [names, ports] = (['host', 'port'] as const).map(
    (name) => parameters.get(name)?.split(',') ?? listed.map((each) => each[name]),
  ) as [string[], string[]];
  for (const name of ['host', 'port']) parameters.delete(name);
  if (names.length > maxHosts) throw new InvalidAddress(` has more than ${maxHosts} hosts`);
  if (ports.length > 1 && ports.length !== names.length)
    throw new InvalidAddress(
      ` has ${names.length} hosts and ${ports.length} ports; give one port, or one for each host`,
    );
  if (ports.some((port) => port !== '' && !(/^\d+$/.test(port) && Number(port) >= 1 && Number(port) <= 65_535)))
    throw new InvalidAddress(' has a port that is not within 1 to 65535');
  return names.map((host, at) => ({ host, port: ports[at] ?? ports[0] ?? '' }));
}

function requireOneOf(parameters: Map<string, string>, name: string, allowed: readonly string[], when = ''): void {
  const value = parameters.get(name);
  if (value !== undefined && !allowed.includes(value))
    throw new InvalidAddress(`: ${name} is ${quoted(value)}; it can be ${allowed.join(', ')}${when}`);
}

/** Writes the address of one host for the driver, without the parameters that a connection merges with its own. */
export function driverAddress({ database, parameters }: PostgresAddress, host: PostgresHost): string {
  const given = new Map(parameters);
  const mode = given.get('sslmode');
  // The driver would warn that the meaning of the other words will change.
  if (mode !== undefined && given.get('uselibpqcompat') !== 'true') given.set('sslmode', fullMode(mode));
  const query = [...given, ...Object.entries(host)]
    .filter(([name, value]) => value !== '' && name !== 'options' && name !== 'application_name')
    .map((pair) => pair.map(encodeURIComponent).join('='));
  return `postgres:///${encodeURI(database)}?${query.join('&')}`;
}
