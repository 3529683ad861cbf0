import type { JSX } from 'preact';
import { formatDuration, formatExactly, formatTime } from '../format.js';
import { now } from '../state/time.js';
import { t } from '../texts/texts.js';
import { notify } from './notice.js';
import { Icon } from './icon.js';

/** A time, short, with everything in its tooltip. */
export function Time({ at, zone }: { at: number; zone?: string | undefined }): JSX.Element | null {
  if (at === 0) return null;
  return (
    <time dateTime={new Date(at).toISOString()} title={formatExactly(at, zone)}>
      {formatTime(at, zone)}
    </time>
  );
}

/** How long ago something was, or how long it is still to come. */
export function Ago({ at }: { at: number }): JSX.Element | null {
  if (at === 0) return null;
  const ms = now.value - at;
  const text = Math.abs(ms) < 1_500 ? t.now : ms > 0 ? t.ago(formatDuration(ms)) : t.in(formatDuration(-ms));
  return (
    <time dateTime={new Date(at).toISOString()} title={formatExactly(at)}>
      {text}
    </time>
  );
}

/** A duration that grows until it has an end. */
export function Lasted({ from, to }: { from: number; to: number }): JSX.Element | null {
  return from === 0 ? null : <>{formatDuration((to === 0 ? now.value : to) - from)}</>;
}

/** Copies a text to the clipboard. */
export function Copy({ text, label = t.copy }: { text: string; label?: string }): JSX.Element {
  const copy = async (): Promise<void> => {
    try {
      await navigator.clipboard.writeText(text);
      notify({ text: t.copied });
    } catch {
      notify({ text: t.notCopied, isBad: true });
    }
  };
  return (
    <button type="button" class="quiet icon-only" title={label} aria-label={label} onClick={() => void copy()}>
      <Icon name="copy" />
    </button>
  );
}

/** A command for a terminal. */
export function Command({ text }: { text: string }): JSX.Element {
  return (
    <div class="command">
      <code>{text}</code>
      <Copy text={text} />
    </div>
  );
}

/** A text of this length may need its own scroll bar, which the keyboard must reach. */
const longText = 1_000;

/** A long text of a user, with its lines. */
export function Block({ text }: { text: string }): JSX.Element {
  const isLong = text.length > longText || text.split('\n').length > 20;
  return (
    <pre class="block" tabIndex={isLong ? 0 : undefined}>
      {text}
    </pre>
  );
}
