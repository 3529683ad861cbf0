import type { ComponentChildren, JSX } from 'preact';
import { headlineOf, pageOf } from '../../../../shared/problems/problem-texts.js';
import { Icon } from '../components/icon.js';
import { Loaded } from '../components/loaded.js';
import { MissingTrackers } from '../components/missing.js';
import { Original, Time } from '../components/text.js';
import { reasonText } from '../components/wait-causes.js';
import { formatDistance, formatFullTime } from '../format.js';
import { num, type Response } from '../state/calls.js';
import { connection, useWatch } from '../state/live.js';
import { preferences } from '../state/preferences.js';
import { now } from '../state/time.js';
import { t } from '../texts/texts.js';
import { byCause } from './same-cause.js';

export type Problem = NonNullable<Response<'AlertService/ListProblems'>['problems']>[number];

/** Returns the headline of a problem in the language of the page, and the address of its details. */
export function describeProblem(problem: Problem): { headline: string; href: string } {
  const { kind = '', node_group = '', subject = '', instance_id = '', count, values = {}, message } = problem;
  const worded = {
    kind,
    node_group,
    subject,
    instance_id,
    count: num(count),
    values: values as Record<string, string>,
  };
  return { headline: headlineOf(worded, preferences.value.language) ?? message ?? kind, href: pageOf(worded) };
}

function Age({ since }: { since: number }): JSX.Element | null {
  return since === 0 ? null : (
    <span title={formatFullTime(since)}>{t.knownFor(formatDistance(now.value - since))}</span>
  );
}

/** Maximum number of further problems of one cause that a line names. */
const maxRelated = 3;

function ProblemRow(props: {
  problem: Problem;
  related: readonly Problem[];
  children: ComponentChildren;
}): JSX.Element {
  const { problem, related, children } = props;
  const { kind = '', severity = 'warning', cause = '', values, rule, stale } = problem;
  const { headline, href } = describeProblem(problem);
  const reason = String(values?.['reason'] ?? '');
  const explanation = t.explanations[reason] ?? t.explanations[kind];
  const silencedUntil = num(problem.silenced_until);
  return (
    <li class={severity === 'critical' ? 'bad' : ''}>
      <Icon name={severity === 'info' ? 'pause' : 'warning'} />
      <div class="what">
        <a href={href}>
          <strong>{headline}</strong>{' '}
          <span class="why">
            {reason in t.explanations && `${reasonText(reason)} · `}
            {explanation ?? t.runMessage(cause)}
          </span>
        </a>
        {explanation !== undefined && cause !== '' && <Original text={cause} />}
        {related.length > 0 && (
          <p class="related">
            {t.sameCause}
            {related
              .slice(0, maxRelated)
              .map(describeProblem)
              .map((each) => (
                <a key={each.headline} href={each.href}>
                  {each.headline}
                </a>
              ))}
            {related.length > maxRelated && <a href="alerts">{t.andMore(related.length - maxRelated)}</a>}
          </p>
        )}
      </div>
      <div class="marks">
        {rule !== undefined && <span class="tag">{t.problem.rule(rule)}</span>}
        {stale && <span class="tag">{t.problem.stale}</span>}
        {silencedUntil > 0 && (
          <span class="tag">
            {t.problem.silencedUntil} <Time at={silencedUntil} />
          </span>
        )}
        <Age since={num(problem.since)} />
        {children}
      </div>
    </li>
  );
}

function Doubt({ text }: { text: string }): JSX.Element {
  return (
    <p class="failure" role="alert">
      <Icon name="warning" /> {text}
    </p>
  );
}

/** The open problems. It says that there are none only while all trackers answer and have reported. */
export function Problems(props: {
  /** Maximum number of lines, which then are one for each cause. The others are behind a link to the page Alerts. */
  maxShown?: number;
  buttonsOf?: (problem: Problem) => ComponentChildren;
}): JSX.Element {
  const { maxShown = Infinity, buttonsOf } = props;
  const found = useWatch('AlertService/ListProblems', {});
  // One tracker lists the problems, and notices only later that another has stopped. All of them list the queues.
  const queues = useWatch('AdminService/ListQueues', {});
  const missing = queues.data?.missing ?? [];
  const all = found.data?.problems ?? [];
  const lines = buttonsOf === undefined ? byCause(all) : all.map((problem): [Problem] => [problem]);
  const isCurrent = (found.failure ?? queues.failure) === undefined && connection.value.state !== 'away';
  if (found.failure?.code === 'unimplemented' || found.failure?.reason === 'OLDER_TRACKER')
    return (
      <>
        <MissingTrackers addresses={missing} />
        <Doubt text={t.problem.olderServer} />
      </>
    );
  return (
    <>
      <MissingTrackers addresses={missing} />
      <Loaded watched={found}>
        {({ problems = [], unknown_partitions: unknown, truncated }) => (
          <>
            {num(unknown) > 0 && <Doubt text={t.problem.unknown(num(unknown))} />}
            {problems.length > 0 && (
              <ul class="problems" aria-label={t.problems}>
                {lines.slice(0, maxShown).map(([problem, ...related]) => (
                  <ProblemRow key={keyOf(problem)} problem={problem} related={related}>
                    {buttonsOf?.(problem)}
                  </ProblemRow>
                ))}
                {lines.length > maxShown && (
                  <li>
                    <a href="alerts">{t.andMore(lines.length - maxShown)}</a>
                  </li>
                )}
                {truncated && <li>{t.problem.truncated}</li>}
              </ul>
            )}
            {problems.length + num(unknown) + missing.length === 0 && !truncated && isCurrent && queues.data && (
              <p class="all-clear">
                <Icon name="check" /> {t.allClear}
              </p>
            )}
          </>
        )}
      </Loaded>
    </>
  );
}

function keyOf({ kind, node_group: group, subject, values, rule, instance_id: id }: Problem): string {
  return JSON.stringify([kind, group, subject, values?.['of'], rule, kind === 'APPROVAL_WAITS' && id]);
}
