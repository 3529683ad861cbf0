import type { SecureContext } from 'node:tls';
import { contextOf } from '../../../../../shared/calls/connections.ts';
import type { Route } from '../../../../../shared/calls/routes.ts';
import { formatAddress, isLoopback } from '../../../../../shared/config/address.ts';
import { messageOf } from '../../../../../shared/errors/lts-error.ts';
import { DeliveryFailed } from './delivery-failed.ts';
import { confirmTimeoutMs, type Delivery, deliveryTimeoutMs } from './delivery.ts';
import type { Mail } from './formats/mail.ts';
import { type MailServer, mailServerOf } from './mail-server.ts';

/** Sends a mail. Returns the recipients that the server has refused, if it has accepted others. */
export async function sendMail(mail: Mail, delivery: Delivery): Promise<{ address: string; isTemporary: boolean }[]> {
  const server = mailServerOf(delivery.secrets.receiver.url);
  const authority = authorityOf(server);
  const { createTransport } = await import('nodemailer');
  const { socket, route } = await delivery.connect(server);
  const tls = server.tls ?? (isOnThisHost(route) ? 'none' : 'starttls');
  if (tls === 'none' && server.auth !== undefined && !isOnThisHost(route))
    throw new DeliveryFailed(`a password is not sent to ${server.host} in plain text`, {
      remedy: 'remove tls=none or the password from url',
    });
  const secureContext = authority ?? route.tls;
  const transport = createTransport({
    connection: socket,
    host: server.host,
    port: server.port,
    secure: tls === 'implicit',
    requireTLS: tls === 'starttls',
    ignoreTLS: tls === 'none',
    tls: secureContext === undefined ? {} : { secureContext },
    ...(server.helo !== undefined && { name: server.helo }),
    ...(server.auth && { auth: server.auth }),
    // The try has its own limit. These end nodemailer's timers soon after it.
    connectionTimeout: 2 * deliveryTimeoutMs,
    greetingTimeout: 2 * deliveryTimeoutMs,
    socketTimeout: confirmTimeoutMs + deliveryTimeoutMs,
    disableFileAccess: true,
    disableUrlAccess: true,
  });
  transport.use('stream', ({ message }, done) => {
    message.processFunc((body) => body.once('end', delivery.awaitConfirmation));
    done();
  });
  try {
    const { envelope, rejectedErrors = [] } = await transport.sendMail(mail);
    // The envelope has the addresses in their order, with domains in ASCII.
    const given = [...new Set(mail.to.map(({ address }) => address))];
    return (rejectedErrors as SmtpError[]).map(({ recipient = '', responseCode = 0 }) => ({
      address: given[envelope.to.indexOf(recipient)] ?? recipient,
      isTemporary: responseCode < 500,
    }));
  } catch (error) {
    throw new DeliveryFailed(`${formatAddress(server)} has not accepted the mail`, {
      answer: messageOf(error),
      remedy: remedyOf(error as SmtpError, server),
      mayBeText: (error as SmtpError).command === 'DATA',
    });
  }
}

function authorityOf({ ca }: MailServer): SecureContext | undefined {
  try {
    return contextOf({ ca });
  } catch (error) {
    throw new DeliveryFailed(messageOf(error), { remedy: 'ca in url must name a PEM file that each tracker has' });
  }
}

const isOnThisHost = ({ addresses, proxy }: Route): boolean => proxy === undefined && addresses.every(isLoopback);

/** The fields of nodemailer's errors. */
interface SmtpError extends Error {
  code?: string;
  command?: string;
  recipient?: string;
  response?: string;
  responseCode?: number;
}

function remedyOf(error: SmtpError, { tls, auth }: MailServer): string {
  const { code, command, response = '', responseCode = 0, message } = error;
  // Servers may refuse the greeting at any later command, and also with a code for temporary faults.
  if (/\b(?:helo|ehlo)\b/i.test(response))
    return 'add ?helo=NAME to url, with a full host name that the server accepts from the trackers';
  if (responseCode >= 400 && responseCode < 500) return 'the server is busy; if this lasts, check its log';
  if (code === 'EAUTH') return 'check the user and the password in url; many providers demand an app password';
  if (command === 'STARTTLS')
    return 'the server offers no STARTTLS; use smtps://, or add ?tls=none to url for a plain relay';
  if (/altnames/.test(message)) return 'use the name that its certificate has as the host in url';
  if (/certificate/i.test(message)) return 'for a private certificate authority, add ?ca=FILE to url';
  if (tls === 'implicit' && /wrong version|SSL routines/.test(message))
    return 'this port needs smtp:// instead of smtps://';
  if (responseCode === 530 && auth === undefined)
    return 'add user and password to url, or ?tls=starttls if it demands only TLS';
  if (command === 'MAIL FROM') return 'set mail_from to an address from which this account may send';
  if (command === 'RCPT TO') return 'check mail_to, and that the server relays mail for this sender';
  return 'check the host and the port in url, and the log of the server';
}
