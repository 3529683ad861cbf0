import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { FailureCount, ProblemCount } from '../failures/nav-count.tsx';
import { escapeInvisible } from '../format.ts';
import { mainPages, route } from '../state/address.ts';
import { send } from '../state/call.ts';
import { connection, pause } from '../state/live.ts';
import { endSession, mayOpen, session } from '../state/session.ts';
import { t } from '../texts/texts.ts';
import { Icon } from './icon.tsx';
import { openGlobalSearch } from './global-search.tsx';
import { openKeyHelp } from './keys.tsx';
import { NamespaceChooser } from './namespace-chooser.tsx';
import { PreferenceFields } from './preference-fields.tsx';
import { Time } from './text.tsx';
import { errorText } from './dialog.tsx';
import { notify } from './notice.tsx';

const icons = {
  home: 'home',
  runs: 'list',
  failures: 'warning',
  types: 'bars',
  schedules: 'calendar',
  groups: 'groups',
  nodes: 'nodes',
  alerts: 'bell',
  audit: 'clock',
} as const;

/** The pages that a phone has as tabs. The others are behind "More". */
const tabs: readonly string[] = ['home', 'runs', 'failures', 'groups'];

function PageLinks({ pages }: { pages: readonly (typeof mainPages)[number][] }): JSX.Element {
  const [first] = route.value.path.split('/');
  const here = first === 'calendars' ? 'schedules' : first;
  return (
    <>
      {pages.map(([name, path]) => (
        <a key={name} href={path === '' ? './' : path} aria-current={here === path ? 'page' : undefined}>
          <Icon name={icons[name]} />
          <span>{t.pages[name]}</span>
          {name === 'failures' && <FailureCount />}
          {name === 'alerts' && <ProblemCount />}
        </a>
      ))}
    </>
  );
}

function Navigation(): JSX.Element {
  return (
    <nav class="pages" aria-label={t.pagesLabel}>
      <PageLinks pages={mainPages.filter(([name]) => mayOpen(name))} />
      <a href="new" class="new" aria-current={route.value.path === 'new' ? 'page' : undefined}>
        <Icon name="plus" />
        <span>{t.pages.new}</span>
      </a>
    </nav>
  );
}

/** The navigation of a phone, within reach of the thumb. */
function Tabs({ isOpen, toggle }: { isOpen: boolean; toggle: () => void }): JSX.Element {
  return (
    <nav class="tabs" aria-label={t.view}>
      <PageLinks pages={mainPages.filter(([name]) => tabs.includes(name))} />
      <button type="button" aria-expanded={isOpen} aria-controls="all-pages" onClick={toggle}>
        <Icon name="more" />
        <span>{t.morePages}</span>
      </button>
    </nav>
  );
}

/** Connection indicator. A click pauses or resumes live updates. */
function ConnectionIndicator(): JSX.Element {
  const { state } = connection.value;
  return (
    <button type="button" class={`live quiet ${state}`} onClick={() => pause(state !== 'paused')} title={t.pauseHelp}>
      <span class="dot" />
      <span class="label">{t.connections[state]}</span>
    </button>
  );
}

function logOut(): void {
  send('DELETE', 'session').then(
    () => endSession('logout'),
    (error: unknown) => notify({ text: t.stillLoggedIn(errorText(error)), isBad: true }),
  );
}

function SettingsMenu(): JSX.Element {
  return (
    <details class="settings">
      <summary aria-label={t.settings} title={t.settings}>
        <Icon name="more" />
      </summary>
      <div class="menu">
        <PreferenceFields />
        <a
          class="button"
          href="settings"
          onClick={(event) => event.currentTarget.closest('details')?.removeAttribute('open')}
        >
          {session.value?.login ? t.usersAndSessions : t.allSettings}
        </a>
        <button type="button" class="quiet" onClick={openKeyHelp}>
          {t.keys}
        </button>
        {session.value?.login && (
          <button type="button" class="quiet" onClick={logOut}>
            {t.logOut(session.value.name)}
          </button>
        )}
      </div>
    </details>
  );
}

/** Layout around each page: navigation, tools and connection warning. */
export function Frame({ children }: { children: ComponentChildren }): JSX.Element {
  const { value } = connection;
  const [isOpen, setOpen] = useState(false);
  useEffect(() => setOpen(false), [route.value.path]);
  return (
    <div class="frame">
      <Tabs isOpen={isOpen} toggle={() => setOpen(!isOpen)} />
      <aside id="all-pages" class={isOpen ? 'open' : ''}>
        <a class="logo" href="./">
          LTS
        </a>
        <Navigation />
        {session.value?.login && (
          <a class="who" href="settings" title={`${t.loggedInAs} ${escapeInvisible(session.value.name)}`}>
            <small>{t.loggedInAs}</small> {session.value.name}
          </a>
        )}
        <div class="tools">
          <button
            type="button"
            class="quiet icon-only find"
            aria-label={t.findAnything}
            title={`${t.findAnything} (Ctrl K)`}
            onClick={openGlobalSearch}
          >
            <Icon name="search" />
          </button>
          <ConnectionIndicator />
          <SettingsMenu />
        </div>
      </aside>
      <main tabIndex={-1} onPointerDown={() => setOpen(false)}>
        <NamespaceChooser />
        {value.state === 'away' && (
          <p class="failure" role="alert">
            <Icon name="warning" />
            <span>
              {t.consoleAway} <Time at={value.since} />
            </span>
          </p>
        )}
        <div class={value.state === 'away' ? 'old' : ''}>{children}</div>
      </main>
    </div>
  );
}
