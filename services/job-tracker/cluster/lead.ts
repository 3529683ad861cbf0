import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../shared/log/logger.ts';
import {
  type DocumentValue,
  type Election,
  isGood,
  type Member,
  type Registration,
  type Registry,
  type RegistryDocument,
  type RegistryState,
} from '../../../shared/registry/registry.ts';
import { tzdataDiffers } from '../../../shared/schedule/tzdata.ts';
import type { Clock } from '../../../shared/time/clock.ts';
import { type Assignment, type AssignedTracker, assign, newestPerNode, sameAssignment } from './assign.ts';
import { assignable, decodeAssignment, encodeAssignment } from './assignment-codec.ts';
import type { ClusterView } from './cluster-view.ts';
import type { DrainedNodes } from './drained-nodes.ts';

/** Callbacks for the owner of the partitions. */
export interface LeadEvents {
  /** This process owns exactly these partitions from now on. */
  assigned(partitions: readonly number[]): void;
}

/** The states of a tracker whose address no other reaches. `membership/address-check.ts` explains them. */
export const unreachedStates = ['doubted', 'unreachable', 'excluded'] as const;
export type UnreachedState = (typeof unreachedStates)[number];

export interface LeadSettings {
  member: Member;
  partitions: number;
  /** Whether several trackers share the partitions. */
  spread: boolean;
  /** Whether a tracker alone has lost the store (`store-reach.ts`). Default: none has. */
  isExcluded?(incarnation: string): boolean;
  /** Returns the state of a tracker whose address no other reaches. Default: all are reached. */
  unreachedState?(incarnation: string): UnreachedState | undefined;
}

const electionName = 'job-tracker';
const retryMs = 500;
/** Time during which trackers may register again after an outage ended all sessions. Until then nobody is displaced. */
const gatherMs = 2_000;

/**
 * Leader election and the assignment of partitions, through the registry.
 *
 * Every tracker registers itself (ephemeral) and stands in one election. The leader writes the assignment, a versioned
 * document that carries the leader's place in the election. A tracker with an older place than the document's leaves it
 * alone unless the election lists that place first; a write against another version fails and is decided again. All
 * trackers follow the document and own what it assigns to their node id and incarnation. An unreadable document changes
 * nothing and is written again. Drained nodes get nothing (`drained-nodes.ts`); a tracker that will leave announces it
 * there first, so that its partitions move while it still serves them.
 *
 * States: standing by → leading → standing by. Nothing here is a fence: an owner without a connection to the registry
 * continues until the store reports a higher epoch. While the registry is away nothing is assigned. An owner is
 * displaced only after its registration has ended, and after an outage only when it has had time to return.
 */
export class Lead {
  readonly #registry: Registry;
  readonly #events: LeadEvents;
  readonly #settings: LeadSettings;
  readonly #view: ClusterView;
  readonly #drained: DrainedNodes;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #document: RegistryDocument;
  #registration: Registration | undefined;
  #election: Election | undefined;
  #members: readonly Member[] = [];
  #current: { assignment: Assignment; version: number } | undefined;
  #known = false;
  #deciding = false;
  #again = false;
  #left = false;
  #wasLost = false;
  /** End of the time in which trackers may register again, in monotonic milliseconds. */
  #gathersUntil = 0;
  /** Incarnations whose duplicate node ids were logged. */
  #namesakes: ReadonlySet<string> = new Set();
  /** The last logged difference between the trackers' time zone rules. */
  #loggedTzdata: string | undefined;

  constructor(
    registry: Registry,
    events: LeadEvents,
    settings: LeadSettings,
    view: ClusterView,
    drained: DrainedNodes,
    clock: Clock,
    log: Logger,
  ) {
    this.#registry = registry;
    this.#events = events;
    this.#settings = settings;
    this.#view = view;
    this.#drained = drained;
    this.#clock = clock;
    this.#log = log;
    this.#document = registry.document('assignment');
  }

  get leading(): boolean {
    return this.#election?.leading ?? false;
  }

