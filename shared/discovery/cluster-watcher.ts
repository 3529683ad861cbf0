import { isDeepStrictEqual } from 'node:util';
import type { ClientReadableStream, Metadata, ServiceError } from '@grpc/grpc-js';
import { connectionText } from '../errors/connection-text.ts';
import { reasonKey } from '../errors/grpc-status.ts';
import { messageOf } from '../errors/lts-error.ts';
import { contract } from '../grpc/contract.ts';
import type { ClusterMap__Output } from '../grpc/generated/lts/v1/ClusterMap.ts';
import type { WatchClusterResponse__Output } from '../grpc/generated/lts/v1/WatchClusterResponse.ts';
import { openStreamClient } from '../grpc/channel.ts';
import { saysAlone } from '../grpc/lone-server.ts';
import { firstResponseTimeoutMs } from '../grpc/options.ts';
import type { Logger } from '../log/logger.ts';
import type { Registry, Subscription } from '../registry/registry.ts';
import { backoffMs } from '../time/backoff.ts';
import { type Clock, systemClock, type Timer } from '../time/clock.ts';
import { isAddress, Routes } from './routes.ts';
import { TrackerSearch } from './tracker-search.ts';
import { UnreachedTrackers } from './unreached-trackers.ts';

/*
 * Keeps one WatchCluster stream to one live tracker and remembers the newest map.
 *
 * States: connecting (a stream is open, no map came yet; given up after `mapTimeoutMs`) → watching → waiting (the stream
 * is lost; the next tracker is tried after a back-off that grows while none answers) → connecting …
 *
 * The candidates are the trackers of the newest map, then those of the registry, then the given ones, each in turn.
 * A tracker that is cut off may show an old map: maps are compared by their version. When versions began anew, because
 * the registry was wiped or lives in the tracker, a map that is not newer but differs is taken after the stream has shown
 * nothing else for `settleMs`.
 *
 * A hint takes precedence over the map, but its tracker may have been the one that was behind, and the displaced owner that
 * it names may not know better either. So if no newer map follows a hint, another tracker is watched. If that has the same
 * map, the hints are dropped.
 *
 * A gateway that relays counts as the only tracker, and owns all groups for as long as it is watched.
 */

/** The sources of tracker addresses and the timeouts of a watcher. */
export interface ClusterWatcherOptions {
  /** host:port of known trackers. */
  trackers?: readonly string[];
  /** Lists live trackers, including later ones. */
  registry?: Pick<Registry, 'watchMembers'>;
  log: Logger;
  /** Folder with certificates and token. Undefined means plain text. */
  access?: string | undefined;
  clock?: Clock;
  /** Whether the addresses may be those of gateways. Default false. */
  acceptsRelay?: boolean;
  /** Usual timeout for the first map of a stream. Default 2,000 ms. */
  mapTimeoutMs?: number;
  /** Time for which a lower map version must persist to be accepted. Default 10,000 ms. */
  settleMs?: number;
}

/** Time in which the map is expected to catch up with a hint. */
const hintTimeoutMs = 3_000;
/** Version of the map that stands for a gateway. */
const relayVersion = -1;

interface Watch {
  address: string;
  call: ClientReadableStream<WatchClusterResponse__Output>;
  timer: Timer;
  /** Whether its response headers say that the only tracker runs there. */
  isAlone?: boolean;
  close(): void;
}

/** Tracks the live trackers and the owner of each node group. Starts at once; nothing here blocks or throws. */
export class ClusterWatcher {
  readonly #options: ClusterWatcherOptions;
  readonly #clock: Clock;
  readonly #routes = new Routes();
  readonly #listeners = new Set<() => void>();
  readonly #registrySubscription: Subscription | undefined;
  readonly #search: TrackerSearch;
  readonly #unreached: UnreachedTrackers;
  /** Tracker addresses from the registry. Undefined until it has reported them. */
  #registryAddresses: string[] | undefined;
  #watch: Watch | undefined;
  #watching = false;
  #retry: Timer | undefined;
  #tries = 0;
  /** Timeouts since the last map, by address. */
  readonly #timeouts = new Map<string, number>();
  #next = 0;
  /** The tracker to skip at the next connection. */
  #skippedAddress: string | undefined;
  #hintTimer: Timer | undefined;
  #doubtsHints = false;
  /** The address that has sent the last map, if the only tracker runs there. */
  #loneAddress: string | undefined;
  #onLoneTrackerDown: (() => void) | undefined;
  #closed = false;

