import { forward } from '../../../services/job-tracker/store/common/facets.ts';
import type {
  SessionLimits,
  SessionRow,
  UsedSession,
  UserRow,
  UserStore,
} from '../../../services/job-tracker/store/user-store.ts';

type Sync<T> = { [K in keyof T]: T[K] extends (...args: infer A) => Promise<infer R> ? (...args: A) => R : never };

/** Users and their sessions, in memory. */
export class MemoryUsers implements Sync<UserStore> {
  readonly #users = new Map<string, UserRow>();
  readonly #sessions = new Map<string, SessionRow>();
  #key = '';

  keepKey(key: string): string {
    return (this.#key ||= key);
  }

  findUser(name: string): UserRow | undefined {
    return this.#users.get(name);
  }

  listUsers(): UserRow[] {
    return [...this.#users.values()].toSorted((a, b) => (a.name < b.name ? -1 : 1));
  }

  saveUser(user: UserRow, from: string, keptSession: string): boolean {
    const stored = this.#users.get(user.name);
    if ((stored?.stamp ?? '') !== from) return false;
    this.#users.set(user.name, { ...user, createdAt: stored?.createdAt ?? user.createdAt });
    const kept = this.#sessions.get(keptSession);
    if (kept?.name === user.name && kept.stamp === from)
      this.#sessions.set(keptSession, { ...kept, stamp: user.stamp });
    return true;
  }

  deleteUser(name: string): boolean {
    return this.#users.delete(name);
  }

  addSession(session: SessionRow, endedBefore: number): boolean {
    for (const [id, { endsAt }] of this.#sessions) if (endsAt < endedBefore) this.#sessions.delete(id);
    const inUse = new Set(Array.from(this.#sessions.values(), ({ name }) => name));
    for (const [name, { password, changedAt }] of this.#users)
      if (password === '' && changedAt < endedBefore && !inUse.has(name)) this.#users.delete(name);
    if (this.#sessions.has(session.id)) return false;
    this.#sessions.set(session.id, session);
    return true;
  }

  useSession(id: string, usedAt: number, { idleMs, maxLifetimeMs }: SessionLimits): UsedSession | undefined {
    const found = this.#sessions.get(id);
    const user = this.#users.get(found?.name ?? '');
    if (found === undefined || user?.stamp !== found.stamp) return undefined;
    const endsAt = Math.min(usedAt + idleMs, found.createdAt + maxLifetimeMs);
    if (endsAt <= usedAt) return undefined;
    const session = { ...found, usedAt, endsAt };
    this.#sessions.set(id, session);
    return { session, user };
  }

  endSession(id: string): void {
    const found = this.#sessions.get(id);
    if (found !== undefined) this.#sessions.set(id, { ...found, stamp: '' });
  }

  listSessions(): (SessionRow & { isOver: boolean })[] {
    return [...this.#sessions.values()]
      .toSorted((a, b) => b.usedAt - a.usedAt || (a.id < b.id ? -1 : 1))
      .map((row) => ({ ...row, isOver: this.#users.get(row.name)?.stamp !== row.stamp }));
  }
}

/** Returns a UserStore that calls these users at once. */
export function userStoreOf(users: MemoryUsers): UserStore {
  return forward<MemoryUsers>(async (name, args) => Reflect.apply(users[name as keyof UserStore], users, args));
}
