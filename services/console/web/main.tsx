import { options, render } from 'preact';
import { App } from './app.tsx';
import { escapeInvisible } from './format.ts';
import { listenToKeys } from './components/keys.tsx';
import { followLinks } from './state/address.ts';
import { send } from './state/call.ts';
import { loadPrefetched } from './state/live.ts';
import { loadNamespace } from './state/namespace.ts';
import { preferences } from './state/preferences.ts';
import { renewOnActivity, type Session, session } from './state/session.ts';
import { followClock } from './state/time.ts';
import { loadTexts } from './texts/texts.ts';
import './style/main.css';

/** Loads the session. If the console does not answer, the pages show the error. */
async function readSession(): Promise<void> {
  const open: Session = { name: '', login: false, limits: {}, now: Date.now() };
  try {
    session.value = (await send('GET', 'session')) as Session;
  } catch (error) {
    const isLoggedOut = (error as { failure?: { reason: string } }).failure?.reason === 'TOKEN_INVALID';
    session.value = isLoggedOut ? undefined : open;
  }
}

/** Escapes hidden characters in every rendered text, because user-defined names appear in many messages. */
function showHiddenCharacters(): void {
  const others = options.vnode?.bind(options);
  options.vnode = (node) => {
    // Preact keeps the text of a text node in its props.
    if (typeof node.props === 'string') Object.assign(node, { props: escapeInvisible(node.props) });
    others?.(node);
  };
}

showHiddenCharacters();
document.documentElement.dataset['theme'] = preferences.value.theme;
await Promise.all([loadTexts(preferences.value.language), readSession(), loadNamespace()]);
if (session.value !== undefined) {
  followClock(session.value.now);
  loadPrefetched();
}
followLinks();
listenToKeys();
renewOnActivity(() => send('GET', 'session'));
render(<App />, document.body);
