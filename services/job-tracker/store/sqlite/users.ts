import type { Database } from 'better-sqlite3';
import type { SessionLimits, SessionRow, UsedSession, UserRow, UserStore } from '../user-store.ts';

type Listed = SessionRow & { isOver: boolean };

const userColumns = 'name, password, roles, stamp, created_at AS createdAt, changed_at AS changedAt';
const sessionColumns =
  's.id, s.name, s.address, s.device, s.stamp, s.created_at AS createdAt, s.used_at AS usedAt, s.ends_at AS endsAt';

/** The calls of a UserStore within the thread that writes, each for one transaction. */
export const userCalls = {
  keepKey: (db: Database, key: string): string => {
    if (key !== '') db.prepare('INSERT OR IGNORE INTO login_key (id, key) VALUES (1, ?)').run(key);
    return db.prepare<[], string>('SELECT key FROM login_key').pluck().get() ?? '';
  },
  findUser: (db: Database, name: string): UserRow | undefined =>
    db.prepare<[string], UserRow>(`SELECT ${userColumns} FROM login_user WHERE name = ?`).get(name),
  listUsers: (db: Database): UserRow[] =>
    db.prepare<[], UserRow>(`SELECT ${userColumns} FROM login_user ORDER BY name`).all(),
  saveUser: (db: Database, user: UserRow, from: string, keptSession: string): boolean => {
    const text =
      from === ''
        ? `INSERT OR IGNORE INTO login_user (name, password, roles, stamp, created_at, changed_at)
             VALUES (@name, @password, @roles, @stamp, @createdAt, @changedAt)`
        : `UPDATE login_user SET password = @password, roles = @roles, stamp = @stamp, changed_at = @changedAt
             WHERE name = @name AND stamp = @from`;
    if (db.prepare(text).run({ ...user, from }).changes === 0) return false;
    db.prepare('UPDATE login_session SET stamp = ? WHERE id = ? AND name = ? AND stamp = ?').run(
      user.stamp,
      keptSession,
      user.name,
      from,
    );
    return true;
  },
  deleteUser: (db: Database, name: string): boolean =>
    db.prepare('DELETE FROM login_user WHERE name = ?').run(name).changes > 0,
  addSession: (db: Database, session: SessionRow, endedBefore: number): boolean => {
    db.prepare('DELETE FROM login_session WHERE ends_at < ?').run(endedBefore);
    db.prepare(
      "DELETE FROM login_user WHERE password = '' AND changed_at < ? AND name NOT IN (SELECT name FROM login_session)",
    ).run(endedBefore);
    const text = `INSERT INTO login_session (id, name, address, device, stamp, created_at, used_at, ends_at)
      VALUES (@id, @name, @address, @device, @stamp, @createdAt, @usedAt, @endsAt) ON CONFLICT (id) DO NOTHING`;
    return db.prepare(text).run(session).changes === 1;
  },
  useSession: (db: Database, id: string, usedAt: number, limits: SessionLimits): UsedSession | undefined => {
    const find = `SELECT ${sessionColumns} FROM login_session s WHERE id = ?`;
    const session = db.prepare<[string], SessionRow>(find).get(id);
    const user = session && userCalls.findUser(db, session.name);
    if (session === undefined || user?.stamp !== session.stamp) return undefined;
    const endsAt = Math.min(usedAt + limits.idleMs, session.createdAt + limits.maxLifetimeMs);
    if (endsAt <= usedAt) return undefined;
    db.prepare('UPDATE login_session SET used_at = ?, ends_at = ? WHERE id = ?').run(usedAt, endsAt, id);
    return { session: { ...session, usedAt, endsAt }, user };
  },
  endSession: (db: Database, id: string): void =>
    void db.prepare("UPDATE login_session SET stamp = '' WHERE id = ?").run(id),
  listSessions: (db: Database): Listed[] => {
    const text = `SELECT ${sessionColumns}, u.stamp IS NOT s.stamp AS isOver
      FROM login_session s LEFT JOIN login_user u ON u.name = s.name ORDER BY s.used_at DESC, s.id`;
    const rows = db.prepare<[], SessionRow & { isOver: number }>(text).all();
    return rows.map((row) => ({ ...row, isOver: row.isOver === 1 }));
  },
} satisfies { [K in keyof UserStore]: (db: Database, ...args: Parameters<UserStore[K]>) => unknown };
