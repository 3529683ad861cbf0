import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { hostNetwork } from '../../../../../shared/calls/network.ts';
import { silentLogger as log } from '../../../../../shared/log/logger.ts';
import { systemClock } from '../../../../../shared/time/clock.ts';
import {
  type NoticeReceiverFixture,
  type ReceiverFormat,
  receiverToken,
  startNoticeReceiver,
} from '../../../../../test/kit/channels/notice-receiver.ts';
import { sampleChannel, sampleItem, sampleNotice } from '../../../../../test/kit/channels/sample-notice.ts';
import { eventually } from '../../../../../test/kit/eventually.ts';
import { VirtualClock } from '../../../../../test/kit/virtual-clock.ts';
import { type ChannelSettings, noticeSender } from './send-notice.ts';

const formats = ['webhook', 'slack', 'dingtalk', 'wecom', 'feishu', 'heartbeat'] as const;
const key = 'SEC+a/k3y';
const send = noticeSender({}, { clock: systemClock, log });
const notice = sampleNotice();

const folder = mkdtempSync(join(tmpdir(), 'channels-'));
afterAll(() => rmSync(folder, { recursive: true }));

async function receiverOf(format: ReceiverFormat, signKey = ''): Promise<NoticeReceiverFixture> {
  const receiver = await startNoticeReceiver(format, signKey);
  onTestFinished(() => receiver.stop());
  return receiver;
}

const failureOf = (sent: Promise<void>): Promise<Error & { retryAfterMs?: number }> =>
  sent.then(
    () => expect.unreachable('the notice was delivered'),
    (error: unknown) => error as Error,
  );

describe.each(formats)('a %s channel', (format) => {
  it('delivers a notice under its id, and closes the connection', async () => {
    const receiver = await receiverOf(format);
    await send(sampleChannel(format, receiver.url), notice);
    expect(receiver.accepted.map(({ headers, url }) => [headers['idempotency-key'], url.href])).toEqual([
      ['notice-2', receiver.url],
    ]);
    await eventually(() => receiver.openConnections() === 0);
  });

  it('delivers 50 long items in Chinese', async () => {
    const receiver = await receiverOf(format);
    const item = sampleItem({
      headline: '任务😀'.repeat(300),
      facts: Array.from({ length: 6 }, () => ['原因', '&错'.repeat(900)]),
    });
    await send(sampleChannel(format, receiver.url), sampleNotice({ items: Array.from({ length: 50 }, () => item) }));
    expect(receiver.accepted).toHaveLength(1);
  });

  it('fails on status 200 with an error, and passes on Retry-After', async () => {
    const receiver = await receiverOf(format);
    const channel = sampleChannel(format, receiver.url);
    receiver.fault = 'error';
    await expect(send(channel, notice)).rejects.toThrow(/has not accepted the notice: .+; \w+/);
    receiver.fault = 'limit';
    expect(await failureOf(send(channel, notice))).toMatchObject({ retryAfterMs: 7_000 });
  });

  it('shows no secret that the receiver repeats', async () => {
    const receiver = await receiverOf(format);
    receiver.fault = ({ url, headers }) => [400, `${headers.authorization} pa/ss ${key} ${url.href} ${receiverToken}`];
    const url = receiver.url.replace('//', '//ada:pa%2Fss@');
    const { message } = await failureOf(send(sampleChannel(format, url, { sign_with: key }), notice));
    const [request] = receiver.requests;
    expect(request?.headers.authorization).toBe('Basic YWRhOnBhL3Nz');
    expect(message).toContain('answers 400 Bad Request: Basic *** *** *** http://');
    for (const secret of [receiverToken, encodeURIComponent(request?.url.searchParams.get('sign') ?? key)])
      expect(message).not.toContain(secret);
  });
});

