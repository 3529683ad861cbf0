import type { JSX } from 'preact';
import { detailOfEntry, type Journal, stateOfEntry } from '../../../../shared/workflow/journal.js';
import { Block, Time } from '../components/text.js';
import { waitTexts } from '../texts/wait-texts.js';

/** Lists the steps, sleeps and waits of a durable run. */
export function DurableSteps({ journal, isLive }: { journal: Journal; isLive: boolean }): JSX.Element {
  const words = waitTexts();
  return (
    <div>
      <h2>{words.durableSteps}</h2>
      <dl class="pairs">
        {journal.entries.map((entry) => (
          <div key={entry.name}>
            <dt>{entry.name}</dt>
            <dd>
              {words.stepStates[isLive || entry.until === undefined ? stateOfEntry(entry) : 'ABANDONED']}
              {isLive && entry.until ? (
                <>
                  {' '}
                  · {words.until} <Time at={entry.until} />
                </>
              ) : null}
              {detailOfEntry(entry) && <Block text={detailOfEntry(entry)} />}
            </dd>
          </div>
        ))}
      </dl>
    </div>
  );
}
