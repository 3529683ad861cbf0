import { LoginKeys } from './login-keys.js';
import { PasswordCheck } from './password-check.js';
import { People } from './people.js';
import { type ProviderLoginDeps, ProviderLogins } from './provider-logins.js';
import { type SessionParts, Sessions } from './sessions.js';

/** The components of the login. */
export interface Users {
  loginKeys: LoginKeys;
  people: People;
  sessions: Sessions;
  providerLogins: ProviderLogins;
}

/** Creates the components of the login. */
export function wireUsers(
  parts: Omit<SessionParts, 'loginKeys' | 'passwordCheck'> & Omit<ProviderLoginDeps, 'sessions'>,
): Users {
  const loginKeys = new LoginKeys(parts);
  const all = { ...parts, loginKeys, passwordCheck: new PasswordCheck(parts) };
  const sessions = new Sessions(all);
  return { loginKeys, people: new People(all), sessions, providerLogins: new ProviderLogins({ ...all, sessions }) };
}
