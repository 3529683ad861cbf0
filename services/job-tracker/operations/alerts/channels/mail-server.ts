import { unescape as percentDecoded } from 'node:querystring';
import { domainToASCII } from 'node:url';
import { type Destination, destinationOf } from '../../../../../shared/calls/targets.ts';
import { DeliveryFailed } from './delivery-failed.ts';

/** The settings in the address of a mail channel. */
export interface MailServer extends Destination {
  /** Undefined: STARTTLS, except to a relay on loopback. */
  tls: 'implicit' | 'starttls' | 'none' | undefined;
  /** File of a private certificate authority. */
  ca: string | undefined;
  /** The name with which the tracker greets the server. Undefined: that of its host. */
  helo: string | undefined;
  auth: { user: string; pass: string } | undefined;
}

/** Reads an smtp: or smtps: address. Throws DeliveryFailed. */
export function mailServerOf(url: URL): MailServer {
  const { tls, ca, helo, ...others } = Object.fromEntries(url.searchParams);
  const isImplicit = url.protocol === 'smtps:';
  const isKnown = tls === undefined || (!isImplicit && (tls === 'starttls' || (tls === 'none' && ca === undefined)));
  if (!isKnown || Object.keys(others).length > 0)
    throw new DeliveryFailed('url has parameters that a mail channel does not know, or that contradict each other', {
      remedy: 'give ca=FILE or helo=NAME, or with smtp:// also tls=starttls or tls=none',
    });
  if (helo !== undefined && !/^[a-z\d][a-z\d.-]{0,252}$/i.test(helo))
    throw new DeliveryFailed('helo in url is not a host name', { remedy: 'give one such as lts.example.com' });
  const [user, pass] = [percentDecoded(url.username), percentDecoded(url.password)];
  if ((user === '') !== (pass === ''))
    throw new DeliveryFailed('url has only one of user and password', { remedy: 'give both, or none for a relay' });
  const auth = user === '' ? undefined : { user, pass };
  const { host } = destinationOf(url);
  return {
    // Only the hosts of web addresses are normalised by URL.
    host: domainToASCII(host) || host,
    port: Number(url.port) || (isImplicit ? 465 : auth === undefined ? 25 : 587),
    tls: isImplicit ? 'implicit' : (tls ?? (ca === undefined && auth === undefined ? undefined : 'starttls')),
    ca,
    helo,
    auth,
  };
}
