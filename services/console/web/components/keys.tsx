import { signal } from '@preact/signals';
import type { JSX } from 'preact';
import { navigate } from '../state/address.ts';
import { connection, pause, refresh } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { Dialog } from './dialog.tsx';
import { openGlobalSearch } from './global-search.tsx';

const isHelpOpen = signal(false);

/** Page for each letter of the "g" shortcuts. */
const pages: Readonly<Record<string, string>> = {
  h: './',
  r: 'runs',
  f: 'failures',
  t: 'types',
  s: 'schedules',
  g: 'groups',
  n: 'nodes',
  l: 'alerts',
  a: 'audit',
};
/** Timeout for the second key of a shortcut. */
const secondKeyTimeoutMs = 1_500;
let leaderPressedAt = 0;

function isTyping(target: EventTarget | null): boolean {
  return (
    target instanceof Element &&
    target.closest('input:not([type=checkbox]), textarea, select, dialog, .editor') !== null
  );
}

/** Moves the focus to the next or the previous row. */
function moveRow(step: number): void {
  const links = [...document.querySelectorAll<HTMLElement>('[data-row] a.main')];
  const row = document.activeElement?.closest('[data-row]');
  const at = links.findIndex((link) => link.closest('[data-row]') === row);
  const next = links[at === -1 ? (step > 0 ? 0 : links.length - 1) : at + step];
  next?.focus();
  next?.scrollIntoView({ block: 'nearest' });
}

const actions: Readonly<Record<string, () => void>> = {
  '/': () => {
    const field = document.querySelector<HTMLInputElement>('main [data-search]');
    if (field === null) openGlobalSearch();
    else field.focus();
  },
  '?': () => (isHelpOpen.value = true),
  j: () => moveRow(1),
  k: () => moveRow(-1),
  x: () => document.activeElement?.closest('[data-row]')?.querySelector<HTMLElement>('input[type=checkbox]')?.click(),
  r: refresh,
  p: () => pause(connection.value.state !== 'paused'),
  g: () => (leaderPressedAt = Date.now()),
};

/** Keeps the keys that choose and confirm the text of an input method from all pages. */
function ignoreComposition(event: KeyboardEvent): void {
  // Safari ends the composition before it sends Enter, which then has only the key code.
  if (!(event.isComposing || event.keyCode === 229) || !/^(Enter|Escape|Arrow)/.test(event.key)) return;
  event.stopPropagation();
  event.preventDefault();
}

/** Installs the keyboard shortcuts. */
export function listenToKeys(): void {
  addEventListener('keydown', ignoreComposition, { capture: true });
  document.addEventListener('keydown', (event) => {
    // The editor deletes text with some keys that have K. The search would cover that up.
    if ((event.ctrlKey || event.metaKey) && !event.defaultPrevented && event.key.toLowerCase() === 'k') {
      event.preventDefault();
      openGlobalSearch();
      return;
    }
    if (event.ctrlKey || event.metaKey || event.altKey || isTyping(event.target)) return;
    const page = Date.now() - leaderPressedAt < secondKeyTimeoutMs ? pages[event.key] : undefined;
    leaderPressedAt = 0;
    const action = page === undefined ? actions[event.key] : () => navigate(page);
    if (action === undefined) return;
    event.preventDefault();
    action();
  });
}

/** Dialog that lists the keyboard shortcuts. */
export function KeyHelp(): JSX.Element | null {
  if (!isHelpOpen.value) return null;
  return (
    <Dialog label={t.keys} onClose={() => (isHelpOpen.value = false)}>
      <h2>{t.keys}</h2>
      <dl class="keys">
        {Object.entries(t.keyHelp).map(([key, text]) => (
          <div key={key}>
            <dt>
              {key.split(' ').map((each) => (
                <kbd key={each}>{each}</kbd>
              ))}
            </dt>
            <dd>{text}</dd>
          </div>
        ))}
      </dl>
    </Dialog>
  );
}

export function openKeyHelp(): void {
  isHelpOpen.value = true;
}