  /** Joins the election. */
  start(): void {
    this.#registration = this.#registry.register(this.#settings.member);
    this.#registration.ready().catch(() => undefined);
    this.#stand();
    this.#registry.watchMembers('job-tracker', (members) => {
      this.#members = assignable(members);
      this.#warnOfNamesakes();
      this.#compareTzdata();
      this.#view.versions = members;
      this.#decide();
    });
    this.#document.watch((value) => this.#follow(value));
    this.#registry.onState((state) => this.#logState(state));
  }

  /** Assigns the partitions again, after the drained or the excluded nodes have changed. */
  reassign(): void {
    if (this.#registration !== undefined && !this.#left) this.#stand();
    this.#decide();
  }

  /** Joins the election, or leaves it while this tracker is excluded. */
  #stand(): void {
    if (this.#settings.isExcluded?.(this.#settings.member.incarnation)) {
      if (this.#election !== undefined) this.#log.warn('lead.withdrawn', {});
      void this.#election?.close();
      this.#election = undefined;
    } else if (this.#election === undefined) {
      this.#election = this.#registry.elect(electionName, this.#settings.member.nodeId);
      this.#election.onChange((leading) => {
        this.#log.info(leading ? 'lead.gained' : 'lead.lost', { sequence: this.#election?.sequence });
        this.#decide();
      });
    }
  }

  /** Whether this incarnation is registered and no later one of its node is. */
  isLive(incarnation: string): boolean {
    return newestPerNode(this.#members).some((tracker) => tracker.incarnation === incarnation);
  }

  /** Asks the leader to move this tracker's partitions. Returns false if no other tracker could take them. */
  async announceLeave(): Promise<boolean> {
    const { nodeId, incarnation } = this.#settings.member;
    const others = newestPerNode(this.#members).filter(
      (tracker) =>
        tracker.incarnation !== incarnation &&
        !this.#drained.isLeaving(tracker.incarnation) &&
        this.#settings.unreachedState?.(tracker.incarnation) !== 'excluded',
    );
    if (others.length === 0) return false;
    await this.#drained.leaving(nodeId, incarnation, (each) => this.isLive(each));
    return true;
  }

  /** Returns the partitions that the newest known document assigns to this process. */
  assigned(): number[] {
    const { nodeId, incarnation } = this.#settings.member;
    const { trackers = [], owners = [] } = this.#current?.assignment ?? {};
    if (this.#left || !trackers.some((tracker) => tracker.nodeId === nodeId && tracker.incarnation === incarnation))
      return [];
    return owners.flatMap((owner, partition) => (owner === nodeId ? [partition] : []));
  }

  /** Leaves the cluster. The partitions, which must have been released, are assigned to others. */
  async leave(): Promise<void> {
    this.#left = true;
    await Promise.all([this.#registration?.close(), this.#election?.close()]);
  }

  /** An earlier start of this node that was just killed looks live too, for the session time. */
  #warnOfNamesakes(): void {
    const { nodeId, incarnation, address } = this.#settings.member;
    const namesakes = this.#members.filter((member) => member.nodeId === nodeId && member.incarnation !== incarnation);
    for (const other of namesakes) {
      if (this.#namesakes.has(other.incarnation)) continue;
      this.#log.warn('lead.same_name', {
        nodeId,
        address,
        other: other.address,
        why: 'another tracker with this node id is registered; unless it was just killed, give each its own --node-id',
      });
    }
    this.#namesakes = new Set(namesakes.map((member) => member.incarnation));
  }

  #compareTzdata(): void {
    const known = this.#members.flatMap(({ nodeId, incarnation, tzdata }) =>
      tzdata === undefined ? [] : [{ nodeId, incarnation, tzdata }],
    );
    this.#view.tzdata = new Map(known.map(({ incarnation, tzdata }) => [incarnation, tzdata]));
    const why = tzdataDiffers(known.map(({ nodeId, tzdata }) => [nodeId, tzdata]));
    if (why !== undefined && why !== this.#loggedTzdata) this.#log.warn('tzdata.apart', { why });
    this.#loggedTzdata = why;
  }

  #logState(state: RegistryState): void {
    if (state === 'LOST') this.#wasLost = true;
    if (!isGood(state) || !this.#wasLost) return;
    this.#wasLost = false;
    this.#gathersUntil = this.#clock.monotonic() + gatherMs;
    this.#clock.after(gatherMs, () => this.#decide(), { unref: true });
  }

  #follow(value: DocumentValue | null): void {
    this.#known = true;
    const assignment = value === null ? undefined : decodeAssignment(value.data);
    if (value !== null && assignment === undefined)
      this.#log.error('registry.failed', {
        error: new LtsError('INTERNAL', 'the assignment in the registry cannot be read; the leader writes a new one'),
      });
    if (value === null) this.#current = undefined;
    else if (assignment !== undefined) this.#current = { assignment, version: value.version };
    if (this.#current !== undefined) this.#view.update(this.#current.assignment, this.#current.version);
    this.#events.assigned(this.assigned());
    this.#decide();
  }

  /** Writes the assignment if it is outdated. Only the leader does this, one decision at a time. */
  #decide(): void {
    if (this.#deciding) {
      this.#again = true;
      return;
    }
    this.#deciding = true;
    this.#write()
      .catch((error: unknown) => {
        if (toLtsError(error).reason !== 'VERSION_CONFLICT')
          this.#log.warn('registry.failed', { operation: 'assign', error });
        this.#clock.after(retryMs, () => this.#decide(), { unref: true });
      })
      .finally(() => {
        this.#deciding = false;
        if (!this.#again) return;
        this.#again = false;
        this.#decide();
      });
  }

  async #write(): Promise<void> {
    const sequence = this.#election?.sequence;
    if (
      this.#left ||
      !this.leading ||
      sequence === undefined ||
      !this.#known ||
      !this.#drained.known ||
      this.#members.length === 0
    )
      return;
    const stored = await this.#document.read();
    const written = stored === null ? undefined : decodeAssignment(stored.data);
    const previous = stored === null ? undefined : (written ?? this.#current?.assignment);
    if (previous !== undefined && previous.leader.sequence > sequence && !(await this.#isFirst(sequence))) return;
    if (
      this.#clock.monotonic() < this.#gathersUntil &&
      previous?.trackers.some(({ incarnation }) => !this.isLive(incarnation))
    )
      return;
    const { partitions, member, spread } = this.#settings;
    const next = assign({
      leader: { nodeId: member.nodeId, sequence },
      members: this.#members,
      previous,
      partitions,
      spread,
      reluctance: (tracker) => this.#reluctance(tracker),
    });
    for (const tracker of next.trackers)
      if (this.#settings.unreachedState?.(tracker.incarnation) !== undefined) tracker.isUnreached = true;
    if (sameAssignment(written, next)) return;
    const version = await this.#document.write(encodeAssignment(next), stored?.version ?? 'create');
    const moved = next.owners.filter((owner, partition) => owner !== previous?.owners[partition]).length;
    this.#log.info('lead.assigned', { version, moved, trackers: next.trackers.length });
  }

  /** Trackers that have no store, cannot be reached or will leave get partitions last. */
  #reluctance({ nodeId, incarnation }: AssignedTracker): number {
    if (this.#settings.isExcluded?.(incarnation)) return 4;
    if (this.#settings.unreachedState?.(incarnation) === 'excluded') return 3;
    if (this.#drained.isLeaving(incarnation)) return 2;
    return this.#drained.has(nodeId) ? 1 : 0;
  }

  /**
   * Whether the election still shows this sequence number first. It is asked after the document was read: if a later
   * leader had written that, the number would be gone. So a document with a bogus number does not block the real
   * leader.
   */
  async #isFirst(sequence: number): Promise<boolean> {
    const [first] = await this.#registry.electionNodes(electionName);
    return first?.sequence === sequence && first.candidateId === this.#settings.member.nodeId;
  }
}
