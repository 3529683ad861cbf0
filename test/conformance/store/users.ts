import { expect, it } from 'vitest';
import type { SessionRow, UserRow, UserStore } from '../../../services/job-tracker/store/user-store.ts';
import { OpenStore, type StoreFixture, t0 } from './fixture.ts';

const anna: UserRow = {
  ...{ name: 'anna', password: 'hash-1', roles: 'read operate:shop', stamp: 's1', createdAt: t0, changedAt: t0 },
};

const session = (change: Partial<SessionRow>): SessionRow => ({
  ...{ id: 'a', name: 'anna', address: '127.0.0.1', device: 'Firefox', stamp: 's1' },
  ...{ createdAt: t0, usedAt: t0, endsAt: t0 + 100 },
  ...change,
});

const limits = { idleMs: 200, maxLifetimeMs: 1_000 };

/** Tests users, their sessions, and the key that signs these. */
export function users(fixture: () => StoreFixture): void {
  const open = async (): Promise<UserStore> => (await OpenStore.of(fixture().connect())).store.users;
  const live = async (store: UserStore): Promise<string[]> =>
    (await store.listSessions()).filter(({ isOver }) => !isOver).map(({ id }) => id);

  it('keeps the first signing key', async () => {
    const store = await open();
    expect(await store.keepKey('')).toBe('');
    expect(await store.keepKey('first')).toBe('first');
    expect(await store.keepKey('second')).toBe('first');
    expect(await (await open()).keepKey('')).toBe('first');
  });

  it('changes a person only from the state that the caller has seen', async () => {
    const store = await open();
    expect(await store.saveUser(anna, '', '')).toBe(true);
    expect(await store.saveUser({ ...anna, stamp: 's2' }, '', '')).toBe(false);
    const changed = { ...anna, password: 'hash-2', stamp: 's2', changedAt: t0 + 1 };
    expect(await store.saveUser(changed, 'other', '')).toBe(false);
    expect(await store.saveUser(changed, 's1', '')).toBe(true);
    expect(await store.saveUser({ ...anna, name: 'Ämma' }, '', '')).toBe(true);
    const again = await open();
    expect(await again.findUser('anna')).toEqual(changed);
    expect((await again.listUsers()).map(({ name }) => name)).toEqual(['anna', 'Ämma']);
    expect(await again.deleteUser('anna')).toBe(true);
    expect(await again.deleteUser('anna')).toBe(false);
    expect(await again.findUser('anna')).toBeUndefined();
  });

  it('ends the sessions of a person with each change, and can keep the one that made it', async () => {
    const store = await open();
    await store.saveUser(anna, '', '');
    for (const id of ['a', 'b', 'c']) await store.addSession(session({ id }), 0);
    await store.endSession('c');
    expect(await live(store)).toEqual(['a', 'b']);
    expect(await store.useSession('b', t0 + 5, limits)).toEqual({
      session: session({ id: 'b', usedAt: t0 + 5, endsAt: t0 + 205 }),
      user: anna,
    });
    expect(await store.useSession('c', t0 + 5, limits)).toBeUndefined();
    expect(await store.useSession('a', t0 + 900, limits)).toMatchObject({ session: { endsAt: t0 + 1_000 } });
    expect(await store.useSession('a', t0 + 1_000, limits)).toBeUndefined();
    await store.saveUser({ ...anna, stamp: 's2' }, 's1', 'b');
    expect(await live(store)).toEqual(['b']);
    // A login that had checked the former password.
    await store.addSession(session({ id: 'late' }), 0);
    expect(await live(store)).toEqual(['b']);
    await store.deleteUser('anna');
    await store.saveUser({ ...anna, stamp: 's3' }, '', '');
    expect(await store.useSession('b', t0 + 5, limits)).toBeUndefined();
    await store.addSession(session({ id: 'new', stamp: 's3', endsAt: t0 + 300 }), t0 + 201);
    expect((await store.listSessions()).map(({ id, isOver }) => [id, isOver])).toEqual([
      ['a', true],
      ['b', true],
      ['new', false],
    ]);
  });

  it('takes the id of a session once, also after its end', async () => {
    const store = await open();
    await store.saveUser(anna, '', '');
    expect(await store.addSession(session({}), 0)).toBe(true);
    await store.endSession('a');
    expect(await (await open()).addSession(session({}), 0)).toBe(false);
    expect(await live(store)).toEqual([]);
  });

  it('forgets a person without a password with the last session', async () => {
    const store = await open();
    await store.saveUser(anna, '', '');
    const changes = { 'sso/gone': t0, 'sso/here': t0, 'sso/new': t0 + 300 };
    for (const [name, changedAt] of Object.entries(changes))
      await store.saveUser({ ...anna, name, password: '', changedAt }, '', '');
    await store.addSession(session({ id: 'gone', name: 'sso/gone' }), 0);
    await store.addSession(session({ id: 'here', name: 'sso/here', endsAt: t0 + 300 }), 0);
    await store.addSession(session({ id: 'new', name: 'sso/new', endsAt: t0 + 400 }), t0 + 200);
    expect((await store.listUsers()).map(({ name }) => name)).toEqual(['anna', 'sso/here', 'sso/new']);
  });
}