describe('delivery by HTTP', () => {
  it.each(['webhook', 'dingtalk', 'feishu'] as const)('signs for %s', async (format) => {
    const receiver = await receiverOf(format, key);
    await send(sampleChannel(format, receiver.url, { sign_with: key }), notice);
    await expect(send(sampleChannel(format, receiver.url, { sign_with: 'other' }), notice)).rejects.toThrow(
      'sign_with',
    );
    expect(receiver.accepted).toHaveLength(1);
  });

  it.each([
    ['dingtalk', 600_000],
    ['wecom', 60_000],
    ['feishu', 30_000],
  ] as const)('waits after the rate limit of %s', async (format, retryAfterMs) => {
    const receiver = await receiverOf(format);
    receiver.fault = 'error';
    expect(await failureOf(send(sampleChannel(format, receiver.url), notice))).toMatchObject({ retryAfterMs });
  });

  it.each(['slack', 'dingtalk', 'wecom', 'feishu'] as const)('does not take a login page for %s', async (format) => {
    const receiver = await receiverOf(format);
    receiver.fault = () => [200, `<html>\n${'Log in\n'.repeat(100_000)}`];
    const { message } = await failureOf(send(sampleChannel(format, receiver.url), notice));
    expect(message).toMatch(/^.{100,500}; check that url is the address of a \w+ webhook.*$/);
  });

  it('names the cause that Slack gives', async () => {
    const receiver = await receiverOf('slack');
    receiver.fault = () => [410, 'channel_is_archived'];
    await expect(send(sampleChannel('slack', receiver.url), notice)).rejects.toThrow(
      'answers 410 Gone: channel_is_archived; make a new webhook',
    );
  });

  it('follows no redirect', async () => {
    const receiver = await receiverOf('webhook');
    receiver.fault = () => [307, '', { location: '/other' }];
    await expect(send(sampleChannel('webhook', receiver.url), notice)).rejects.toThrow('redirects are not followed');
    expect(receiver.requests).toHaveLength(1);
  });

  it('shows only the host of a receiver that is down, or has no TLS', async () => {
    const receiver = await receiverOf('slack');
    const secure = await failureOf(send(sampleChannel('slack', receiver.url.replace('http', 'https')), notice));
    expect(secure.message).toMatch(/^no secure connection to 127.*check that the server speaks https/);
    await receiver.stop();
    const down = await failureOf(send(sampleChannel('slack', receiver.url), notice));
    expect(down.message).toMatch(/cannot be reached: .*ECONNREFUSED.*; check the host/);
    expect(`${secure.stack}${down.stack}`).not.toContain(receiverToken);
  });

  it.each(['hang', 'drip'] as const)('gives up after 10 s on a receiver with the fault %s', async (fault) => {
    const [receiver, clock] = [await receiverOf('slack'), new VirtualClock()];
    receiver.fault = fault;
    const failure = failureOf(noticeSender({}, { clock, log })(sampleChannel('slack', receiver.url), notice));
    await eventually(() => receiver.requests.length > 0);
    await clock.advance(10_000);
    expect((await failure).message).toContain('has not answered in full within 10 s');
    await eventually(() => receiver.openConnections() === 0);
  });

  it('gives up after 10 s on a name server that hangs', async () => {
    const clock = new VirtualClock();
    const network = { ...hostNetwork, resolve: () => new Promise<string[]>(() => undefined) };
    const failure = failureOf(
      noticeSender({}, { clock, log, network })(sampleChannel('slack', 'https://hook.example/a'), notice),
    );
    await clock.advance(10_000);
    expect((await failure).message).toMatch(/^hook\.example has not answered/);
  });

  it('keeps to --channel-targets', async () => {
    const receiver = await receiverOf('webhook');
    const sendWith = (channelTargets: string[]): Promise<void> =>
      noticeSender({ channelTargets }, { clock: systemClock, log })(sampleChannel('webhook', receiver.url), notice);
    await expect(sendWith(['hook.example'])).rejects.toThrow(
      /this tracker may not call .*--channel-targets hook.example$/,
    );
    await expect(sendWith(['*'])).rejects.toThrow('add 127.0.0.1 to --channel-targets');
    await sendWith(['127.0.0.1']);
    expect(receiver.requests).toHaveLength(1);
  });
});

describe('secrets of channels', () => {
  function settingsWith(secrets: Record<string, [value: string, targets: string[]]>): ChannelSettings {
    for (const [name, [value]] of Object.entries(secrets)) writeFileSync(join(folder, name), `${value}\n`);
    const entries = Object.entries(secrets).map(([name, [, targets]]) => [name, { file: name, targets }]);
    writeFileSync(join(folder, 'secrets.yaml'), JSON.stringify(Object.fromEntries(entries)));
    return { secrets: join(folder, 'secrets.yaml') };
  }
  const sendWith = (settings: ChannelSettings, url: string, signWith = ''): Promise<void> =>
    noticeSender(settings, { clock: systemClock, log })(
      sampleChannel('dingtalk', url, { sign_with: signWith }),
      notice,
    );

  it('fills in a whole address, a part of it and the key', async () => {
    const receiver = await receiverOf('dingtalk', key);
    const settings = settingsWith({
      hook: [receiver.url, []],
      token: [receiverToken, ['127.0.0.1']],
      key: [key, ['127.0.0.1']],
    });
    await sendWith(settings, '{{secret.hook}}', '{{secret.key}}');
    await sendWith(settings, receiver.url.replace(receiverToken, '{{secret.token}}'), key);
    expect(receiver.accepted).toHaveLength(2);
  });

  it('sends a secret only to its targets, and never to a name server', async () => {
    const receiver = await receiverOf('dingtalk');
    const settings = settingsWith({ pay: ['m4rk', ['shop.example']], host: ['localhost', ['*']] });
    await expect(sendWith(settings, `${receiver.url}&a={{secret.pay}}`)).rejects.toThrow(
      'secret pay is not for 127.0.0.1',
    );
    await expect(sendWith(settings, receiver.url, '{{secret.pay}}')).rejects.toThrow('secret pay is not for 127.0.0.1');
    await expect(sendWith(settings, receiver.url.replace('127.0.0.1', '{{secret.host}}'))).rejects.toThrow(
      'the host of url cannot contain a secret',
    );
    await expect(sendWith(settings, '{{secret.pay}}')).rejects.toThrow(/^url is no address(?!.*m4rk)/);
    expect(receiver.requests).toEqual([]);
  });

  it('needs the file only for a channel that refers to it', async () => {
    const receiver = await receiverOf('dingtalk');
    const settings = { secrets: join(folder, 'of-the-workers.yaml') };
    await sendWith(settings, receiver.url);
    await expect(sendWith(settings, '{{secret.hook}}')).rejects.toThrow('of-the-workers.yaml');
    await expect(sendWith({}, '{{secret.hook}}')).rejects.toThrow('no secret hook; start each tracker with --secrets');
  });
});
