import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { problemKind } from '../../../../shared/problems/problem-kinds.ts';
import { parseDuration } from '../../../../shared/time/duration.ts';
import { mayWrite } from '../catalog/kind-view.ts';
import { kindNamed } from '../catalog/kinds.ts';
import { ask } from '../components/dialog.tsx';
import { TextField } from '../components/field.tsx';
import { formatTime } from '../format.ts';
import { call } from '../state/call.ts';
import { num } from '../state/calls.ts';
import { now } from '../state/time.ts';
import { t } from '../texts/texts.ts';
import { describeProblem, type Problem } from './problems.tsx';

interface Typed {
  duration: string;
  reason: string;
}

const usualDurations = ['1h', '8h', '1d', '7d'];

function askSilence(problem: Problem): void {
  const { kind = '', node_group = '', subject = '' } = problem;
  const typed: Typed = { duration: '1h', reason: '' };
  // Chosen once, so that a second try after a lost answer makes no second silence.
  const name = `${kind.toLowerCase()}-${crypto.getRandomValues(new Uint32Array(1))[0]?.toString(16)}`;
  ask({
    title: t.alerts.silenceTitle,
    body: <SilenceFields typed={typed} headline={describeProblem(problem).headline} />,
    button: t.alerts.silence,
    run: async () => {
      const durationMs = parseDuration(typed.duration) ?? 0;
      if (durationMs === 0) throw new Error(t.badDuration(t.alerts.duration, typed.duration));
      const until = now.value + durationMs;
      const silence = { kind, node_group, subject, until, reason: typed.reason.trim() };
      await call('CatalogService/PutCatalogEntry', { name, value: { silence } });
      return { text: t.alerts.silenced(formatTime(until)) };
    },
  });
}

function SilenceFields({ typed, headline }: { typed: Typed; headline: string }): JSX.Element {
  const [shown, show] = useState(typed);
  const change = (changed: Partial<Typed>): void => show({ ...Object.assign(typed, changed) });
  return (
    <div class="entry-form">
      <p>
        <strong>{headline}</strong>
      </p>
      <p>{t.alerts.silenceHelp}</p>
      <TextField
        name="duration"
        label={t.alerts.duration}
        hint={t.durationHint}
        list={usualDurations}
        value={shown.duration}
        isRequired
        onChange={(duration) => change({ duration })}
      />
      <TextField name="reason" label={t.alerts.reason} value={shown.reason} onChange={(reason) => change({ reason })} />
    </div>
  );
}

/** Button that silences a problem. There is none if the problem causes no notices, or the user lacks the role. */
export function SilenceButton({ problem }: { problem: Problem }): JSX.Element | null {
  const silences = kindNamed('silence');
  const isAlarming = problemKind(problem.kind ?? '').alarmAfterMs !== undefined && num(problem.silenced_until) === 0;
  if (!isAlarming || silences === undefined || !mayWrite(silences, { node_group: problem.node_group })) return null;
  return (
    <button type="button" class="small" onClick={() => askSilence(problem)}>
      {t.alerts.silence}…
    </button>
  );
}
