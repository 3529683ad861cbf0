import { signal } from '@preact/signals';
import type { KindView } from '../catalog/kind-view.ts';
import { t } from '../texts/texts.ts';
import type { Method } from './calls.ts';

/** Session of the current user. */
export interface Session {
  name: string;
  /** Whether the console asks for a login at all. */
  login: boolean;
  /** Whether the user logged in with a password or through a provider. */
  isPerson?: boolean;
  /** Identity provider of the login. */
  provider?: string;
  /** Restricted methods: the roles that each needs, and the groups in which it is allowed. */
  limits: Partial<Record<Method | 'payloads', { roles: string[]; groups: string[] }>>;
  /** The kinds of the catalog. */
  kinds?: readonly KindView[];
  /** Time of the console. */
  now: number;
}

/** Current session. Undefined until the user has logged in. */
export const session = signal<Session | undefined>(undefined);

/** Minimum interval between renewals of the session. */
const renewIntervalMs = 600_000;

/** Renews the session on user input. A page that is merely open does not count as activity. */
export function renewOnActivity(renew: () => Promise<unknown>): void {
  let renewedAt = Date.now();
  const onActivity = (): void => {
    if (session.value?.login !== true || Date.now() - renewedAt < renewIntervalMs) return;
    renewedAt = Date.now();
    void renew().catch(() => undefined);
  };
  for (const event of ['pointerdown', 'keydown']) document.addEventListener(event, onActivity);
}

/** How the last session of this tab has ended. */
export const sessionEnd = signal<'logout' | 'refusal' | undefined>(undefined);

export function endSession(by: 'logout' | 'refusal'): void {
  // The end of a session also refuses the calls that were under way.
  if (session.value !== undefined || by === 'logout') sessionEnd.value = by;
  session.value = undefined;
}

/** Returns why the user may not call a method, for a group if one is given. Undefined if it is allowed. */
export function denialReason(method: Method | 'payloads', group?: string): string | undefined {
  const limit = session.value?.limits[method];
  if (limit === undefined) return undefined;
  const { roles, groups } = limit;
  const isIn = (pattern: string): boolean =>
    pattern.endsWith('*') ? group?.startsWith(pattern.slice(0, -1)) === true : group === pattern;
  if (groups.length > 0 && (group === undefined || groups.some(isIn))) return undefined;
  if (group === undefined || groups.length === 0) return t.needsRole(roles);
  return group === '' ? t.needsRoleInAll(roles) : t.needsRoleIn(roles, group);
}

/** Whether the user's roles let a page show anything. */
export function mayOpen(page: string): boolean {
  return page !== 'audit' || !denialReason('AdminService/ListAudit');
}
