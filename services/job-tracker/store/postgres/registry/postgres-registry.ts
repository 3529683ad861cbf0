import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../../../shared/log/logger.ts';
import {
  checkCandidate,
  checkDocumentPath,
  checkDocumentSize,
  checkExpected,
  checkName,
} from '../../../../../shared/registry/limits.ts';
import { Listeners } from '../../../../../shared/registry/listeners.ts';
import { checkMember, encodeMember } from '../../../../../shared/registry/member-codec.ts';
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
} from '../../../../../shared/registry/registry.ts';
import {
  electionList,
  memberList,
  membersOf,
  type OwnEntry,
  PostgresElection,
  PostgresRegistration,
} from './entries.ts';
import { type Beat, Session, type SessionOptions, type StoredEntry, type WantedEntry } from './session.ts';

/** A subscription. It reads from the last beat, and calls its listener if that differs from what it has shown. */
interface Watch {
  /** Path of its document, if it watches one. */
  path: string | undefined;
  /** Returns whether it has called. */
  show(): boolean;
}

/**
 * A condition that is always true, and limits the statement's wait for a row. Behind a pooler nothing else ends that
 * wait, so each write that was given up would keep a connection of the server.
 */
const limitLockWait = `set_config('lock_timeout', $4, true) <> ''`;

/** The registry in the tables of the store, which must have been opened once. session.ts describes the protocol. */
export class PostgresRegistry implements Registry {
  readonly kind = 'postgres';
  readonly #session: Session;
  readonly #log: Logger;
  readonly #lockTimeoutMs: number;
  readonly #own = new Map<WantedEntry, PostgresRegistration | PostgresElection>();
  readonly #watches = new Set<Watch>();
  /** The watched documents as beats have shown them. */
  readonly #documents = new Map<string, Beat['documents'][number]>();
  #entries: readonly StoredEntry[] = [];
  #keys = 0;

  constructor(options: SessionOptions) {
    this.#log = options.log;
    this.#lockTimeoutMs = Math.ceil(options.sessionTimeoutMs / 4);
    this.#session = new Session(options, {
      wanted: () => ({ entries: [...this.#own.keys()], versions: this.#knownVersions() }),
      take: (beat) => this.#take(beat),
      settle: () => this.#own.forEach((own) => own.settle()),
    });
  }

  get state(): RegistryState {
    return this.#session.state;
  }

  onState(listener: (state: RegistryState) => void): Subscription {
    return this.#session.states.add(listener);
  }

  start(): Promise<void> {
    return this.#session.start();
  }

  register(member: Member): Registration {
    const data = encodeMember(member).toString();
    return this.#keep(memberList(member.kind), data, (entry) => new PostgresRegistration(checkMember(member), entry));
  }

  elect(name: string, candidateId: string): Election {
    return this.#keep(
      electionList(checkName('election', name)),
      checkCandidate(candidateId),
      (entry) => new PostgresElection(name, candidateId, entry, this.#log),
    );
  }

  electionNodes(name: string): Promise<ElectionNode[]> {
    return this.#session.query<ElectionNode>(
      'SELECT data AS "candidateId", sequence FROM lts.registry_entry WHERE list = $1 ORDER BY sequence',
      [electionList(name)],
    );
  }

