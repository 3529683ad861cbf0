import type { JSX } from 'preact';
import { formatDistance, formatDuration, formatFullTime, formatTime } from '../format.ts';
import { now } from '../state/time.ts';
import { t } from '../texts/texts.ts';
import { notify } from './notice.tsx';
import { Icon } from './icon.tsx';

/** A short time, with the full time in its tooltip. */
export function Time({ at, zone }: { at: number; zone?: string | undefined }): JSX.Element | null {
  if (at === 0) return null;
  return (
    <time dateTime={new Date(at).toISOString()} title={formatFullTime(at, zone)}>
      {formatTime(at, zone)}
    </time>
  );
}

/** A time relative to now, past or future. */
export function RelativeTime({ at }: { at: number }): JSX.Element | null {
  if (at === 0) return null;
  const ms = now.value - at;
  const text = Math.abs(ms) < 1_500 ? t.now : ms > 0 ? t.ago(formatDistance(ms)) : t.in(formatDistance(-ms));
  return (
    <time dateTime={new Date(at).toISOString()} title={formatFullTime(at)}>
      {text}
    </time>
  );
}

/** A duration that counts up until `to` is set. */
export function Elapsed({ from, to }: { from: number; to: number }): JSX.Element | null {
  return from === 0 ? null : <>{formatDuration((to === 0 ? now.value : to) - from)}</>;
}

/** Button that copies a text to the clipboard. */
export function CopyButton({ text, label = t.copy }: { text: string; label?: string }): JSX.Element {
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

/** A shell command with a copy button. */
export function Command({ text }: { text: string }): JSX.Element {
  return (
    <div class="command">
      <code>{text}</code>
      <CopyButton text={text} />
    </div>
  );
}

/** The English explanation of a server, folded, on pages that have put their own words in its place. */
export function Original({ text }: { text: string }): JSX.Element {
  return (
    <details class="original">
      <summary>{t.original}</summary>
      <span lang="en">{text}</span>
    </details>
  );
}

/** Text length from which a block may scroll, and so must be focusable. */
const minScrollableLength = 1_000;

/** Preformatted block of user text. */
export function Block({ text }: { text: string }): JSX.Element {
  const isLong = text.length > minScrollableLength || text.split('\n').length > 20;
  return (
    <pre class="block" tabIndex={isLong ? 0 : undefined}>
      {text}
    </pre>
  );
}
