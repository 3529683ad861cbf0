import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { hostNetwork, type Network } from '../../../../../shared/calls/network.ts';
import { silentLogger as log } from '../../../../../shared/log/logger.ts';
import { systemClock as clock } from '../../../../../shared/time/clock.ts';
import { sampleChannel, sampleItem, sampleNotice } from '../../../../../test/kit/channels/sample-notice.ts';
import {
  smtpPassword,
  type SmtpServerFixture,
  type SmtpServerOptions,
  startSmtpServer,
} from '../../../../../test/kit/channels/smtp-server.ts';
import { eventually } from '../../../../../test/kit/eventually.ts';
import { VirtualClock } from '../../../../../test/kit/virtual-clock.ts';
import { noticeSender } from './send-notice.ts';

/** Every name seems to be another host, and every connection goes to loopback. */
const network: Network = {
  resolve: () => Promise.resolve(['192.0.2.1']),
  connect: (_address, port, signal) => hostNetwork.connect('127.0.0.1', port, signal),
};
const send = noticeSender({}, { clock, log, network });
const sendTo = (url: string): Promise<void> => send(sampleChannel('mail', url), sampleNotice());
const remote = (url: string): string => url.replace('127.0.0.1', 'mail.example');

async function serverWith(options: SmtpServerOptions = {}): Promise<SmtpServerFixture> {
  const server = await startSmtpServer(options);
  onTestFinished(() => server.stop());
  return server;
}

