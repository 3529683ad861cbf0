import { LtsError } from '../../../../../shared/errors/lts-error.ts';
import type { Logger } from '../../../../../shared/log/logger.ts';
import { Listeners } from '../../../../../shared/registry/listeners.ts';
import { compareMembers, decodeMember } from '../../../../../shared/registry/member-codec.ts';
import { oneTimeEvent } from '../../../../../shared/one-time-event.ts';
import type {
  Election,
  Member,
  MemberKind,
  Registration,
  Subscription,
} from '../../../../../shared/registry/registry.ts';

export const memberList = (kind: MemberKind): string => `members/${kind}`;
export const electionList = (name: string): string => `elections/${name}`;

/** Decodes members in their order. Invalid ones are left out and passed to `onInvalid`. */
export function membersOf(rows: readonly { data: string }[], onInvalid?: (error: unknown) => void): Member[] {
  const decode = ({ data }: { data: string }): Member[] => {
    try {
      return [decodeMember(Buffer.from(data))];
    } catch (error) {
      onInvalid?.(error);
      return [];
    }
  };
  return rows.flatMap(decode).toSorted(compareMembers);
}

/** An entry of this session, as the last beat has shown it. */
export interface OwnEntry {
  /** Its number. Undefined if it is not stored, or removed. */
  sequence(): number | undefined;
  /** Whether it is the first of its list, while the lease is good. */
  isFirst(): boolean;
  remove(): Promise<void>;
}

export class PostgresRegistration implements Registration {
  readonly member: Member;
  readonly #entry: OwnEntry;
  readonly #ready = oneTimeEvent();

  constructor(member: Member, entry: OwnEntry) {
    this.member = member;
    this.#entry = entry;
  }

  get registered(): boolean {
    return this.#entry.sequence() !== undefined;
  }

  ready(): Promise<void> {
    return this.#ready.promise;
  }

  settle(): void {
    if (this.registered) this.#ready.resolve();
  }

  close(): Promise<void> {
    this.#ready.reject(new LtsError('CANCELLED', `registration of ${this.member.nodeId} was closed`));
    return this.#entry.remove();
  }
}

export class PostgresElection implements Election {
  readonly name: string;
  readonly candidateId: string;
  readonly #entry: OwnEntry;
  readonly #listeners: Listeners<boolean>;
  #announced = false;

  constructor(name: string, candidateId: string, entry: OwnEntry, log: Logger) {
    this.name = name;
    this.candidateId = candidateId;
    this.#entry = entry;
    this.#listeners = new Listeners(log);
  }

  get leading(): boolean {
    return this.#entry.isFirst();
  }

  get sequence(): number | undefined {
    return this.#entry.sequence();
  }

  onChange(listener: (leading: boolean) => void): Subscription {
    this.settle();
    const subscription = this.#listeners.add(listener);
    if (this.#announced) this.#listeners.call(listener, true);
    return subscription;
  }

  settle(): void {
    if (this.#announced === this.leading) return;
    this.#announced = !this.#announced;
    this.#listeners.emit(this.#announced);
  }

  close(): Promise<void> {
    const removed = this.#entry.remove();
    this.settle();
    return removed;
  }
}
