import type { JSX } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { formatTime } from '../format.ts';
import { addressOf } from '../state/address.ts';
import { call } from '../state/call.ts';
import { type Job, num, type Queue } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { now } from '../state/time.ts';
import { t } from '../texts/texts.ts';
import { Icon } from './icon.tsx';
import { Original, RelativeTime, Time } from './text.tsx';

type WaitCause = NonNullable<Queue['cause']>;

const askAgainMs = 10_000;

/** Page on which each wait reason can be fixed. */
const pagesByReason: Readonly<Record<string, string>> = {
  NO_WORKER: 'nodes',
  NO_RUNNER: 'nodes',
  NO_FREE_SLOT: 'nodes',
  WORKERS_DRAINED: 'nodes',
  NO_NODE_FITS: 'nodes',
  NODE_BUSY: 'nodes',
  RESOURCES_IN_USE: 'nodes',
  RESOURCES_CLAIMED: 'nodes',
  WORKERS_BLOCKED: 'nodes',
  MAX_RUNNING: 'groups',
  PAUSED: 'groups',
  START_RATE: 'groups',
  KEY_RUNNING: 'groups',
  KEY_RATE: 'groups',
  KEY_PAUSED: 'groups',
  SUSPENDED: 'schedules',
};

/** Wait reasons that resolve by themselves. */
const transientReasons = [
  'NOT_DUE',
  'RETRY_BACKOFF',
  'PARTS',
  'BEHIND_OTHERS',
  'SAME_TASK_RUNNING',
  'KEY_TURN',
  'MAX_PARALLEL',
  'SLEEPS',
];

const isTransient = ({ reason }: WaitCause): boolean =>
  transientReasons.some((name) => reason === `WAIT_REASON_${name}`);

/** Wait reasons whose message only repeats their end. */
const timedReasons = ['NOT_DUE', 'RETRY_BACKOFF', 'SLEEPS'];

/** Returns the name of a wait reason in the language of the viewer. */
export function reasonText(reason: string): string {
  const name = reason.replace('WAIT_REASON_', '');
  return t.reasons[name as keyof typeof t.reasons] ?? name;
}

/** One cause in a few words, with its end. The server's explanation is its tooltip. */
export function BriefCause({ cause }: { cause: WaitCause }): JSX.Element {
  const { reason = 'WAIT_REASON_UNSPECIFIED', message, until } = cause;
  const isPause = reason.endsWith('_PAUSED') && num(until) > 0;
  return (
    <span class={isTransient(cause) ? '' : 'warn'} title={t.explanations[reason] ?? message}>
      {reasonText(reason)}
      {isPause && ` · ${t.waitsUntil} ${formatTime(num(until))}`}
    </span>
  );
}

/** The main cause for which a run of a list waits. A page can watch only a few calls, so each row in sight asks by itself. */
export function MainCause({ id }: { id: string }): JSX.Element {
  const [causes, setCauses] = useState<readonly WaitCause[]>([]);
  const [isInSight, setInSight] = useState(false);
  const place = useRef<HTMLSpanElement>(null);
  useEffect(() => {
    const observer = new IntersectionObserver((entries) => setInSight(entries.some((each) => each.isIntersecting)));
    if (place.current) observer.observe(place.current.closest('[data-row]') ?? place.current);
    return () => observer.disconnect();
  }, []);
  const round = Math.floor(now.value / askAgainMs);
  useEffect(() => {
    if (!isInSight || document.hidden) return undefined;
    const left = new AbortController();
    call('AdminService/ExplainInstance', { instance_id: id }, left.signal).then(
      (answer) => setCauses(answer.causes ?? []),
      () => left.signal.aborted || setCauses([]),
    );
    return () => left.abort();
  }, [id, isInSight, round]);
  const cause = causes.find((each) => !isTransient(each)) ?? causes[0];
  return <span ref={place}>{cause && <BriefCause cause={cause} />}</span>;
}

/** Lists why a run does not start, the main cause first. */
export function WaitCauses({
  id,
  job,
  maxCauses = 5,
  hidesSleep = false,
}: {
  id: string;
  job?: Job;
  maxCauses?: number;
  /** Leaves out a sleep with an end, for pages that show it elsewhere. */
  hidesSleep?: boolean;
}): JSX.Element | null {
  const all = useWatch('AdminService/ExplainInstance', { instance_id: id }).data?.causes ?? [];
  const causes = all.filter(({ reason, until }) => !(hidesSleep && reason === 'WAIT_REASON_SLEEPS' && num(until) > 0));
  if (causes.length === 0) return null;
  return (
    <ul class="causes">
      {causes.slice(0, maxCauses).map(({ reason = '', message = '', until }) => {
        const name = reason.replace('WAIT_REASON_', '');
        const place = pagesByReason[name];
        const query = name.startsWith('KEY_') ? { keys: job?.node_group, key: job?.limit_key } : {};
        const hasMessage = num(until) === 0 || !timedReasons.includes(name);
        return (
          <li key={reason} class={transientReasons.includes(name) ? '' : 'warn'}>
            <Icon name={transientReasons.includes(name) ? 'waiting' : 'warning'} />
            <div>
              <strong>{reasonText(reason)}</strong>
              {num(until) > 0 && (
                <span class="until">
                  <span class="soft">{t.waitsUntil}</span> <Time at={num(until)} /> (<RelativeTime at={num(until)} />)
                </span>
              )}
              {hasMessage && <span class="explanation"> {t.explanations[reason] ?? message}</span>}
              {place !== undefined && (
                <>
                  {' '}
                  <a href={addressOf(place, query)}>{t.pages[place as 'nodes']}</a>
                </>
              )}
              {hasMessage && reason in t.explanations && <Original text={message} />}
            </div>
          </li>
        );
      })}
    </ul>
  );
}
