import type { JSX } from 'preact';
import { useState } from 'preact/hooks';
import {
  detailOfEntry,
  type EntryState,
  type JournalEntry,
  stateOfEntry,
} from '../../../../shared/workflow/journal.ts';
import { errorText } from '../components/dialog.tsx';
import { Icon, type IconName } from '../components/icon.tsx';
import { isLive } from '../components/run-table.tsx';
import { Block, Time } from '../components/text.tsx';
import { formatDuration, shortened } from '../format.ts';
import { prettyJson } from '../payload.ts';
import { num, type Run } from '../state/calls.ts';
import { now } from '../state/time.ts';
import { waitTexts } from '../texts/wait-texts.ts';
import { SendButtons } from './run-messages.tsx';
import { readResult, useJournal } from './use-journal.ts';
import '../style/waterfall.css';

const stepsPerPage = 100;
/** The colour and the icon of each state of a step. */
const looks: Record<EntryState | 'ABANDONED', [colour: string, icon: IconName]> = {
  SUCCEEDED: ['succeeded', 'check'],
  FAILED: ['failed', 'cross'],
  TIMED_OUT: ['ready', 'warning'],
  RETRYING: ['ready', 'again'],
  SLEEPING: ['executing', 'clock'],
  WAITING: ['executing', 'waiting'],
  ABANDONED: ['cancelled', 'ban'],
};

/** The steps, sleeps and waits of a durable run on one axis of time. Open ones come last, so they are always shown. */
export function DurableSteps({ run }: { run: Run }): JSX.Element {
  const words = waitTexts();
  const { entries, failure } = useJournal(run.instance_id ?? '', run.run_state?.checkpoint ?? '');
  const [limit, setLimit] = useState(stepsPerPage);
  const open = entries.filter(({ until }) => until !== undefined);
  const shown = [...entries.filter(({ until }) => until === undefined), ...open].slice(-limit);
  const times = shown.flatMap(({ span, until }) =>
    span ? [span[0], until === undefined ? span[0] + span[1] : num(run.ended_at) || now.value] : [],
  );
  const [from, to] = [Math.min(...times), Math.max(...times)];
  return (
    <section class="durable-steps">
      <h2>{words.durableSteps}</h2>
      {failure && <p role="alert">{failure}</p>}
      {entries.length > limit && (
        <button type="button" onClick={() => setLimit(limit * 3)}>
          {words.showEarlier(entries.length - limit)}
        </button>
      )}
      <div class="waterfall">
        {times.length > 0 && (
          <div class="axis" aria-hidden="true">
            <Time at={from} />
            <span>{formatDuration(to - from)}</span>
            <Time at={to} />
          </div>
        )}
        <ol aria-label={words.durableSteps}>
          {shown.map((entry) => (
            <Step key={entry.name} run={run} entry={entry} axis={[from, to]} />
          ))}
        </ol>
      </div>
    </section>
  );
}

function Step({
  run,
  entry,
  axis: [from, to],
}: {
  run: Run;
  entry: JournalEntry;
  axis: [number, number];
}): JSX.Element {
  const words = waitTexts();
  const { name, span, until, error, receives } = entry;
  const state = until === undefined || isLive(run) ? stateOfEntry(entry) : 'ABANDONED';
  const tries = (entry.tries ?? 0) + (error ? 0 : 1);
  const ms = span && (until === undefined ? span[1] : to - span[0]);
  const share = (part = 0): string => `${(99 * part) / Math.max(to - from, 1)}%`;
  const [colour, icon] = looks[state];
  const isOpen = isLive(run) && until !== undefined;
  return (
    <li class={isOpen ? 'open' : ''}>
      <span class={`state-${colour}`}>
        <Icon name={icon} />
      </span>
      <div class="what">
        <strong>{name}</strong>
        <p class={state === 'FAILED' ? 'state-failed' : 'soft'}>
          {words.stepStates[state === 'WAITING' && receives ? 'RECEIVING' : state]}
          {tries > 1 && ` · ${words.tries(tries)}`}
        </p>
      </div>
      <div class="when">
        {span && (
          <div class="track">
            <div
              class={`bar state-${colour}`}
              style={{ marginInlineStart: share(span[0] - from), inlineSize: share(ms) }}
            />
          </div>
        )}
        <div class="outcome">
          {isOpen && state === 'WAITING' ? (
            <SendButtons run={run} wait={entry} />
          ) : (
            <Detail key={`${state} ${tries}`} id={run.instance_id ?? ''} entry={entry} />
          )}
          {isOpen && until > 0 && (
            <span>
              <span class="soft">{words.until}</span> <Time at={until} />
            </span>
          )}
        </div>
      </div>
      <span class="took soft">{ms !== undefined && formatDuration(ms)}</span>
    </li>
  );
}

/** The beginning of a result or error, which opens to all of it. */
function Detail({ id, entry }: { id: string; entry: JournalEntry }): JSX.Element | null {
  const [whole, setWhole] = useState<string>();
  const [text, stack] = [detailOfEntry(entry), entry.error?.cause?.stack];
  if (text.length <= 200 && !stack) return text === '' ? null : <code>{text}</code>;
  const load = async (): Promise<string> => (entry.chunk === undefined ? (stack ?? text) : readResult(id, entry));
  return (
    <details
      onToggle={({ currentTarget: { open } }) =>
        open &&
        void load().then(
          (each) => setWhole(prettyJson(each) ?? each),
          (error: unknown) => setWhole(errorText(error)),
        )
      }
    >
      <summary title={waitTexts().showResult}>
        <code>{shortened(text, 200)}</code>
      </summary>
      {whole !== undefined && <Block text={whole} />}
    </details>
  );
}
