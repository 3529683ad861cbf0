import { LtsError } from '../../errors/lts-error.ts';
import { type Logger, silentLogger } from '../../log/logger.ts';
import { checkCandidate, checkDocumentPath, checkName } from '../limits.ts';
import { Listeners } from '../listeners.ts';
import { checkMember, compareMembers } from '../member-codec.ts';
import type {
  DocumentValue,
  Election,
  ElectionNode,
  Member,
  MemberKind,
  Registration,
  Registry,
  RegistryDocument,
  RegistryState,
  Subscription,
} from '../registry.ts';
import { LocalDocument } from './local-document.ts';
import { LocalElection, type LocalEntry, LocalRegistration } from './local-entries.ts';
import { LocalRegistryHub, type LocalSession } from './local-hub.ts';

/**
 * A registry inside one process, over a hub that several of them may share. For standalone use it is always LOCAL;
 * tests and simulations may suspend, resume and expire its session.
 */
export class LocalRegistry implements Registry, LocalSession {
  readonly kind = 'none';
  readonly #hub: LocalRegistryHub;
  readonly #log: Logger;
  readonly #states: Listeners<RegistryState>;
  readonly #entries = new Set<LocalEntry & { close(): Promise<void> }>();
  readonly #checks = new Set<() => void>();
  readonly #unwatch: () => void;
  #state: RegistryState = 'LOCAL';

  constructor(hub: LocalRegistryHub = new LocalRegistryHub(), log: Logger = silentLogger) {
    this.#hub = hub;
    this.#log = log;
    this.#states = new Listeners(log);
    this.#unwatch = hub.onChange(() => this.#refresh());
  }

  get state(): RegistryState {
    return this.#state;
  }

  onState(listener: (state: RegistryState) => void): Subscription {
    return this.#states.add(listener);
  }

  async start(): Promise<void> {
    this.#requireGood();
  }

  register(member: Member): Registration {
    const registration: LocalRegistration = new LocalRegistration(this.#hub, checkMember(member), () =>
      this.#entries.delete(registration),
    );
    return this.#keep(registration);
  }

  elect(name: string, candidateId: string): Election {
    const close = (): boolean => this.#entries.delete(election);
    const election: LocalElection = new LocalElection(
      this.#hub,
      checkName('election', name),
      checkCandidate(candidateId),
      this.#log,
      close,
    );
    return this.#keep(election);
  }

  async electionNodes(name: string): Promise<ElectionNode[]> {
    this.#requireGood();
    return this.#hub.queue(name).map(({ candidateId, sequence }) => ({ candidateId, sequence }));
  }

  watchMembers(kind: MemberKind, listener: (members: readonly Member[]) => void): Subscription {
    const read = (): Member[] => this.#hub.members(kind).toSorted(compareMembers);
    return this.#watch(read, (members) => JSON.stringify(members), listener);
  }

  /** There are no orphans, because everything is created in one step. */
  onOrphan(): Subscription {
    return { close: () => undefined };
  }

  document(path: string): RegistryDocument {
    checkDocumentPath(path);
    const watch = (listener: (value: DocumentValue | null) => void): Subscription =>
      this.#watch(
        () => this.#hub.document(path),
        (value) => `${value?.version}`,
        listener,
      );
    return new LocalDocument(this.#hub, path, () => this.#requireGood(), watch);
  }

  async close(): Promise<void> {
    for (const entry of this.#entries) await entry.close();
    // The end of the session removes the entries that could not leave by themselves.
    for (const entry of this.#entries) entry.leave();
    this.#unwatch();
    this.#checks.clear();
    this.#set('CLOSED');
  }

  /** Suspends the session. Registrations stay. */
  suspend(): void {
    if (this.#state === 'CLOSED') return;
    this.#set('SUSPENDED');
    for (const entry of this.#entries) entry.pause();
  }

  /** Resumes the session. */
  resume(): void {
    if (this.#state === 'CLOSED') return;
    this.#set('LOCAL');
    this.#refresh();
  }

  /** Ends the session. A new one begins in a later turn, unless it is suspended. */
  expire(): void {
    if (this.#state === 'CLOSED') return;
    const suspended = this.#state === 'SUSPENDED';
    this.#set('LOST');
    for (const entry of this.#entries) entry.leave();
    if (!suspended) setImmediate(() => this.#state === 'LOST' && this.resume());
  }

  #keep<E extends LocalEntry & { close(): Promise<void> }>(entry: E): E {
    this.#requireOpen();
    this.#entries.add(entry);
    if (this.#state === 'LOCAL') entry.enter();
    return entry;
  }

  #watch<T>(read: () => T, fingerprint: (value: T) => string, listener: (value: T) => void): Subscription {
    this.#requireOpen();
    const listeners = new Listeners<T>(this.#log);
    listeners.add(listener);
    let shown: string | undefined;
    const check = (): void => {
      if (this.#state !== 'LOCAL' || !this.#checks.has(check)) return;
      const value = read();
      const print = fingerprint(value);
      if (print === shown) return;
      shown = print;
      listeners.emit(value);
    };
    this.#checks.add(check);
    queueMicrotask(check);
    return { close: () => void this.#checks.delete(check) };
  }

  #refresh(): void {
    if (this.#state !== 'LOCAL') return;
    for (const entry of this.#entries) entry.enter();
    for (const check of this.#checks) check();
  }

  #set(state: RegistryState): void {
    if (this.#state === state) return;
    this.#state = state;
    this.#states.emit(state);
  }

  #requireOpen(): void {
    if (this.#state === 'CLOSED') throw new LtsError('REGISTRY_UNAVAILABLE', 'the registry is closed');
  }

  #requireGood(): void {
    if (this.#state !== 'LOCAL') throw new LtsError('REGISTRY_UNAVAILABLE', `the registry is ${this.#state}`);
  }
}