describe('a mail channel', () => {
  it.each(['starttls', 'implicit'] as const)('logs in with %s, and sends text and HTML', async (tls) => {
    const server = await serverWith({ tls });
    const to = ['ada@example.com', 'bob@example.com'];
    await send(
      sampleChannel('mail', remote(server.url), { mail_to: to, mail_from: 'lts@example.org' }),
      sampleNotice(),
    );
    expect(server.mails).toMatchObject([
      {
        from: 'lts@example.org',
        to,
        isEncrypted: true,
        subject: '[LTS] nightly_load has failed',
        headers: {
          'message-id': '<notice-2@example.org>',
          references: '<notice-1@example.org>',
          'auto-submitted': 'auto-generated',
        },
        text: 'nightly_load has failed\n  Cause: exit code 1\n  Details: https://lts.example.com/runs?group=etl&state=failed\n',
        html: expect.stringContaining('<a href="https://lts.example.com/runs?group=etl&#38;state=failed">Details</a>'),
      },
    ]);
  });

  it('keeps the text of a job out of headers, markup and the protocol', async () => {
    const server = await serverWith();
    const text = '失败\r\nBcc: eve@example.com\r\n.\r\nQUIT <img src=x> =?utf-8?B?YQ==?=';
    const items = [sampleItem({ headline: text, facts: [['原因', text]] })];
    await send(sampleChannel('mail', server.url, { language: 'zh-CN' }), sampleNotice({ items, omitted: 3 }));
    const [mail] = server.mails;
    expect(mail?.to).toEqual(['ada@example.com']);
    expect(mail?.headers['bcc']).toBeUndefined();
    expect(mail?.subject).toBe('[LTS] 失败 Bcc: eve@example.com . QUIT <img src=x> = ?utf-8?B?YQ== ?=');
    expect(mail?.html).not.toContain('<img');
    expect(mail?.text).toMatch(/原因：失败\n {6}Bcc.*详情：https.*另有 3 项/s);
  });

  it('sends no password without TLS, or to a server that it does not trust', async () => {
    const [plain, secure] = [await serverWith({ tls: 'none' }), await serverWith()];
    await expect(sendTo(plain.url)).rejects.toThrow('offers no STARTTLS');
    await expect(sendTo(`${remote(plain.url)}?tls=none`)).rejects.toThrow('a password is not sent');
    await expect(sendTo(secure.url.replace(/\?.*/, ''))).rejects.toThrow('add ?ca=FILE');
    await expect(sendTo(secure.url.replace('127.0.0.1', 'other.example'))).rejects.toThrow(
      'the name that its certificate has',
    );
    await expect(sendTo(secure.url.replace('smtp:', 'smtps:'))).rejects.toThrow('needs smtp:// instead of smtps://');
    await expect(sendTo(`${secure.url}.gone`)).rejects.toThrow('must name a PEM file');
    expect([...plain.logins, ...secure.logins]).toEqual([]);
  });

  it('uses a plain relay on another host only if the address says so', async () => {
    const server = await serverWith({ tls: 'none', isRelay: true });
    await expect(sendTo(remote(server.url))).rejects.toThrow('add ?tls=none');
    await sendTo(`${remote(server.url)}?tls=none`);
    expect(server.mails).toHaveLength(1);
  });

  it('ignores the certificate of a relay on loopback', async () => {
    const server = await serverWith({ isRelay: true });
    await sendTo(`smtp://127.0.0.1:${server.port}`);
    await sendTo(server.url);
    expect(server.mails.map(({ isEncrypted }) => isEncrypted)).toEqual([false, true]);
  });

  it.each(['ignoreTLS=true', 'tls.rejectUnauthorized=false', 'sendmail=true', 'tls=no', 'tls=none'])(
    'refuses the parameter %s beside ca',
    async (parameter) => {
      const server = await serverWith();
      await expect(sendTo(`${server.url}&${parameter}`)).rejects.toThrow('url has parameters');
    },
  );

  it('explains refusals, without a password that the server repeats', async () => {
    const server = await serverWith();
    await expect(sendTo(server.url.replace(encodeURIComponent(smtpPassword), 'wr%2Fong'))).rejects.toThrow(
      /535 \*\*\* is not the password; check the user and the password/,
    );
    await expect(sendTo(server.url.replace(/\/\/.*@/, '//'))).rejects.toThrow(/530.*add user and password/);
    server.refuseWith = 451;
    await expect(sendTo(server.url)).rejects.toThrow(/451 not now; the server is busy/);
  });

  it('greets with the name in the address, and points to it if the server refuses the default', async () => {
    const server = await serverWith({ helo: 'lts.example.com' });
    await expect(sendTo(server.url)).rejects.toThrow(/554 .*Helo command rejected; add \?helo=NAME/);
    for (const name of ['', 'a%0D%0AQUIT', 'a'.repeat(254)])
      await expect(sendTo(`${server.url}&helo=${name}`)).rejects.toThrow('helo in url is not a host name');
    await sendTo(`${server.url}&helo=lts.example.com`);
    expect(server.mails).toHaveLength(1);
  });

  it('reaches the other recipients if one is refused', async () => {
    const [server, warn] = [await serverWith(), vi.fn<() => void>()];
    const channel = sampleChannel('mail', server.url, {
      mail_to: ['ada@example.com', 'unknown@example.com', 'bob@example.com'],
    });
    await expect(noticeSender({}, { clock, log: { ...log, warn } })(channel, sampleNotice())).rejects.toMatchObject({
      laterTo: [],
    });
    expect(server.mails[0]?.to).toEqual(['ada@example.com', 'bob@example.com']);
    expect(warn).toHaveBeenCalledWith('notice.recipients_refused', {
      channel: 'ops',
      recipients: ['unknown@example.com'],
    });
    const test = sampleNotice({ items: [sampleItem({ labels: { kind: 'TEST' } })] });
    await expect(send(channel, test)).rejects.toThrow('has refused unknown@example.com');
    await expect(send({ ...channel, mail_to: ['unknown@example.com'] }, sampleNotice())).rejects.toThrow(
      'check mail_to',
    );
  });

  it('waits minutes for the confirmation of a body', async () => {
    const [server, virtual] = [await serverWith(), new VirtualClock()];
    server.confirmed = eventually(() => server.mails.length > 0).then(() => virtual.advance(300_000));
    await expect(
      noticeSender({}, { clock: virtual, log })(sampleChannel('mail', server.url), sampleNotice()),
    ).resolves.toBeUndefined();
  });

  it('keeps to --channel-targets', async () => {
    const server = await serverWith();
    const narrow = noticeSender({ channelTargets: ['mail.example'] }, { clock, log });
    await expect(narrow(sampleChannel('mail', server.url), sampleNotice())).rejects.toThrow('may not call 127.0.0.1');
  });

  it.each([
    ['never greets', '', false],
    ['is silent after its greeting', '220 mail\r\n', false],
    ['never ends its answer', '220 mail\r\n', true],
  ])('gives up after 10 s on a server that %s', async (_name, greeting, drips) => {
    let [isStuck, isClosed] = [false, false];
    const server = createServer((socket) => {
      isStuck = greeting === '';
      const timer = setInterval(() => drips && isStuck && socket.write('250-more\r\n'), 10);
      socket
        .on('data', () => (isStuck = true))
        .on('error', () => undefined)
        .write(greeting);
      socket.on('close', () => {
        clearInterval(timer);
        isClosed = true;
      });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => void server.close());
    const played = new VirtualClock();
    const url = `smtp://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const failure = noticeSender({}, { clock: played, log })(sampleChannel('mail', url), sampleNotice()).catch(String);
    await eventually(() => isStuck);
    await played.advance(10_000);
    expect(await failure).toContain('has not answered in full within 10 s');
    await eventually(() => isClosed);
  });
});
