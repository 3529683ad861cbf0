/** Delivers notices: one try each, within a time limit, and with errors that can be shown. */
import { once } from 'node:events';
import { readConnections } from '../../../../../shared/calls/connections.ts';
import { hostNetwork, type Network } from '../../../../../shared/calls/network.ts';
import { CallFailed, TargetRefused } from '../../../../../shared/calls/call-failed.ts';
import { Routes } from '../../../../../shared/calls/routes.ts';
import { Targets } from '../../../../../shared/calls/targets.ts';
import type { ChannelFormat } from '../../../../../shared/catalog/channel.ts';
import { messageOf } from '../../../../../shared/errors/lts-error.ts';
import type { Channel__Output } from '../../../../../shared/grpc/generated/lts/v1/Channel.ts';
import type { Logger } from '../../../../../shared/log/logger.ts';
import type { Mask } from '../../../../../shared/secrets/mask.ts';
import { capText } from '../../../../../shared/text/cap-text.ts';
import type { Clock } from '../../../../../shared/time/clock.ts';
import { ChannelSecrets } from './channel-secrets.ts';
import { DeliveryFailed } from './delivery-failed.ts';
import { confirmTimeoutMs, type Delivery, deliveryTimeoutMs } from './delivery.ts';
import { dingtalk } from './formats/dingtalk.ts';
import { feishu } from './formats/feishu.ts';
import type { HttpFormat } from './formats/format.ts';
import { heartbeat } from './formats/heartbeat.ts';
import { mailOf } from './formats/mail.ts';
import { slack } from './formats/slack.ts';
import { oneLine } from './formats/texts.ts';
import { alertmanager, webhook } from './formats/webhook.ts';
import { wecom } from './formats/wecom.ts';
import type { FailureDetails, SendNotice } from './notice.ts';
import { sendHttp } from './send-http.ts';
import { sendMail } from './send-mail.ts';

/** The settings of a tracker that concern channels. */
export interface ChannelSettings {
  secrets?: string | undefined;
  channelTargets?: readonly string[] | undefined;
  channelConnections?: string | undefined;
}

export interface NoticeSenderDeps {
  clock: Clock;
  log: Logger;
  network?: Network;
}

const httpFormats: Readonly<Record<Exclude<ChannelFormat, 'mail'>, HttpFormat>> = {
  webhook,
  alertmanager,
  slack,
  dingtalk,
  wecom,
  feishu,
  heartbeat,
};

/** Maximum sizes of the parts of an error message. */
const maxCauseBytes = 400;
const maxAnswerBytes = 300;
/** Length from which an answer may have been cut in the middle of a secret. */
const longAnswerCharacters = 16 * 1024;

/** Creates the sender of a tracker. Throws CONFIG_INVALID. */
export function noticeSender(
  settings: ChannelSettings,
  { clock, log, network = hostNetwork }: NoticeSenderDeps,
): SendNotice {
  const { channelTargets: targets = [], channelConnections: connections } = settings;
  const routes = new Routes(
    targets.length === 0 ? undefined : new Targets(targets, { owner: 'tracker', flag: '--channel-targets' }),
    network,
    connections === undefined ? [] : readConnections(connections, 'channel-connections'),
  );
  return async (channel, notice) => {
    const over = new AbortController();
    const { signal } = over;
    let timeoutMs = deliveryTimeoutMs;
    let timer = clock.after(timeoutMs, () => over.abort());
    const awaitConfirmation = (): void => {
      // The caller of a test waits for its answer.
      if (signal.aborted || notice.items[0]?.labels['kind'] === 'TEST') return;
      timer.cancel();
      timer = clock.after((timeoutMs = confirmTimeoutMs), () => over.abort(), { unref: true });
    };
    let secrets: ChannelSecrets | undefined;
    try {
      secrets = new ChannelSecrets(channel, settings.secrets);
      const connect = connector(routes, secrets, signal);
      // The race also ends what no signal can abort, such as the search for an address.
      await Promise.race([
        deliver(channel, { notice, secrets, now: clock.now(), signal, connect, awaitConfirmation }, log),
        once(signal, 'abort'),
      ]);
      signal.throwIfAborted();
    } catch (error) {
      throw toShown(signal.aborted ? timedOut(secrets?.receiver.url, timeoutMs) : error, secrets?.mask);
    } finally {
      timer.cancel();
      over.abort();
    }
  };
}

function connector(routes: Routes, secrets: ChannelSecrets, signal: AbortSignal): Delivery['connect'] {
  return async (server) => {
    const route = await routes.find(server);
    secrets.requireTarget(route);
    signal.throwIfAborted();
    const socket = await routes.open(route, signal);
    // An error before the protocol has begun must not end the process.
    socket.on('error', () => undefined);
    signal.addEventListener('abort', () => socket.destroy());
    if (signal.aborted) socket.destroy();
    return { socket, route };
  };
}

async function deliver(channel: Channel__Output, delivery: Delivery, log: Logger): Promise<void> {
  const { notice, now } = delivery;
  if (channel.format !== 'mail') {
    const format = httpFormats[channel.format as keyof typeof httpFormats] as HttpFormat | undefined;
    if (format !== undefined) return sendHttp(format, delivery);
    throw new DeliveryFailed(`this tracker does not know the format ${channel.format}`, { remedy: 'upgrade it' });
  }
  const refused = await sendMail(mailOf(channel, notice, now), delivery);
  if (refused.length === 0) return;
  const recipients = refused.map(({ address }) => address);
  log.warn('notice.recipients_refused', { channel: notice.channel, recipients });
  throw new DeliveryFailed(`the mail server has refused ${recipients.join(', ')}, and accepted the other recipients`, {
    remedy: 'check mail_to',
    laterTo: refused.flatMap(({ address, isTemporary }) => (isTemporary ? address : [])),
  });
}

function timedOut(url: URL | undefined, timeoutMs: number): DeliveryFailed {
  const hint = url?.protocol === 'smtp:' ? '; a port with TLS from the start, such as 465, needs smtps://' : '';
  return new DeliveryFailed(`${url?.host} has not answered in full within ${timeoutMs / 1_000} s`, {
    remedy: `check the receiver, and that no firewall is in the way${hint}`,
  });
}

/** Turns any error into one with a bounded message of one line, without secrets and without a cause. */
function toShown(error: unknown, mask: Mask | undefined): Error & FailureDetails {
  const { message, answer, remedy, details } = toDeliveryFailed(error);
  const masked = (answer.length < longAnswerCharacters ? mask?.hide(answer) : mask?.hideBeginning(answer)) ?? answer;
  const cut = (text: string, maxBytes: number): string => capText(oneLine(text), maxBytes, '…').text;
  const cause = [cut(message, maxCauseBytes), cut(masked, maxAnswerBytes)].filter((part) => part !== '').join(': ');
  return Object.assign(new Error(remedy === '' ? cause : `${cause}; ${remedy}`), details);
}

function toDeliveryFailed(error: unknown): DeliveryFailed {
  if (error instanceof DeliveryFailed) return error;
  if (error instanceof TargetRefused) return new DeliveryFailed(error.message);
  if (error instanceof CallFailed)
    return new DeliveryFailed(error.message, {
      remedy: 'check the host and the port in url, and that the trackers can reach them',
    });
  return new DeliveryFailed('', { answer: messageOf(error) });
}
