/**
 * Sends the notices of the cluster. The owner of partition 0 does so after each round of its problem watch. The state of
 * each channel is a document under the fence of that partition, so a successor goes on where its predecessor stopped.
 */
import { isWebhook } from '../../../../shared/catalog/channel.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { Channel__Output } from '../../../../shared/grpc/generated/lts/v1/Channel.ts';
import type { SentNotice } from '../../../../shared/grpc/generated/lts/v1/SentNotice.ts';
import type { Catalog } from '../../store/catalog/catalog.ts';
import { channelStates } from '../problems/documents.ts';
import type { ShownProblem } from '../problems/overview.ts';
import type { ProblemWatch } from '../problems/problem-watch.ts';
import { rulesOf } from '../problems/rules.ts';
import type { OwnedGroups } from '../../core/queue/owned-groups.ts';
import { Outage, type OutageDeps } from './outage.ts';
import { Route } from './routing.ts';
import {
  type Channel,
  type ChannelState,
  type Delivery,
  newState,
  Sender,
  type SenderDeps,
  withDelivery,
} from './tell-channel.ts';
import { testNotice } from './word-notice.ts';

export interface AlertDeps extends SenderDeps, OutageDeps {
  catalog: Catalog;
  groups: Pick<OwnedGroups, 'hasChores' | 'partitions'>;
  problems: Pick<ProblemWatch, 'overview' | 'isComplete'>;
}

/** Wait after a takeover, in which the former sender's last request ends and the other owners report. */
const successorWaitMs = 15_000;
/** Maximum age of the store's confirmation of the ownership when a request begins. A paused sender must stay silent. */
const maxUnconfirmedMs = 5_000;
/** Minimum distance between two notices of a channel, which keeps it within the limits of chat services. */
const minDistanceMs = 9_000;
const heartbeatMs = 55_000;
const silenceKeptMs = 86_400_000;

export class Alerts {
  readonly #deps: AlertDeps;
  readonly sender: Sender;
  readonly #outage: Outage;
  /** The names of the work that is going on. A channel that hangs delays no other. */
  readonly #running = new Set<string>();
  /** Monotonic time of the last turn of each channel. */
  readonly #turnAt = new Map<string, number>();
  #takenAt = Infinity;

  constructor(deps: AlertDeps) {
    this.#deps = deps;
    this.sender = new Sender(deps);
    this.#outage = new Outage(deps, this.sender);
  }

  adopted(partition: number): void {
    if (partition === 0) this.#takenAt = this.#deps.clock.monotonic();
  }

