import { readSecretLine } from '../../../config/secret-line.ts';
import { LtsError } from '../../../errors/lts-error.ts';
import type { Logger } from '../../../log/logger.ts';
import { type Clock, systemClock } from '../../../time/clock.ts';
import { withDeadline } from '../../../time/deadline.ts';
import { checkCandidate, maxDocumentWatches } from '../../limits.ts';
import { checkMember } from '../../member-codec.ts';
import type {
  Election,
  ElectionNode,
  Member,
  MemberKind,
  Registration,
  Registry,
  RegistryDocument,
  RegistryState,
  Subscription,
} from '../../registry.ts';
import { type DocumentWatch, ZooKeeperDocument } from './document.ts';
import { readQueue, ZooKeeperElection } from './election.ts';
import { Listeners } from '../../listeners.ts';
import { layoutOf } from './layout.ts';
import { MemberWatch } from './member-watch.ts';
import { OrphanSweep } from './orphan-sweep.ts';
import type { Resource, ResourceContext } from './resource.ts';
import { ZooKeeperRegistration } from './registration.ts';
import { parseConnect } from './servers.ts';
import { Session } from './session.ts';
import { checkZooKeeperTls } from './tls-relay.ts';

/** Maximum time for removing nodes one by one, in milliseconds. */
const closeTimeoutMs = 3_000;

export interface ZooKeeperRegistryOptions {
  /** The connection string `host:port,host:port`, optionally followed by a chroot path. */
  connect: string;
  /**
   * Folder with the certificates of the authorities (ca.crt) and, if the servers want one, the certificate of this node
   * (tls.crt, tls.key). With it, connections use TLS. Default: plain text.
   */
  tls?: string | undefined;
  /** File with user:password for the digest login. Default: no login, and nodes that are open to all. */
  login?: string | undefined;
  cluster: string;
  /**
   * The requested session timeout; the server grants 2 to 20 of its ticks. A dead process is noticed after this time.
   * Default 10,000.
   */
  sessionTimeoutMs?: number;
  /** Timeout of start() for the first contact, in milliseconds. Default 10,000. */
  startDeadlineMs?: number;
  /** Whether it continues to connect after start() has rejected. Default false: then it is closed. */
  keepTrying?: boolean;
  log: Logger;
  clock?: Clock;
  random?: () => number;
  /** Maximum requests before a connection is replaced, below 2^31 - 1. Default 2,000,000,000. */
  maxRequests?: number;
}

/** The registry on a ZooKeeper ensemble. */
export class ZooKeeperRegistry implements Registry {
  readonly kind = 'zookeeper';
  readonly #context: ResourceContext;
  readonly #session: Session;
  readonly #startDeadlineMs: number;
  readonly #keepTrying: boolean;
  readonly #resources = new Set<Resource>();
  readonly #orphanListeners: Listeners<string>;
  /** Folders in which this process has created ephemeral nodes. */
  readonly #folders = new Set<string>();
  readonly #sweep: OrphanSweep;
  readonly #memberWatches = new Map<MemberKind, MemberWatch>();
  #documentWatches = 0;

  constructor(options: ZooKeeperRegistryOptions) {
    const { servers, chroot } = parseConnect(options.connect);
    const clock = options.clock ?? systemClock;
    if (options.tls !== undefined) checkZooKeeperTls(options.tls, clock.now());
    this.#startDeadlineMs = options.startDeadlineMs ?? 10_000;
    this.#keepTrying = options.keepTrying ?? false;
    this.#session = new Session({
      servers,
      tls: options.tls,
      login: options.login === undefined ? undefined : readLogin(options.login),
      sessionTimeoutMs: options.sessionTimeoutMs ?? 10_000,
      maxRequests: options.maxRequests ?? 2_000_000_000,
      clock,
      log: options.log,
      random: options.random ?? Math.random,
    });
    this.#context = {
      layout: layoutOf(chroot, options.cluster),
      session: this.#session,
      clock,
      log: options.log,
      forget: (resource) => void this.#resources.delete(resource),
      onOrphan: (path) => {
        options.log.warn('registry.failed', {
          what: 'nothing used a node of this session any more; it was removed',
          path,
        });
        this.#orphanListeners.emit(path);
      },
    };
    this.#orphanListeners = new Listeners(options.log);
    this.#sweep = new OrphanSweep(this.#context, {
      folders: () => this.#folders,
      isClaimed: (path) => [...this.#resources].some((resource) => resource.claims?.(path)),
    });
    this.#resources.add(this.#sweep);
    this.#session.onPeriod((connection) => {
      for (const resource of this.#resources) resource.attach(connection);
    });
  }

  get state(): RegistryState {
    return this.#session.state;
  }

  onState(listener: (state: RegistryState) => void): Subscription {
    return this.#session.onState(listener);
  }

  onOrphan(listener: (path: string) => void): Subscription {
    return this.#orphanListeners.add(listener);
  }

  async start(): Promise<void> {
    try {
      await this.#session.start(this.#startDeadlineMs);
    } catch (error) {
      if (!this.#keepTrying) await this.close();
      throw error;
    }
  }

  register(member: Member): Registration {
    const registration = new ZooKeeperRegistration(this.#context, checkMember(member));
    this.#folders.add(this.#context.layout.members(member.kind));
    this.#keep(registration);
    return registration;
  }

  watchMembers(kind: MemberKind, listener: (members: readonly Member[]) => void): Subscription {
    let watch = this.#memberWatches.get(kind);
    if (watch === undefined) {
      watch = new MemberWatch(this.#context, kind);
      this.#memberWatches.set(kind, watch);
      this.#keep(watch);
    }
    return watch.subscribe(listener);
  }

  elect(name: string, candidateId: string): Election {
    const election = new ZooKeeperElection(this.#context, name, checkCandidate(candidateId));
    this.#folders.add(this.#context.layout.election(name));
    this.#keep(election);
    return election;
  }

  electionNodes(name: string): Promise<ElectionNode[]> {
    return readQueue(this.#context, name);
  }

  document(path: string): RegistryDocument {
    return new ZooKeeperDocument(this.#context, path, (watch) => this.#watchDocument(watch));
  }

  async close(): Promise<void> {
    const closing = Promise.all([...this.#resources].map(async (resource) => resource.close?.()));
    // The end of the session removes the remaining nodes.
    await withDeadline(closing, closeTimeoutMs, 'leaving ZooKeeper', this.#context.clock).catch(() => undefined);
    for (const watch of this.#memberWatches.values()) watch.stop();
    this.#sweep.stop();
    await this.#session.close();
    this.#resources.clear();
  }

  #watchDocument(watch: DocumentWatch): Subscription {
    if (this.#documentWatches >= maxDocumentWatches)
      throw new LtsError(
        'TOO_MANY_CALLS',
        `${maxDocumentWatches} documents are watched already: close some of the watches`,
      );
    this.#documentWatches++;
    this.#keep(watch);
    return {
      close: () => {
        if (!this.#resources.delete(watch)) return;
        this.#documentWatches--;
        watch.stop();
      },
    };
  }

  #keep(resource: Resource): void {
    if (this.#session.state === 'CLOSED') throw new LtsError('REGISTRY_UNAVAILABLE', 'the registry is closed');
    this.#resources.add(resource);
    resource.attach(this.#session.connection);
  }
}

function readLogin(file: string): Buffer {
  const line = readSecretLine('zookeeperLogin', file);
  if (/^[^:]+:./.test(line)) return Buffer.from(line);
  throw new LtsError('CONFIG_INVALID', `zookeeperLogin: ${file} must have the form user:password`);
}
