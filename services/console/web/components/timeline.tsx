import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import { formatDuration } from '../format.ts';
import { type Attempt, num, type Run } from '../state/calls.ts';
import { now } from '../state/time.ts';
import { t } from '../texts/texts.ts';
import { Mark, outcomeOf, stateIcons } from './state.tsx';
import { Block, Time } from './text.tsx';

/** Maximum attempts shown at first. Older ones are shown on request. */
const maxShownAttempts = 10;

/** Returns the earliest time at which a run could have begun. */
function startOf(run: Run): number {
  return Math.max(num(run.created_at), num(run.job?.trigger_time), num(run.scheduled_time));
}

/** Timeline of the attempts of a run. The gaps are waits. Without `hasAxis` it is a list, for a page that has its own. */
export function Timeline(props: { run: Run; attempts: readonly Attempt[]; hasAxis: boolean }): JSX.Element {
  const { run, attempts, hasAxis } = props;
  const [showsAll, showAll] = useState(false);
  const shown = showsAll ? attempts : attempts.slice(-maxShownAttempts);
  const isFirstShown = shown.length === attempts.length;
  const firstBegan = num(shown[0]?.assigned_at);
  const from = isFirstShown ? Math.min(startOf(run), firstBegan) : firstBegan;
  const to = Math.max(num(run.ended_at) || now.value, ...shown.map((attempt) => num(attempt.ended_at)));
  const lastEnded = shown.findLast((attempt) => num(attempt.ended_at) > 0);
  const span = Math.max(to - from, 1);
  return (
    <section>
      <h2>{t.attempts(attempts.length)}</h2>
      {!isFirstShown && (
        <button type="button" class="quiet" onClick={() => showAll(true)}>
          {t.olderAttempts(attempts.length - shown.length)}
        </button>
      )}
      <ol class="timeline">
        {shown.map((attempt, index) => (
          <Bar
            key={attempt.attempt}
            attempt={attempt}
            // Only an ended run has its message above the timeline.
            known={num(run.ended_at) === 0 && attempt === lastEnded ? undefined : run.message}
            from={from}
            span={span}
            hasAxis={hasAxis}
            before={index === 0 ? (isFirstShown ? from : 0) : num(shown[index - 1]?.ended_at)}
          />
        ))}
      </ol>
      {hasAxis && (
        <div class="axis" aria-hidden="true">
          <Time at={from} />
          <span>{formatDuration(to - from)}</span>
          <Time at={to} />
        </div>
      )}
    </section>
  );
}

function Bar(props: {
  attempt: Attempt;
  from: number;
  span: number;
  hasAxis: boolean;
  before: number;
  known: string | undefined;
}): JSX.Element {
  const { attempt, from, span, before, hasAxis } = props;
  const began = num(attempt.assigned_at);
  const ended = num(attempt.ended_at) || Math.max(now.value, began);
  const { state, word } = outcomeOf(attempt);
  // The other axis shows where the run has slept.
  const hasMessage = state !== 'SUCCEEDED' && (hasAxis || attempt.outcome !== 'ATTEMPT_OUTCOME_SLEEPS');
  const share = (ms: number): string => `${Math.min(100, Math.max(0, (ms / span) * 100))}%`;
  return (
    <li>
      <div class="attempt">
        <strong>{attempt.attempt}</strong>
        <Mark colour={state} icon={stateIcons[state]}>
          {word}
        </Mark>
        <span class="code">{attempt.task_tracker}</span>
        <span class="soft">
          {before > 0 && began - before > 0 && t.waited(formatDuration(began - before))}{' '}
          {t.ran(formatDuration(ended - began))}
        </span>
      </div>
      {hasAxis && (
        <div class="track">
          <div
            class={`bar state-${state.toLowerCase()}`}
            style={{ marginInlineStart: share(began - from), inlineSize: share(ended - began) }}
          />
        </div>
      )}
      {(attempt.message ?? '') !== '' && hasMessage && attempt.message !== props.known && (
        <Block text={t.runMessage(attempt.message ?? '')} />
      )}
      {attempt.late_outcome !== undefined && (
        <p class="hint">
          {t.lateResult} {attempt.late_message ?? ''}
        </p>
      )}
    </li>
  );
}
