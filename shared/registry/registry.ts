/**
 * The current state of the registry:
 * - CONNECTED: the session is good and answers.
 * - SUSPENDED: it does not answer, or this process was too slow to know; nobody is evicted yet and nobody may lead.
 * - LOST: there is no session, or it must be taken for ended; registrations are renewed in the next one. Also the state
 *   before the first connection.
 * - LOCAL: a registry inside this process, always good.
 * - CLOSED: permanently closed by its owner.
 */
export type RegistryState = 'CONNECTED' | 'SUSPENDED' | 'LOST' | 'LOCAL' | 'CLOSED';

/** Whether members, leaders and documents may be trusted as they are shown. */
export function isGood(state: RegistryState): boolean {
  return state === 'CONNECTED' || state === 'LOCAL';
}

/** The registries of JobTrackers. With `none`, one tracker works alone. */
export const registryKinds = ['none', 'zookeeper', 'postgres'] as const;
export type RegistryKind = (typeof registryKinds)[number];

/** The services that announce themselves. */
export const memberKinds = ['job-tracker', 'job-client', 'task-tracker'] as const;
export type MemberKind = (typeof memberKinds)[number];

/** A live process. Data from other processes is checked for form and size and never trusted. */
export interface Member {
  kind: MemberKind;
  nodeId: string;
  /** Id of the process start, so that an address which comes back is a new member. */
  incarnation: string;
  /** The node group. Empty for services without one. */
  nodeGroup: string;
  /** host:port of its gRPC server; empty when it has none. */
  address: string;
  version: string;
  /** Start time in milliseconds since 1970 UTC, by the member's own clock. For display only. */
  startedAt: number;
  /** Version of a tracker's time zone rules. */
  tzdata?: string | undefined;
  /** Whether callers of its server need TLS and a token. Missing if they need none. */
  tls?: 'required' | 'optional' | undefined;
}

/** A subscription, whose listener is called until it is closed. */
export interface Subscription {
  close(): void;
}

/** A member that this process keeps registered, through every lost session, until it is closed. */
export interface Registration {
  readonly member: Member;
  /** Whether it was in the registry at the last check, in the current session. */
  readonly registered: boolean;
  /** Resolves when it is registered for the first time; rejects with CANCELLED when it is closed before. */
  ready(): Promise<void>;
  /**
   * Removes it. Resolves when it is gone, or at once while the registry is unreachable (it is then removed at the next
   * contact).
   */
  close(): Promise<void>;
}

/** A candidate of an election. */
export interface Election {
  readonly name: string;
  readonly candidateId: string;
  /** Whether this process may act as leader now. Each read checks the clock. */
  readonly leading: boolean;
  /**
   * Number of the candidate's place in the queue. A later leader has a greater one. It distinguishes leaders but is no
   * fence, because it starts again when the registry's data is wiped. Undefined without a place.
   */
  readonly sequence: number | undefined;
  /** Called at each change of `leading`, and once at the beginning when it leads already. */
  onChange(listener: (leading: boolean) => void): Subscription;
  /** Leaves the queue. Resolves when the place is gone, or at once while the registry is unreachable. */
  close(): Promise<void>;
}

/** A place in the queue of an election. */
export interface ElectionNode {
  candidateId: string;
  sequence: number;
}

/**
 * The data of a document with its version, 1 or more. A document above the size limit, which LTS never writes, is
 * returned without its data.
 */
export interface DocumentValue {
  data: Uint8Array;
  version: number;
}

/** A small shared value that changes by compare-and-set. */
export interface RegistryDocument {
  readonly path: string;
  /**
   * Reads the value, or null if there is none. Rejects with REGISTRY_UNAVAILABLE while the registry does not answer.
   */
  read(): Promise<DocumentValue | null>;
  /**
   * Replaces exactly the expected version, or creates, and returns the new version. VERSION_CONFLICT when another was
   * faster; INVALID_ARGUMENT above the size limit; REGISTRY_UNAVAILABLE when the outcome is not known: read again.
   */
  write(data: Uint8Array, expected: number | 'create'): Promise<number>;
  /** Calls with the value as soon as it is known, at each change that is seen (changes may coalesce), and after every reconnect when it differs. */
  watch(listener: (value: DocumentValue | null) => void): Subscription;
}

/**
 * The registry of live members, leaders and assignments. It is never the fence: that is the epoch in the store.
 *
 * No call waits for an unreachable registry: registrations, elections and watches take effect when it returns, and
 * reads and writes of documents are refused at once.
 */
export interface Registry {
  readonly kind: RegistryKind;
  /** The current state. Each read checks the clock. */
  readonly state: RegistryState;
  /** Called at each change, never with the state it had already. */
  onState(listener: (state: RegistryState) => void): Subscription;
  /** Resolves at the first good state; rejects with REGISTRY_UNAVAILABLE when its deadline passes before. */
  start(): Promise<void>;
  /** Keeps the member registered from now on. INVALID_ARGUMENT for a member with fields out of their bounds. */
  register(member: Member): Registration;
  /**
   * Calls with the whole list as soon as it is known, at each change, and after every reconnect when it differs. While
   * the registry is unreachable, the last known list stays valid.
   */
  watchMembers(kind: MemberKind, listener: (members: readonly Member[]) => void): Subscription;
  /** Takes part in the election from now on. */
  elect(name: string, candidateId: string): Election;
  /** The queue of an election in its order: the first leads. */
  electionNodes(name: string): Promise<ElectionNode[]>;
  /** Calls with the path of each orphaned node of this process that was removed. */
  onOrphan(listener: (path: string) => void): Subscription;
  /** A document by its path: names of letters, digits, `.`, `_`, `-`, separated by `/`. */
  document(path: string): RegistryDocument;
  /** Removes the registrations of this process and ends the session. Never rejects. */
  close(): Promise<void>;
}
