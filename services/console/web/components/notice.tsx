import { signal } from '@preact/signals';
import { withoutCommands } from '../plain-text.ts';
import type { JSX } from 'preact';
import { t } from '../texts/texts.ts';
import { Icon } from './icon.tsx';

/** A notification with the result of an action. */
export interface Notice {
  text: string;
  isBad?: boolean;
  link?: { href: string; text: string };
}

const notices = signal<readonly (Notice & { id: number })[]>([]);
const noticeDurationMs = 8_000;
let count = 0;

/** Shows a notification at the bottom of the page. Failures stay until they are closed. */
export function notify(notice: Notice): void {
  const id = ++count;
  notices.value = [...notices.value.slice(-2), { ...notice, id }];
  if (notice.isBad !== true) setTimeout(() => close(id), noticeDurationMs);
}

function close(id: number): void {
  notices.value = notices.value.filter((notice) => notice.id !== id);
}

export function Notices(): JSX.Element {
  return (
    <div class="notices" role="status">
      {notices.value.map(({ id, text, isBad, link }) => (
        <div key={id} class={`notice ${isBad === true ? 'bad' : ''}`}>
          <Icon name={isBad === true ? 'warning' : 'check'} />
          <span>{text.split(' · ').map(withoutCommands).join(' · ')}</span>
          {link && <a href={link.href}>{link.text}</a>}
          <button type="button" class="quiet icon-only" aria-label={t.close} onClick={() => close(id)}>
            <Icon name="cross" />
          </button>
        </div>
      ))}
    </div>
  );
}
