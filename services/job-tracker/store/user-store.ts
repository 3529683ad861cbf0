/** A user who can log in. */
export interface UserRow {
  name: string;
  /**
   * Hash of the password, with its salt. Empty for a user of an identity provider, whose row lasts as long as its
   * sessions.
   */
  password: string;
  /** Roles as in tokens, separated by spaces. */
  roles: string;
  /** A value that is new after each change. Sessions that began with another one are over. */
  stamp: string;
  createdAt: number;
  changedAt: number;
}

/** A login. */
export interface SessionRow {
  /** Id of the session, and of all its tokens. */
  id: string;
  name: string;
  address: string;
  device: string;
  /** Stamp of the user at the login. Empty after the session was ended. */
  stamp: string;
  createdAt: number;
  usedAt: number;
  /** Time at which its newest token expires. */
  endsAt: number;
}

/** The timeouts of a session. */
export interface SessionLimits {
  /** Maximum time without use. */
  idleMs: number;
  maxLifetimeMs: number;
}

export interface UsedSession {
  session: SessionRow;
  user: UserRow;
}

/** Users, their sessions, and the key that signs the tokens of these. All calls run beside the commits. */
export interface UserStore {
  /** Returns the signing key. If there is none, stores this one; an empty one only asks. */
  keepKey(key: string): Promise<string>;
  findUser(name: string): Promise<UserRow | undefined>;
  /** Returns all users by name. */
  listUsers(): Promise<UserRow[]>;
  /**
   * Stores a user, whose sessions are then over, except `keptSession`. Returns false, and changes nothing, if the
   * stored stamp is not `from`; an empty one means that there is no such user yet.
   */
  saveUser(user: UserRow, from: string, keptSession: string): Promise<boolean>;
  /** Returns whether there was such a user. */
  deleteUser(name: string): Promise<boolean>;
  /**
   * Stores a session. Returns false if there is one with its id. Also deletes the sessions that ended before
   * `endedBefore`, and the users without a password and a session who were last stored before it.
   */
  addSession(session: SessionRow, endedBefore: number): Promise<boolean>;
  /** Continues a session that is used at this time. Returns it with its user, or undefined if it is over. */
  useSession(id: string, usedAt: number, limits: SessionLimits): Promise<UsedSession | undefined>;
  endSession(id: string): Promise<void>;
  /** Returns all sessions, the last used ones first, and whether each is over although its tokens have not expired. */
  listSessions(): Promise<(SessionRow & { isOver: boolean })[]>;
}
