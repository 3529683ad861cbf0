/**
 * Delivers the notices of one channel.
 *
 * A notice is stored with its id, sent, and stored as done. A sender that ends between these steps leaves the notice to
 * its successor, which sends the same one under the same id: none is lost, and at most one comes twice. A channel has at
 * most one pending notice. After a failed try it is worded anew, so no queue grows and no outdated message arrives.
 * From the second try on, a refused notice is followed at once by forms with less text of jobs.
 */
import { isDeepStrictEqual } from 'node:util';
import { messageOf } from '../../../../shared/errors/lts-error.ts';
import type { Channel__Output } from '../../../../shared/grpc/generated/lts/v1/Channel.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import type { Entry } from '../../store/catalog/catalog.ts';
import type { FailureDetails, Notice, SendNotice } from './channels/notice.ts';
import type { ChannelHealth } from '../problems/documents.ts';
import type { ShownProblem } from '../problems/overview.ts';
import { type Batch, nextBatch } from './batches.ts';
import { type Item, type Mark, markOf, nextItems, withTold } from './due-items.ts';
import type { Route } from './routing.ts';
import { type Envelope, plainerNotices, wordNotice } from './word-notice.ts';

export type Channel = Entry<Channel__Output>;

/** A try to deliver a notice. */
export interface Delivery {
  id: string;
  at: number;
  title: string;
  /** Empty if the notice was delivered. */
  error: string;
  tries: number;
  /** Whether some recipients have got it despite the error. */
  isPartial?: boolean;
}

interface Sent {
  delivery: Delivery;
  failure?: FailureDetails | undefined;
}

interface Pending {
  notice: Notice;
  marks: Mark[];
  tries: number;
  /** Set after a failed try: the time of the next one, and the revision of the channel that failed. */
  retry?: { at: number; revision: number } | undefined;
}

/** A mail that some of its recipients have not got. */
interface OwedMail {
  notice: Notice;
  to: readonly string[];
  tries: number;
  triedAt: number;
}

/** Stores the state. False means that this tracker may not speak any more. */
type Save = (state: ChannelState) => Promise<boolean>;

export interface ChannelState extends ChannelHealth {
  items: Item[];
  pending?: Pending | undefined;
  owed?: OwedMail[];
  /** The last deliveries, the newest first. */
  history: Delivery[];
}

export const newState: ChannelState = { items: [], history: [] };

export interface SenderDeps {
  cluster: string;
  consoleUrl: () => string;
  sendNotice: SendNotice;
  newId: (now: number) => string;
  clock: Clock;
  log: Logger;
}

const maxHistory = 20;
const [firstRetryMs, maxRetryMs, maxRetryAfterMs] = [10_000, 300_000, 3_600_000];
const maxOwedMs = 86_400_000;

const retryDelayOf = (tries: number): number => Math.min(firstRetryMs * 2 ** (tries - 1), maxRetryMs);
const languageOf = ({ value }: Channel): Envelope['language'] => (value.language === 'zh-CN' ? 'zh-CN' : 'en');

/** Returns the state with a delivery in its history. That replaces the failed tries of the same notice. */
export function withDelivery(state: ChannelState, delivery: Delivery, replacedId = delivery.id): ChannelState {
  const history = [delivery, ...state.history.filter(({ id }) => id !== replacedId && id !== delivery.id)];
  const failure =
    delivery.error === ''
      ? undefined
      : { since: state.failure?.since ?? delivery.at, error: delivery.error, isPartial: delivery.isPartial === true };
  return { ...state, history: history.slice(0, maxHistory), failure };
}

/** Returns an owed mail whose next try is due. Those for the same recipients keep their order. */
function dueMail(owed: readonly OwedMail[], now: number): OwedMail | undefined {
  const first = owed.filter((mail) => owed.find(({ to }) => to.join() === mail.to.join()) === mail);
  return first.find(({ triedAt, tries }) => Math.abs(now - triedAt) >= retryDelayOf(tries));
}

export class Sender {
  readonly #deps: SenderDeps;
  /** Id of the last delivered notice of each channel, in case that its state could not be stored. */
  readonly #delivered = new Map<string, string>();
  readonly #counts = new Map<string, number>();

  constructor(deps: SenderDeps) {
    this.#deps = deps;
  }

  /** Returns the number of tries of this process, by channel and outcome. Zeros let a monitor see the first one. */
  countsOf(channels: Iterable<string>): { channel: string; outcome: string; count: number }[] {
    return [...channels].flatMap((channel) =>
      ['sent', 'failed'].map((outcome) => ({
        channel,
        outcome,
        count: this.#counts.get(`${outcome} ${channel}`) ?? 0,
      })),
    );
  }

  envelope(channel: Channel): Envelope {
    const { cluster, consoleUrl, newId, clock } = this.#deps;
    const at = clock.now();
    return {
      id: newId(at),
      at,
      cluster,
      channel: channel.name,
      consoleUrl: consoleUrl(),
      language: languageOf(channel),
    };
  }

