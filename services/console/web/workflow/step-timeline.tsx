import type { JSX } from 'preact';
import { formatDuration, formatFullTime } from '../format.ts';
import { Icon } from '../components/icon.tsx';
import { lookOf, stateOf } from '../components/state.tsx';
import { Time } from '../components/text.tsx';
import { runAddress } from '../state/address.ts';
import { num, type Run } from '../state/calls.ts';
import { now } from '../state/time.ts';
import { t } from '../texts/texts.ts';
import { type ShownStep, startOf } from './shown-steps.ts';

const maxShownSteps = 150;

/** The steps that have begun, on one axis of time. A bar is the last attempt, a thin line the time before it. */
export function StepTimeline({ run, steps }: { run: Run; steps: readonly ShownStep[] }): JSX.Element | null {
  const begun = steps
    .flatMap((shown) => (shown.run === undefined ? [] : [{ name: shown.name, part: shown.run, began: startOf(shown) }]))
    .toSorted((a, b) => num(a.part.created_at) - num(b.part.created_at));
  if (begun.length === 0) return null;
  const from = num(begun[0]?.part.created_at);
  const to = Math.max(num(run.ended_at) || now.value, ...begun.map(({ part }) => num(part.ended_at)));
  const share = (ms: number): string => `${(Math.max(0, ms) / Math.max(to - from, 1)) * 100}%`;
  return (
    <section class="step-timeline">
      <h2>{t.stepTimeline}</h2>
      <ol aria-label={t.stepTimeline}>
        {begun.slice(0, maxShownSteps).map(({ name, part, began }) => {
          const [created, ended] = [num(part.created_at), num(part.ended_at) || to];
          const { colour, icon } = lookOf(part);
          const state = `state-${colour.toLowerCase()}`;
          return (
            <li key={name} title={`${t.states[stateOf(part)]}, ${formatFullTime(began || created)}`}>
              <a href={runAddress(part.instance_id ?? '')}>
                <span class={state}>
                  <Icon name={icon} />
                </span>{' '}
                {name}
                {num(part.attempt) > 1 && <span class="soft"> · {t.attempts(num(part.attempt))}</span>}
              </a>
              <div class="track">
                <div
                  class="wait-line"
                  style={{ marginInlineStart: share(created - from), inlineSize: share((began || ended) - created) }}
                />
                {began > 0 && <div class={`bar ${state}`} style={{ inlineSize: share(ended - began) }} />}
              </div>
              <span class="soft">{began > 0 && formatDuration(ended - began)}</span>
            </li>
          );
        })}
      </ol>
      <div class="axis" aria-hidden="true">
        <Time at={from} />
        <span>{formatDuration(to - from)}</span>
        <Time at={to} />
      </div>
      {begun.length > maxShownSteps && <p class="hint">{t.andMore(begun.length - maxShownSteps)}</p>}
    </section>
  );
}