  constructor(options: ClusterWatcherOptions) {
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#unreached = new UnreachedTrackers(this.#clock, options.access);
    this.#search = new TrackerSearch({
      log: options.log,
      clock: this.#clock,
      candidates: () => this.trackers,
      registry: () => this.#registryStatus(),
    });
    this.#search.begin();
    this.#registrySubscription = options.registry?.watchMembers('job-tracker', (members) => {
      this.#registryAddresses = members.map(({ address }) => address).filter(isAddress);
      this.#emit();
      if (this.#watch === undefined) this.#connect();
    });
    this.#connect();
  }

  /** The newest map; undefined before the first. */
  get map(): ClusterMap__Output | undefined {
    return this.#routes.map;
  }

  /** Version of the newest map; 0 before the first. */
  get mapVersion(): number {
    return this.#routes.map?.version ?? 0;
  }

  /** Whether the routes lead to a gateway that relays. */
  get relays(): boolean {
    return this.mapVersion === relayVersion;
  }

  /** Whether a tracker answers right now. */
  get connected(): boolean {
    return this.#watching;
  }

  /** The tried addresses with their failures, for messages, while no tracker answers. */
  get tried(): readonly string[] {
    return this.#search.tried;
  }

  /** host:port of all trackers that may be tried, the live ones first. */
  get trackers(): string[] {
    return [
      ...new Set([...this.#routes.addresses, ...(this.#registryAddresses ?? []), ...(this.#options.trackers ?? [])]),
    ];
  }

  /** host:port of the trackers in the map; before the first map, of all that may be tried. */
  get live(): readonly string[] {
    return this.#routes.addresses.length > 0 ? this.#routes.addresses : this.trackers;
  }

  /** host:port of the group's owner; undefined while it is not known or there is none. */
  ownerOf(nodeGroup: string): string | undefined {
    return this.#routes.ownerOf(nodeGroup);
  }

  /** Remembers the owner that a NOT_OWNER or a Drain named, until a newer map comes. Empty or malformed ones are ignored. */
  recordOwner(nodeGroup: string, address: string): void {
    if (!this.#routes.recordOwner(nodeGroup, address)) return;
    this.#hintTimer ??= this.#clock.after(hintTimeoutMs, () => this.#doubtHints(), { unref: true });
    this.#emit();
  }

  /** Forgets the hint to a tracker that is alive but is not the owner. */
  forgetOwner(address: string): void {
    this.#routes.forgetHints(address);
  }

  /**
   * Records that a tracker does not respond: forgets the NOT_OWNER hints to it, and watches another tracker if there is
   * one. A frozen tracker keeps its streams open and would long hide that it was replaced.
   */
  recordUnreachable(address: string): void {
    this.#routes.forgetHints(address);
    if (this.#watch?.address === address) this.#watchAnother('it does not answer calls');
  }

  /** Called after the routes or the trackers changed, and when a tracker answers again. */
  onChange(listener: () => void): Subscription {
    const own = (): void => listener();
    this.#listeners.add(own);
    return { close: () => void this.#listeners.delete(own) };
  }

  /** Sets the listener for each refused connection to the only tracker. Until it is back, no job goes to another worker. */
  onLoneTrackerDown(listener: () => void): void {
    this.#onLoneTrackerDown = listener;
  }

  close(): void {
    this.#closed = true;
    this.#unreached.close();
    this.#search.end();
    this.#registrySubscription?.close();
    this.#retry?.cancel();
    this.#hintTimer?.cancel();
    this.#watch?.close();
    this.#watch = undefined;
    this.#watching = false;
    this.#listeners.clear();
  }

  #watchAnother(why: string): void {
    if (this.#watch === undefined || !this.#watching || this.trackers.length < 2) return;
    this.#skippedAddress = this.#watch.address;
    this.#onStreamLost(this.#watch, why);
  }

  #doubtHints(): void {
    this.#hintTimer = undefined;
    this.#doubtsHints = this.#routes.hasHints;
    if (this.#doubtsHints) this.#watchAnother('a tracker names another owner than its map');
  }

  #connect(): void {
    if (this.#closed || this.#watch !== undefined) return;
    this.#retry?.cancel();
    const candidates = this.trackers.filter((each) => each !== this.#skippedAddress);
    this.#skippedAddress = undefined;
    const address = candidates[this.#next++ % Math.max(candidates.length, 1)];
    if (address === undefined) return;
    try {
      this.#watch = this.#open(address);
    } catch (error) {
      this.#options.log.warn('stream.lost', { stream: 'WatchCluster', address, error });
      this.#search.failed(address, messageOf(error));
      this.#retryLater();
    }
  }

  #open(address: string): Watch {
    const client = openStreamClient(contract.ClusterService, address, this.#options.access);
    const call = client.watchCluster({ accepts_relay: this.#options.acceptsRelay ?? false });
    const timeouts = this.#timeouts.get(address) ?? 0;
    const timeoutMs = firstResponseTimeoutMs(this.#options.mapTimeoutMs ?? 2_000, timeouts);
    const watch: Watch = {
      address,
      call,
      timer: this.#clock.after(timeoutMs, () => {
        this.#timeouts.set(address, timeouts + 1);
        this.#onStreamLost(watch, `no answer within ${timeoutMs} ms`);
      }),
      close: () => {
        watch.timer.cancel();
        call.cancel();
        client.close();
      },
    };
    call.on('data', (response: WatchClusterResponse__Output) => this.#take(watch, response));
    call.on('metadata', (headers: Metadata) => (watch.isAlone = saysAlone(headers, address)));
    call.on('error', (error) => {
      if (address === this.#loneAddress && isRefusal(error)) this.#onLoneTrackerDown?.();
      this.#onStreamLost(watch, endReason(error));
    });
    call.on('end', () => this.#onStreamLost(watch, 'the tracker ended the stream'));
    return watch;
  }

  #take(watch: Watch, { map: sent, relays }: WatchClusterResponse__Output): void {
    const map = relays ? relayMap(watch.address) : sent;
    if (this.#watch !== watch || map === null) return;
    watch.timer.cancel();
    // Another address may be that of a standby, which takes over.
    const isOnlyAddress = this.#options.trackers?.length === 1;
    this.#loneAddress = watch.isAlone && isOnlyAddress ? watch.address : undefined;
    const known = this.#routes.map;
    if (known === undefined || map.version > known.version || (relays && !this.#watching)) this.#setMap(map);
    else if (!isDeepStrictEqual(map, known))
      watch.timer = this.#clock.after(this.#options.settleMs ?? 10_000, () => this.#apply(map), { unref: true });
    else if (this.#doubtsHints) this.#setMap(map);
    else if (this.#watching) return;
    const outage = this.#search.end();
    if (!this.#watching)
      this.#options.log.info('stream.connected', {
        stream: 'WatchCluster',
        address: watch.address,
        version: map.version,
        ...outage,
      });
    this.#watching = true;
    this.#tries = 0;
    this.#timeouts.clear();
    this.#emit();
  }

  #apply(map: ClusterMap__Output): void {
    this.#setMap(map);
    this.#emit();
  }

  #setMap(map: ClusterMap__Output): void {
    this.#routes.take(map);
    this.#unreached.follow(map);
    this.#hintTimer?.cancel();
    [this.#hintTimer, this.#doubtsHints] = [undefined, false];
  }

  #onStreamLost(watch: Watch, why: string): void {
    if (this.#watch !== watch) return;
    watch.close();
    this.#watch = undefined;
    // Any other tracker can replace this one. The search warns if none does.
    this.#options.log[this.#watching ? 'info' : 'debug']('stream.lost', {
      stream: 'WatchCluster',
      address: watch.address,
      why,
    });
    if (this.#watching) this.#search.begin();
    this.#search.failed(watch.address, why);
    this.#watching = false;
    this.#routes.forgetHints(watch.address);
    this.#retryLater();
  }

  /** Schedules the next try. All candidates are tried quickly once before the backoff grows. */
  #retryLater(): void {
    if (this.#closed) return;
    const rounds = Math.floor(this.#tries++ / Math.max(this.trackers.length, 1));
    this.#retry = this.#clock.after(backoffMs(rounds, 50, 2_000), () => this.#connect());
  }

  #registryStatus(): string | undefined {
    if (this.#options.registry === undefined) return undefined;
    if (this.#registryAddresses === undefined) return 'the registry (ZooKeeper) has not answered yet';
    return this.#registryAddresses.length === 0
      ? 'the registry (ZooKeeper) has no JobTracker of this cluster'
      : undefined;
  }

  #emit(): void {
    for (const listener of this.#listeners) {
      try {
        listener();
      } catch (error) {
        this.#options.log.error('registry.failed', { what: 'a listener of the cluster map threw', error });
      }
    }
  }
}

/** The map in which a gateway owns everything. Every map of a tracker is newer. */
function relayMap(address: string): ClusterMap__Output {
  return {
    version: relayVersion,
    partitions: 1,
    trackers: [{ node_id: address, address, leader: false }],
    owners: [{ partition: 0, node_id: address }],
  };
}

/** Whether nothing listens at the called address. The error of a server has a reason. */
function isRefusal({ details, metadata }: Partial<ServiceError>): boolean {
  return details?.includes('ECONNREFUSED') === true && metadata?.get(reasonKey).length === 0;
}

function endReason(error: Error): string {
  return connectionText((error as Partial<ServiceError>).details ?? messageOf(error));
}
