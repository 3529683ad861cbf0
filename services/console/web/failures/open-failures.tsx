import type { JSX } from 'preact';
import { causeText } from '../components/cause-name.tsx';
import { Icon } from '../components/icon.tsx';
import { Loaded } from '../components/loaded.tsx';
import { RelativeTime } from '../components/text.tsx';
import { formatCount } from '../format.ts';
import { inPlainWords } from '../plain-text.ts';
import { addressOf, runAddress } from '../state/address.ts';
import { type Cause, num } from '../state/calls.ts';
import { t } from '../texts/texts.ts';
import { nameOfWork } from './brief-problem.ts';
import { openCount } from './failure-state.tsx';
import { useNewestFailures } from './open-work.ts';

/** The list of Home with the open failures of the last week, one row for each cause. */
export function OpenFailures(): JSX.Element {
  return (
    <Loaded watched={useNewestFailures()}>
      {({ causes = [], more, more_open: isCut = false }) => {
        const open = causes.filter((cause) => openCount(cause) > 0);
        const hasMore = num(more) > 0 && open.length === causes.length;
        return (
          causes.length > 0 && (
            <section>
              <div class="section-head">
                <h2>
                  {t.failures.openFailures} <small>{t.spans['7d']}</small>
                </h2>
                <a href="failures">{hasMore ? t.andMore(num(more)) : t.allFailures}</a>
              </div>
              {open.length > 0 && (
                <ul class="failures">
                  {open.map((cause) => (
                    <FailureRow key={cause.cause} cause={cause} isCut={isCut} />
                  ))}
                </ul>
              )}
              {open.length === 0 && !isCut && <p class="hint">{t.failures.noneOpen}</p>}
              {isCut && <p class="hint">{t.failures.moreOpen}</p>}
            </section>
          )
        );
      }}
    </Loaded>
  );
}

/** A cause, as a link to its newest open run. It begins with the name of the work that has failed most often. */
function FailureRow({ cause, isCut }: { cause: Cause; isCut: boolean }): JSX.Element {
  const { state = 'FAILED', message = '', parent, types = [], schedules = [] } = cause;
  const [{ type = '', node_group: group = '' } = {}] = types;
  const [schedule] = schedules;
  const isOfSchedule = schedule !== undefined && 2 * num(schedule.count) >= num(cause.count);
  const others = (isOfSchedule ? schedules : types).length - 1;
  const filter = parent ? { parts: '1' } : { failure: cause.open === undefined ? undefined : 'open' };
  return (
    <li data-row>
      <a class="main" href={runAddress(parent ?? cause.open_instance_id ?? cause.instance_id ?? '')}>
        <strong>
          {isOfSchedule && <Icon name="calendar" />}{' '}
          {isOfSchedule ? schedule.task_id : nameOfWork(type, openCount(cause) > 1 ? '' : (cause.task_id ?? ''))}
        </strong>{' '}
        <small>
          {isOfSchedule ? schedule.node_group : group} {others > 0 && t.andMore(others)}
        </small>
      </a>
      <span class="error">{inPlainWords(causeText({ state: `INSTANCE_STATE_${state as 'FAILED'}`, message }))}</span>
      <a
        class="count"
        href={addressOf('runs', { state: 'failed', cause: cause.cause, last: '7d', ...filter })}
        title={t.allRuns}
      >
        {t.failures.openCount(`${formatCount(openCount(cause))}${isCut ? '+' : ''}`)}
      </a>
      <span class="when">
        <RelativeTime at={num(cause.last_at)} />
      </span>
    </li>
  );
}
