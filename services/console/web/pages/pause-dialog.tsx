import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { maxPauseMs } from '../../../../shared/job/limit-fields.ts';
import { parseDuration } from '../../../../shared/time/duration.ts';
import { ask } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { formatTime } from '../format.ts';
import { CallError } from '../state/call.ts';
import { t } from '../texts/texts.ts';

/** The reply for a group has the end of a timed pause. That for a key has `paused` only if there is no end. */
export interface PauseReply {
  limits?: { paused?: boolean };
  paused_until?: string | number;
}

interface Pause {
  title: string;
  help: string;
  /** Text after a pause without an end. */
  done: string;
  set: (change: { pause_for: number } | { limits: { paused: true } }) => Promise<PauseReply>;
}

/** Opens the dialog that pauses a group or a key, for a duration or without an end. */
export function askPause({ title, help, done, set }: Pause): void {
  let typed = '';
  ask({
    title,
    body: <PauseLength help={help} onChange={(text) => (typed = text.trim())} />,
    button: t.pause,
    run: async () => {
      const ms = pauseMsOf(typed);
      if (typed !== '' && ms === undefined)
        throw new CallError({ code: 'invalid_argument', reason: 'INVALID_ARGUMENT', message: t.noPauseLength(typed) });
      const reply = await set(ms === undefined ? { limits: { paused: true } } : { pause_for: ms });
      if (ms === undefined) return { text: done };
      const isEndless = reply.limits?.paused && !reply.paused_until;
      return isEndless ? { text: t.staysPaused, isBad: true } : { text: t.pausedUntil(formatTime(Date.now() + ms)) };
    },
  });
}

function pauseMsOf(text: string): number | undefined {
  const ms = parseDuration(text);
  return ms && ms <= maxPauseMs ? ms : undefined;
}

function PauseLength({ help, onChange }: { help: string; onChange: (text: string) => void }): JSX.Element {
  const [text, setText] = useState('');
  const ms = pauseMsOf(text);
  return (
    <>
      <p class="question">{help}</p>
      <TextField
        name="pause_for"
        label={t.pauseLength}
        value={text}
        list={['15m', '1h', '4h', '1d']}
        hint={ms === undefined ? t.pauseLengthHint : `${t.waitsUntil} ${formatTime(Date.now() + ms)}`}
        onChange={(value) => {
          setText(value);
          onChange(value);
        }}
      />
    </>
  );
}
