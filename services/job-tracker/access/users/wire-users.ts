import { LoginKeys } from './login-keys.ts';
import { PasswordCheck } from './password-check.ts';
import { UserAccounts } from './user-accounts.ts';
import { type ProviderLoginDeps, ProviderLogins } from './provider-logins.ts';
import { type SessionDeps, Sessions } from './sessions.ts';

/** The components of the login. */
export interface Users {
  loginKeys: LoginKeys;
  accounts: UserAccounts;
  sessions: Sessions;
  providerLogins: ProviderLogins;
}

/** Creates the components of the login. */
export function wireUsers(
  deps: Omit<SessionDeps, 'loginKeys' | 'passwordCheck'> & Omit<ProviderLoginDeps, 'sessions'>,
): Users {
  const loginKeys = new LoginKeys(deps);
  const all = { ...deps, loginKeys, passwordCheck: new PasswordCheck(deps) };
  const sessions = new Sessions(all);
  return {
    loginKeys,
    accounts: new UserAccounts(all),
    sessions,
    providerLogins: new ProviderLogins({ ...all, sessions }),
  };
}
