import type { UserStore } from '../store/user-store.js';

/** What is read of people before a change. */
export type FormerUsers = Pick<UserStore, 'findUser' | 'listSessions'>;

/** RPCs that change a person or end a session. */
export const ofUsers: ReadonlySet<string> = new Set(['SetUser', 'DeleteUser', 'EndSession']);

/** Returns the former roles of the person that a request names, or whose session it ends, as JSON. */
export async function formerUser(store: FormerUsers, request: Readonly<Record<string, unknown>>): Promise<string> {
  const { session_id: id = '', name = '' } = request;
  if (id !== '') {
    const session = (await store.listSessions()).find((each) => each.id === id);
    return session === undefined ? '' : JSON.stringify({ name: session.name, device: session.device });
  }
  const user = await store.findUser(String(name));
  return user === undefined ? '' : JSON.stringify({ roles: user.roles.split(' ') });
}