  /** Makes one try. Never rejects. */
  async send({ name, value }: Channel, notice: Notice): Promise<Sent> {
    const { sendNotice, clock, log } = this.#deps;
    const failure = await sendNotice(value, notice).then(
      () => undefined,
      (error: unknown) => error as FailureDetails,
    );
    const error = failure === undefined ? '' : messageOf(failure) || 'it failed';
    const key = `${failure === undefined ? 'sent' : 'failed'} ${name}`;
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
    if (failure !== undefined) log.warn('notice.failed', { channel: name, noticeId: notice.id, why: error });
    else if (notice.items.length > 0)
      log.info('notice.sent', { channel: name, noticeId: notice.id, items: notice.items.length });
    const isPartial = failure?.laterTo && { isPartial: true };
    return {
      delivery: { id: notice.id, at: clock.now(), title: notice.title, error, tries: 1, ...isPartial },
      failure,
    };
  }

  /** Brings the state of a channel up to date, and sends the notices that are due. */
  async tell(
    channel: Channel,
    before: ChannelState,
    route: Route,
    problems: readonly ShownProblem[],
    save: Save,
  ): Promise<void> {
    const { clock } = this.#deps;
    const items = nextItems(before.items, route.select(problems), (problem) => route.has(problem), clock.now());
    const { retry } = before.pending ?? {};
    const waitMs = retry?.revision === channel.revision ? retry.at - clock.now() : 0;
    let state: ChannelState = { ...before, items };
    if (waitMs > 0 && waitMs <= maxRetryAfterMs) {
      await save(state);
      return;
    }
    const owed = dueMail(state.owed ?? [], clock.now());
    if (owed && (await save(state))) state = await this.#sendOwed(channel, state, owed);
    let left = new Set<string>();
    do {
      const failed = state.pending;
      const isUntried = failed !== undefined && failed.retry === undefined;
      const batch = isUntried ? undefined : nextBatch(channel.value.format, state.items, left, clock.now());
      const pending = batch ? this.#noticeOf(channel, batch, failed) : failed;
      if (!(await save({ ...state, pending })) || pending === undefined) return;
      state = await this.#deliver(channel, state, pending);
      left = batch?.left ?? left;
    } while ((await save(state)) && state.pending === undefined && left.size > 0);
  }

  async #deliver(channel: Channel, state: ChannelState, pending: Pending): Promise<ChannelState> {
    const { notice, marks, tries } = pending;
    let sent: Sent =
      this.#delivered.get(channel.name) === notice.id
        ? { delivery: { id: notice.id, at: this.#deps.clock.now(), title: notice.title, error: '', tries } }
        : await this.send(channel, notice);
    for (const plainer of tries > 1 ? plainerNotices(notice, languageOf(channel)) : [])
      if (sent.failure?.mayBeText) sent = await this.send(channel, plainer);
    const { delivery, failure } = sent;
    const after = withDelivery(state, { ...delivery, tries }, state.pending?.notice.id);
    if (failure !== undefined && failure.laterTo === undefined) {
      const delayMs = Math.max(retryDelayOf(tries), Math.min(failure.retryAfterMs ?? 0, maxRetryAfterMs));
      return { ...after, pending: { ...pending, retry: { at: delivery.at + delayMs, revision: channel.revision } } };
    }
    this.#delivered.set(channel.name, notice.id);
    const to = failure?.laterTo ?? [];
    if (to.length > 0)
      after.owed = [...(state.owed ?? []), { notice, to, tries, triedAt: delivery.at }].slice(-maxHistory);
    return { ...after, items: withTold(state.items, marks, notice.id, delivery.at), pending: undefined };
  }

  /** Sends a mail to the recipients that the server has put off. */
  async #sendOwed(channel: Channel, state: ChannelState, owed: OwedMail): Promise<ChannelState> {
    const { notice, to, tries } = owed;
    const { mail_to: all, mail_from: from } = channel.value;
    const value = {
      ...channel.value,
      mail_to: all.filter((each) => to.includes(each)),
      mail_from: from || (all[0] ?? ''),
    };
    const others = state.owed?.filter((each) => each !== owed) ?? [];
    if (value.mail_to.length === 0 || this.#deps.clock.now() - notice.at > maxOwedMs) return { ...state, owed: others };
    const { delivery, failure } = await this.send({ ...channel, value }, notice);
    const again = failure ? [{ notice, to: failure.laterTo ?? to, tries: tries + 1, triedAt: delivery.at }] : [];
    const isPartial = state.failure?.isPartial !== false;
    return { ...withDelivery(state, { ...delivery, tries: tries + 1, isPartial }), owed: [...again, ...others] };
  }

  /** Words a batch. A notice that tells the same as the failed one keeps its id, since that may have arrived. */
  #noticeOf(channel: Channel, batch: Batch, failed: Pending | undefined): Pending | undefined {
    if (batch.items.length === 0) return undefined;
    const [envelope, marks] = [this.envelope(channel), batch.items.map(markOf)];
    const id = failed !== undefined && isDeepStrictEqual(failed.marks, marks) ? failed.notice.id : envelope.id;
    const notice = wordNotice(batch, { ...envelope, id }, channel.value.format === 'alertmanager');
    return { notice, marks, tries: (failed?.tries ?? 0) + 1 };
  }
}