  /** Sends what is due. */
  round(): void {
    const { catalog, groups, problems: watch, clock } = this.#deps;
    const channels = [...catalog.entries('channel').values()];
    const rules = channels.length === 0 ? [] : rulesOf(catalog);
    const routes = channels
      .filter(({ value }) => value.format !== 'heartbeat')
      .map((channel) => [channel, new Route(channel.name, rules)] as const);
    const problems = channels.length === 0 ? [] : watch.overview().problems;
    const away = problems.find(({ kind }) => kind === 'STORE_AWAY');
    this.#start('outage', () => this.#outage.round(routes, away, groups.hasChores));
    if (away !== undefined) return;
    this.#start('tidy', () => this.#tidy());
    if (!groups.hasChores || clock.monotonic() - this.#takenAt < successorWaitMs) return;
    for (const [channel, route] of routes)
      this.#turn(channel, minDistanceMs, () => this.#tell(channel, route, problems));
    const used = [...new Set(rules.flatMap(({ to }) => to))];
    const failures = used.map((name) => catalog.documents<ChannelState>(channelStates).get(name)?.value.failure);
    const isMute = used.length > 0 && failures.every((failure) => failure && !failure.isPartial);
    for (const channel of watch.isComplete && !isMute ? channels : [])
      if (channel.value.format === 'heartbeat') this.#turn(channel, heartbeatMs, () => this.#beat(channel));
  }

  /** Sends a test notice, and returns why it was not delivered, or ''. Throws NOT_FOUND. */
  async test(name: string): Promise<string> {
    const channel = await this.#deps.catalog.find<Channel__Output>('channel', name.replaceAll('\0', ''));
    if (channel === undefined)
      throw new LtsError('NOT_FOUND', `there is no channel ${quoted(name)}; see "lts channel list"`);
    const notice = testNotice(this.sender.envelope(channel));
    const { delivery } = await this.sender.send(channel, notice);
    // The test must not leave an incident open.
    if (delivery.error === '' && isWebhook(channel.value.format)) {
      const { id, at } = this.sender.envelope(channel);
      const items = notice.items.map((item) => ({ ...item, solvedAt: at }));
      await this.sender.send(channel, { ...notice, id, level: 'solved', items });
    }
    await this.#record(name, delivery).catch(() => undefined);
    return delivery.error;
  }

  /** Returns the last deliveries of all channels, the newest first. */
  notices(): SentNotice[] {
    return [...this.#deps.catalog.documents<ChannelState>(channelStates).values()]
      .flatMap(({ name, value }) =>
        value.history.map(({ id, isPartial: _isPartial, ...delivery }) => ({
          ...delivery,
          notice_id: id,
          channel: name,
        })),
      )
      .toSorted((a, b) => b.at - a.at);
  }

  async #tell(channel: Channel, route: Route, problems: readonly ShownProblem[]): Promise<void> {
    const { catalog, groups, clock } = this.#deps;
    const owned = groups.partitions.get(0);
    if (owned === undefined) return;
    let stored = catalog.documents<ChannelState>(channelStates).get(channel.name);
    await this.sender.tell(channel, stored?.value ?? newState, route, problems, async (state) => {
      stored = await catalog.put(channelStates, channel.name, state, stored, owned);
      return stored !== undefined && groups.hasChores && clock.monotonic() - owned.confirmedAt < maxUnconfirmedMs;
    });
  }

  /** Calls a heartbeat channel. Only a change between success and failure is recorded. */
  async #beat(channel: Channel): Promise<void> {
    const notice = { ...testNotice(this.sender.envelope(channel)), title: 'Heartbeat', items: [] };
    const { delivery } = await this.sender.send(channel, notice);
    const [last] = this.#deps.catalog.documents<ChannelState>(channelStates).get(channel.name)?.value.history ?? [];
    if (last?.error !== delivery.error) await this.#record(channel.name, delivery);
  }

  /** Adds a delivery to the history of a channel. Returns false if its state was changed meanwhile. */
  async #record(channel: string, delivery: Delivery): Promise<boolean> {
    const { catalog } = this.#deps;
    const stored = await catalog.find<ChannelState>(channelStates, channel);
    return (
      (await catalog.put(channelStates, channel, withDelivery(stored?.value ?? newState, delivery), stored)) !==
      undefined
    );
  }

  /** Records the notices of an outage, and deletes old silences and the states of deleted channels. */
  async #tidy(): Promise<void> {
    const { catalog, groups, clock } = this.#deps;
    const { unrecorded } = this.#outage;
    for (const [key, { channel, delivery }] of unrecorded)
      if (await this.#record(channel, delivery)) unrecorded.delete(key);
    if (!groups.hasChores) return;
    const silences = [...catalog.entries('silence').values()].filter(
      ({ value }) => clock.now() - value.until > silenceKeptMs,
    );
    const states = [...catalog.documents(channelStates).values()].filter(
      ({ name }) => !catalog.entries('channel').has(name),
    );
    for (const entry of [...silences, ...states]) await catalog.delete(entry);
  }

  #turn({ name }: Channel, distanceMs: number, work: () => Promise<void>): void {
    const now = this.#deps.clock.monotonic();
    if (now - (this.#turnAt.get(name) ?? -Infinity) < distanceMs) return;
    this.#turnAt.set(name, now);
    this.#start(`channel ${name}`, work);
  }

  #start(name: string, work: () => Promise<void>): void {
    if (this.#running.has(name)) return;
    this.#running.add(name);
    work()
      .catch((error: unknown) => this.#deps.log.warn('store.failed', { operation: 'alerts', error }))
      .finally(() => this.#running.delete(name));
  }
}
