import type { SessionLimits, SessionRow, UsedSession, UserRow, UserStore } from '../user-store.ts';
import type { RunStatement } from './connections/ordered-calls.ts';

type Row<T> = T & Record<string, unknown>;
type Listed = SessionRow & { isOver: boolean };

const userColumns = 'u.name, u.password, u.roles, u.stamp, u.created_at AS "createdAt", u.changed_at AS "changedAt"';
const sessionColumns =
  's.id, s.name, s.address, s.device, s.stamp, s.created_at AS "createdAt", s.used_at AS "usedAt", s.ends_at AS "endsAt"';

const addText = `INSERT INTO lts.login_user (name, password, roles, stamp, created_at, changed_at) VALUES ($1, $2, $3, $4, $5, $6)
  ON CONFLICT (name) DO NOTHING`;
const changeText = `WITH changed AS (UPDATE lts.login_user SET password = $2, roles = $3, stamp = $4, changed_at = $5
    WHERE name = $1 AND stamp = $6 RETURNING name),
  kept AS (UPDATE lts.login_session s SET stamp = $4 FROM changed c WHERE s.id = $7 AND s.name = c.name AND s.stamp = $6)
  SELECT name FROM changed`;
const useText = `UPDATE lts.login_session s SET used_at = $2, ends_at = least($3::bigint, s.created_at + $4::bigint) FROM lts.login_user u
  WHERE s.id = $1 AND u.name = s.name AND u.stamp = s.stamp AND s.created_at + $4::bigint > $2::bigint RETURNING ${sessionColumns}`;
const forgetText = `DELETE FROM lts.login_user
  WHERE password = '' AND changed_at < $1 AND name NOT IN (SELECT name FROM lts.login_session)`;
const listText = `SELECT ${sessionColumns}, u.stamp IS DISTINCT FROM s.stamp AS "isOver"
  FROM lts.login_session s LEFT JOIN lts.login_user u ON u.name = s.name ORDER BY s.used_at DESC, s.id`;

/** Users and their sessions in PostgreSQL. */
export class PostgresUsers implements UserStore {
  readonly #background: RunStatement;

  constructor(background: RunStatement) {
    this.#background = background;
  }

  async keepKey(key: string): Promise<string> {
    if (key !== '')
      await this.#background('INSERT INTO lts.login_key (id, key) VALUES (1, $1) ON CONFLICT DO NOTHING', [key]);
    return (await this.#background<{ key: string }>('SELECT key FROM lts.login_key')).rows[0]?.key ?? '';
  }

  async findUser(name: string): Promise<UserRow | undefined> {
    const text = `SELECT ${userColumns} FROM lts.login_user u WHERE name = $1`;
    return (await this.#background<Row<UserRow>>(text, [name])).rows[0];
  }

  async listUsers(): Promise<UserRow[]> {
    const text = `SELECT ${userColumns} FROM lts.login_user u ORDER BY name COLLATE "C"`;
    return (await this.#background<Row<UserRow>>(text)).rows;
  }

  async saveUser(user: UserRow, from: string, keptSession: string): Promise<boolean> {
    const { name, password, roles, stamp, createdAt, changedAt } = user;
    const { rowCount } =
      from === ''
        ? await this.#background(addText, [name, password, roles, stamp, createdAt, changedAt])
        : await this.#background(changeText, [name, password, roles, stamp, changedAt, from, keptSession]);
    return rowCount === 1;
  }

  async deleteUser(name: string): Promise<boolean> {
    return (await this.#background('DELETE FROM lts.login_user WHERE name = $1', [name])).rowCount === 1;
  }

  async addSession(session: SessionRow, endedBefore: number): Promise<boolean> {
    const { id, name, address, device, stamp, createdAt, usedAt, endsAt } = session;
    await this.#background('DELETE FROM lts.login_session WHERE ends_at < $1', [endedBefore]);
    await this.#background(forgetText, [endedBefore]);
    const { rowCount } = await this.#background(
      `INSERT INTO lts.login_session (id, name, address, device, stamp, created_at, used_at, ends_at)
         VALUES ($1, $2, $3, $4, $5, $6, $7, $8) ON CONFLICT (id) DO NOTHING`,
      [id, name, address, device, stamp, createdAt, usedAt, endsAt],
    );
    return rowCount === 1;
  }

  async useSession(id: string, usedAt: number, limits: SessionLimits): Promise<UsedSession | undefined> {
    const values = [id, usedAt, usedAt + limits.idleMs, limits.maxLifetimeMs];
    const session = (await this.#background<Row<SessionRow>>(useText, values)).rows[0];
    const user = session && (await this.findUser(session.name));
    // The user may have changed since.
    return user === undefined || user.stamp !== session?.stamp ? undefined : { session, user };
  }

  async endSession(id: string): Promise<void> {
    await this.#background("UPDATE lts.login_session SET stamp = '' WHERE id = $1", [id]);
  }

  async listSessions(): Promise<Listed[]> {
    return (await this.#background<Row<Listed>>(listText)).rows;
  }
}
