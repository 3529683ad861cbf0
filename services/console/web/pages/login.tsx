import type { JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { errorText } from '../components/dialog.tsx';
import { PasswordField } from '../components/password-field.tsx';
import { Command } from '../components/text.tsx';
import { addressOf, route } from '../state/address.ts';
import { call, send } from '../state/call.ts';
import { type Session, session, sessionEnd, denialReason } from '../state/session.ts';
import { t } from '../texts/texts.ts';
import { askNewUser } from './user-form.tsx';

/** The identity providers of the console, and why the last login through one has failed. */
interface LoginOptions {
  providers: string[];
  failure?: string;
}

/** Login page: through an identity provider, by name and password, or by token. */
export function Login(): JSX.Element {
  const [given, give] = useState({ name: '', password: '', token: '' });
  const [withToken, chooseToken] = useState(false);
  const [state, setState] = useState({ isBusy: false, failure: '' });
  const offer = useLoginOptions();
  const hasProviders = offer.providers.length > 0;
  const logIn = async (event: Event): Promise<void> => {
    event.preventDefault();
    setState({ isBusy: true, failure: '' });
    const { name, password, token } = given;
    try {
      session.value = (await send(
        'POST',
        'session',
        withToken ? { token } : { name: name.trim(), password },
      )) as Session;
      if (withToken) await offerFirstUser();
    } catch (error) {
      setState({ isBusy: false, failure: errorText(error) });
    }
  };
  return (
    <main class="login">
      <form onSubmit={(event) => void logIn(event)}>
        <h1>LTS</h1>
        <SessionEnd />
        <Providers {...offer} />
        {withToken ? (
          <TokenField value={given.token} onChange={(token) => give({ ...given, token })} />
        ) : (
          <>
            <NameField value={given.name} onChange={(name) => give({ ...given, name })} />
            <PasswordField
              label={t.password}
              name="password"
              kind="current-password"
              value={given.password}
              onChange={(password) => give({ ...given, password })}
            />
          </>
        )}
        {state.failure !== '' && (
          <p class="failure" role="alert">
            {state.failure}
          </p>
        )}
        <button type="submit" class={hasProviders ? '' : 'primary'} disabled={state.isBusy}>
          {t.logIn}
        </button>
        <button type="button" class="quiet" onClick={() => chooseToken(!withToken)}>
          {withToken ? t.withPassword : t.withToken}
        </button>
        {withToken ? <TokenHelp /> : !hasProviders && <p class="hint">{t.firstLogin}</p>}
      </form>
    </main>
  );
}

function SessionEnd(): JSX.Element | null {
  return sessionEnd.value === 'refusal' ? (
    <p class="warn" role="status">
      {t.sessionOver}
    </p>
  ) : null;
}

function useLoginOptions(): LoginOptions {
  const [offer, setOffer] = useState<LoginOptions>({ providers: [] });
  useEffect(() => {
    send('GET', 'session/providers').then(
      (answer) => setOffer(answer as LoginOptions),
      () => undefined,
    );
  }, []);
  return offer;
}

function Providers({ providers, failure }: LoginOptions): JSX.Element {
  const next = addressOf(route.value.path, Object.fromEntries(route.value.query));
  return (
    <>
      {providers.map((provider) => (
        // The target makes the browser follow the link, instead of the console's router.
        <a key={provider} class="button primary" target="_self" href={addressOf('session/start', { provider, next })}>
          {t.withProvider(provider)}
        </a>
      ))}
      {failure !== undefined && (
        <p class="failure" role="alert">
          {failure}
        </p>
      )}
      {providers.length > 0 && <hr />}
    </>
  );
}

function NameField({ value, onChange }: { value: string; onChange: (name: string) => void }): JSX.Element {
  return (
    <label class="wide">
      <span>{t.userName}</span>
      <input
        name="username"
        autocomplete="username"
        autocapitalize="none"
        spellcheck={false}
        required
        value={value}
        onInput={(event) => onChange(event.currentTarget.value)}
      />
    </label>
  );
}

function TokenField({ value, onChange }: { value: string; onChange: (token: string) => void }): JSX.Element {
  return (
    <>
      {/* Password managers keep a token only beside a name. */}
      <input name="username" autocomplete="username" value="lts" hidden readOnly />
      <label class="wide">
        <span>{t.token}</span>
        <input
          type="password"
          name="token"
          autocomplete="current-password"
          required
          value={value}
          onInput={(event) => onChange(event.currentTarget.value)}
        />
      </label>
    </>
  );
}

function TokenHelp(): JSX.Element {
  return (
    <>
      <p class="hint">{t.tokenHelp}</p>
      <Command text="lts token create --name anna --role operate --out access/anna" />
    </>
  );
}

/**
 * Offers to create the first user. An administrator of a new cluster logs in with a token and may want a password next.
 */
async function offerFirstUser(): Promise<void> {
  if (denialReason('UserService/ListUsers') !== undefined) return;
  const { users = [] } = await call('UserService/ListUsers', {}).catch(() => ({ users: undefined }));
  if (users.length === 0) askNewUser({ isFirst: true });
}