  watchMembers(kind: MemberKind, listener: (members: readonly Member[]) => void): Subscription {
    const onInvalid = (error: unknown): void => this.#log.warn('registry.failed', { operation: 'members', error });
    return this.#watch(
      undefined,
      () => this.#entries.filter(({ list }) => list === memberList(kind)).map(({ data }) => ({ data })),
      (rows) => listener(membersOf(rows, onInvalid)),
    );
  }

  /** There are no orphans, because each beat stores all entries of its session. */
  onOrphan(): Subscription {
    return { close: () => undefined };
  }

  document(path: string): RegistryDocument {
    checkDocumentPath(path);
    const select = 'SELECT data, version FROM lts.registry_document WHERE path = $1';
    return {
      path,
      read: async () => (await this.#session.query<DocumentValue>(select, [path]))[0] ?? null,
      write: (data, expected) => this.#write(path, data, expected),
      watch: (listener) =>
        this.#watch(
          path,
          () => this.#documents.get(path),
          ({ data, version }) => listener(data === null ? null : { data: Buffer.from(data, 'base64'), version }),
        ),
    };
  }

  async close(): Promise<void> {
    const closed = this.#session.close();
    this.#watches.clear();
    await Promise.all([...this.#own.values()].map((own) => own.close()));
    await closed;
  }

  async #write(path: string, data: Uint8Array, expected: number | 'create'): Promise<number> {
    checkDocumentSize(path, data);
    checkExpected(path, expected);
    const [written] = await this.#session.query<{ version: number }>(
      expected === 'create'
        ? `INSERT INTO lts.registry_document (path, data, version) SELECT $1::text, $2::bytea, $3::bigint WHERE ${limitLockWait} ON CONFLICT DO NOTHING RETURNING version`
        : `UPDATE lts.registry_document SET data = $2, version = $3 WHERE path = $1 AND version = $3::bigint - 1 AND ${limitLockWait} RETURNING version`,
      [path, Buffer.from(data), expected === 'create' ? 1 : expected + 1, this.#lockTimeoutMs],
    );
    void this.#session.beatSoon();
    if (written !== undefined) return written.version;
    const why = expected === 'create' ? 'exists' : `does not have version ${expected}`;
    throw new LtsError('VERSION_CONFLICT', `document ${path} ${why}: read again`);
  }

  #keep<T extends PostgresRegistration | PostgresElection>(list: string, data: string, make: (own: OwnEntry) => T): T {
    this.#requireOpen();
    const wanted = { key: ++this.#keys, list, data };
    const isOwn = (entry: StoredEntry | undefined): boolean =>
      entry?.session === this.#session.id && entry.key === wanted.key && this.#own.has(wanted);
    const own = make({
      sequence: () => (this.state === 'LOST' ? undefined : this.#entries.find(isOwn)?.sequence),
      isFirst: () => this.state === 'CONNECTED' && isOwn(this.#entries.find((entry) => entry.list === list)),
      remove: () => {
        this.#own.delete(wanted);
        return this.#session.beatSoon();
      },
    });
    this.#own.set(wanted, own);
    void this.#session.beatSoon();
    return own;
  }

  #watch<T>(path: string | undefined, read: () => T | undefined, listener: (value: T) => void): Subscription {
    this.#requireOpen();
    const listeners = new Listeners<T>(this.#log);
    listeners.add(listener);
    let shown: string | undefined;
    const show = (): boolean => {
      const value = read();
      const text = JSON.stringify(value);
      if (value === undefined || text === shown) return false;
      shown = text;
      listeners.emit(value);
      return true;
    };
    const watch = { path, show };
    this.#watches.add(watch);
    void this.#session.beatSoon();
    return { close: () => void this.#watches.delete(watch) };
  }

  /** After an interruption no version counts as known: a standby that took over may have given it to other data. */
  #knownVersions(): Record<string, number> {
    const paths = new Set([...this.#watches].flatMap(({ path }) => path ?? []));
    for (const path of this.#documents.keys())
      if (!paths.has(path) || this.state !== 'CONNECTED') this.#documents.delete(path);
    return Object.fromEntries([...paths].map((path) => [path, this.#documents.get(path)?.version ?? -1]));
  }

  #take({ entries, documents }: Beat): boolean {
    this.#entries = entries;
    for (const document of documents) this.#documents.set(document.path, document);
    // Members come first, so that an assignment is judged by the trackers of the same moment.
    const watches = [...this.#watches].toSorted((a, b) => Number(a.path !== undefined) - Number(b.path !== undefined));
    return watches.filter((watch) => this.#watches.has(watch) && watch.show()).length > 0;
  }

  #requireOpen(): void {
    if (this.state === 'CLOSED') throw new LtsError('REGISTRY_UNAVAILABLE', 'the registry is closed');
  }
}
