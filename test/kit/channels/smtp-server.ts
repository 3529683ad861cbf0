import { callbackify } from 'node:util';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SMTPServer } from 'smtp-server';
import { issueCertificate } from '../issue-certificate.ts';

/** A mail as the server has got it. */
export interface ReceivedMail {
  from: string;
  to: string[];
  isEncrypted: boolean;
  /** Unfolded and decoded headers, by their names in lower case. */
  headers: Record<string, string>;
  subject: string;
  text: string;
  html: string;
}

export interface SmtpServerFixture {
  /** The url of a channel for this server, with user, password and certificate authority. */
  url: string;
  port: number;
  caFile: string;
  mails: ReceivedMail[];
  /** The passwords that clients have tried. */
  logins: string[];
  /** While it is set, each mail is refused with this code, such as 451. */
  refuseWith: number | undefined;
  /** Recipients that get 451. */
  busy: string[];
  /** The server confirms each mail only after this. */
  confirmed?: Promise<void>;
  stop(): Promise<void>;
}

export const smtpUser = 'lts@example.com';
export const smtpPassword = 'p4ss/w#rd% ü';

export interface SmtpServerOptions {
  /** Default: starttls. */
  tls?: 'starttls' | 'implicit' | 'none';
  /** Accepts mail without a login. */
  isRelay?: boolean;
  /** The only name with which clients may greet. Default: any. */
  helo?: string;
}

const refusal = (responseCode: number, text: string): Error => Object.assign(new Error(text), { responseCode });

/** Starts a real SMTP server on loopback. It refuses recipients whose address begins with "unknown". */
export async function startSmtpServer({
  tls = 'starttls',
  isRelay = false,
  helo,
}: SmtpServerOptions = {}): Promise<SmtpServerFixture> {
  const authority = await issueCertificate('mail authority');
  const { certificate, key } = await issueCertificate('mail', authority, ['127.0.0.1', 'localhost', 'mail.example']);
  const folder = mkdtempSync(join(tmpdir(), 'smtp-'));
  const caFile = join(folder, 'ca.pem');
  writeFileSync(caFile, authority.certificate);
  const server = new SMTPServer({
    key,
    cert: certificate,
    secure: tls === 'implicit',
    disabledCommands: tls === 'none' ? ['STARTTLS'] : [],
    authOptional: isRelay,
    disableReverseLookup: true,
    closeTimeout: 50,
    onAuth({ username, password }, _session, done) {
      fixture.logins.push(password ?? '');
      if (username === smtpUser && password === smtpPassword) done(null, { user: username });
      else done(refusal(535, `${password} is not the password`));
    },
    onMailFrom: (_address, { hostNameAppearsAs: name }, done) =>
      done(helo === undefined || name === helo ? null : refusal(554, `<${name}>: Helo command rejected`)),
    onRcptTo: ({ address }, _session, done) =>
      done(
        address.startsWith('unknown')
          ? refusal(550, 'no such user')
          : fixture.busy.includes(address)
            ? refusal(451, 'later')
            : null,
      ),
    onData(stream, { envelope: { mailFrom, rcptTo }, secure }, done) {
      const chunks: Buffer[] = [];
      stream.on('data', (chunk: Buffer) => chunks.push(chunk));
      stream.on('end', () => {
        if (fixture.refuseWith !== undefined) return done(refusal(fixture.refuseWith, 'not now'));
        const envelope = { from: mailFrom ? mailFrom.address : '', to: rcptTo.map(({ address }) => address) };
        fixture.mails.push({
          ...envelope,
          isEncrypted: secure,
          ...parseMail(Buffer.concat(chunks).toString('latin1')),
        });
        callbackify(() => Promise.resolve(fixture.confirmed))((error) => done(error));
      });
    },
  });
  // Clients that distrust the certificate break the connection.
  server.on('error', () => undefined);
  const listener = server.listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const { port } = listener.address() as AddressInfo;
  const login = isRelay ? '' : `${encodeURIComponent(smtpUser)}:${encodeURIComponent(smtpPassword)}@`;
  const fixture: SmtpServerFixture = {
    url: `${tls === 'implicit' ? 'smtps' : 'smtp'}://${login}127.0.0.1:${port}${tls === 'none' ? '' : `?ca=${caFile}`}`,
    port,
    caFile,
    mails: [],
    logins: [],
    busy: [],
    refuseWith: undefined,
    async stop() {
      await new Promise<void>((resolve) => server.close(resolve));
      rmSync(folder, { recursive: true, force: true });
    },
  };
  return fixture;
}

/** Parses a mail with a text and an HTML part (RFC 2045 to 2047). Each character of `raw` is a byte. */
function parseMail(raw: string): Pick<ReceivedMail, 'headers' | 'subject' | 'text' | 'html'> {
  const { headers, body } = parseEntity(raw);
  const [, boundary] = /boundary="?([^";]+)/.exec(headers['content-type'] ?? '') ?? [];
  const parts = body.split(`\r\n--${boundary}`).map((part) => parseEntity(part.replace(`--${boundary}`, '').slice(2)));
  const partOf = (type: string): string => {
    const part = parts.find((each) => each.headers['content-type']?.startsWith(type));
    const encoding = part?.headers['content-transfer-encoding'] ?? '';
    return decode(part?.body ?? '', encoding.charAt(0))
      .toString()
      .replaceAll('\r\n', '\n');
  };
  return { headers, subject: headers['subject'] ?? '', text: partOf('text/plain'), html: partOf('text/html') };
}

function parseEntity(raw: string): { headers: Record<string, string>; body: string } {
  const end = raw.indexOf('\r\n\r\n');
  const lines = raw
    .slice(0, end)
    .replaceAll(/\r\n(?=[ \t])/g, '')
    .split('\r\n');
  const headers = lines.map((line): [string, string] => [
    line.slice(0, line.indexOf(':')).toLowerCase(),
    line
      .slice(line.indexOf(':') + 1)
      .trim()
      .replaceAll(/=\?utf-8\?([bq])\?([^?]*)\?=(?:\s+(?==\?))?/gi, (_word, encoding: string, text: string) =>
        decode(text.replaceAll('_', ' '), encoding.toLowerCase()).toString(),
      ),
  ]);
  return { headers: Object.fromEntries(headers), body: raw.slice(end + 4) };
}

/** @param encoding b for base64, q for quoted-printable */
function decode(text: string, encoding: string): Buffer {
  if (encoding === 'b') return Buffer.from(text, 'base64');
  if (encoding !== 'q') return Buffer.from(text, 'latin1');
  const joined = text.replaceAll('=\r\n', '');
  return Buffer.from(
    joined.replaceAll(/=([0-9A-F]{2})/g, (_all, hex: string) => String.fromCharCode(Number.parseInt(hex, 16))),
    'latin1',
  );
}
