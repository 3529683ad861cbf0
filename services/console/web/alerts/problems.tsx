import type { ComponentChildren, JSX } from 'preact';
import { causeText } from '../components/cause-name.tsx';
import { inPlainWords } from '../plain-text.ts';
import { scheduleAddress } from '../state/address.ts';
import { briefHeadline, nameOfProblem } from '../failures/brief-problem.ts';
import { headlineOf, pageOf, type WordedProblem } from '../../../../shared/problems/problem-texts.ts';
import { Icon } from '../components/icon.tsx';
import { Loaded } from '../components/loaded.tsx';
import { MissingTrackers } from '../components/missing.tsx';
import { Original, Time } from '../components/text.tsx';
import { reasonText } from '../components/wait-causes.tsx';
import { formatDistance, formatFullTime } from '../format.ts';
import { num, type Response } from '../state/calls.ts';
import { connection, useWatch } from '../state/live.ts';
import { preferences } from '../state/preferences.ts';
import { now } from '../state/time.ts';
import { t } from '../texts/texts.ts';
import { byCause, ofFailures } from './same-cause.ts';

export type Problem = NonNullable<Response<'AlertService/ListProblems'>['problems']>[number];

function worded({ kind = '', node_group = '', subject = '', instance_id = '', count, values }: Problem): WordedProblem {
  return { kind, node_group, subject, instance_id, count: num(count), values: { ...values } as Record<string, string> };
}

/** Returns the headline of a problem in the language of the page, and the address of its details. */
export function describeProblem(problem: Problem): { headline: string; href: string } {
  const { kind = '', node_group = '', subject = '', message } = problem;
  return {
    headline: headlineOf(worded(problem), preferences.value.language) ?? message ?? kind,
    href: kind === 'PERIOD_OPEN' ? scheduleAddress(node_group, subject) : pageOf(worded(problem)),
  };
}

/** The beginning of a row of Home: the name of the work and its group, then what is wrong. */
function Lead({ problem, headline }: { problem: WordedProblem; headline: string }): JSX.Element {
  const name = nameOfProblem(problem);
  if (name === '') return <strong>{inPlainWords(headline)}</strong>;
  return (
    <>
      <strong>{name}</strong> {name !== problem.node_group && <small>{problem.node_group}</small>}{' '}
      <span class="headline">{inPlainWords(briefHeadline(problem) ?? headline)}</span>
    </>
  );
}

function Age({ since }: { since: number }): JSX.Element | null {
  return since === 0 ? null : (
    <span title={formatFullTime(since)}>{t.knownFor(formatDistance(now.value - since))}</span>
  );
}

/** @param props.others the number of further problems with its cause, if the row is one line of Home */
function ProblemRow(props: { problem: Problem; others?: number; children: ComponentChildren }): JSX.Element {
  const { problem, others, children } = props;
  const { kind = '', severity = 'warning', cause = '', values, rule, stale } = problem;
  const isBrief = others !== undefined;
  const { headline, href } = describeProblem(isBrief ? { ...problem, values: { ...values, title: '' } } : problem);
  const reason = String(values?.['reason'] ?? '');
  const explanation = values?.['slow'] ? t.explanations['slow'] : (t.explanations[reason] ?? t.explanations[kind]);
  // The cause is that of the newest run, and the others may have failed for other causes.
  const isOneOfMany = ofFailures.includes(kind) && num(problem.count) > 1 && cause !== '' && !explanation;
  const silencedUntil = num(problem.silenced_until);
  return (
    <li class={severity === 'critical' ? 'bad' : ''}>
      <Icon name={severity === 'info' ? 'pause' : 'warning'} />
      <div class="what">
        <a href={href}>
          {isBrief ? <Lead problem={worded(problem)} headline={headline} /> : <strong>{headline}</strong>}{' '}
          <span class="why">
            {reason in t.explanations && `${reasonText(reason)} · `}
            {isOneOfMany && `${t.latestError} `}
            {explanation ??
              (isBrief && cause
                ? inPlainWords(causeText({ state: 'INSTANCE_STATE_FAILED', message: cause }))
                : t.runMessage(cause))}
          </span>
        </a>
        {!isBrief && explanation !== undefined && cause !== '' && <Original text={cause} />}
      </div>
      <div class="marks">
        {isBrief && others > 0 && (
          <a class="button small" href="alerts" aria-label={t.andMore(others)}>
            +{others}
          </a>
        )}
        {!isBrief && rule !== undefined && <span class="tag">{t.problem.rule(rule)}</span>}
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

function actionOf({ kind = '' }: Problem): string {
  if (kind === 'APPROVAL_WAITS' || kind === 'WORKFLOW_HELD') return t.actions.decide;
  return ofFailures.includes(kind) ? t.actions.repair : t.actions.show;
}

/** One line for each cause, grouped by severity. */
function Summary({ problems, maxShown }: { problems: readonly Problem[]; maxShown: number }): JSX.Element {
  const lines = byCause(problems);
  return (
    <div class="needs">
      {Object.entries(t.urgencies).map(([name, title]) => {
        const own = lines.slice(0, maxShown).filter(([{ severity = 'warning' }]) => severity === name);
        return (
          own.length > 0 && (
            <div key={name}>
              <h2>{title}</h2>
              <ul class="problems" aria-label={title}>
                {own.map(([problem, ...others]) => (
                  <ProblemRow key={keyOf(problem)} problem={problem} others={others.length}>
                    <a class="button small" href={describeProblem(problem).href}>
                      {actionOf(problem)}
                    </a>
                  </ProblemRow>
                ))}
              </ul>
            </div>
          )
        );
      })}
      {lines.length > maxShown && (
        <p class="hint">
          <a href="alerts">{t.andMore(lines.length - maxShown)}</a>
        </p>
      )}
    </div>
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
  const { maxShown, buttonsOf } = props;
  const found = useWatch('AlertService/ListProblems', {});
  // One tracker lists the problems, and notices only later that another has stopped. All of them list the queues.
  const queues = useWatch('AdminService/ListQueues', {});
  const missing = queues.data?.missing ?? [];
  const isCurrent = (found.failure ?? queues.failure) === undefined && connection.value.state !== 'away';
  return (
    <>
      <MissingTrackers addresses={missing} />
      <Loaded watched={found}>
        {({ problems = [], unknown_partitions: unknown, truncated }) => (
          <>
            {num(unknown) > 0 && <Doubt text={t.problem.unknown(num(unknown))} />}
            {maxShown !== undefined && <Summary problems={problems} maxShown={maxShown} />}
            {maxShown === undefined && problems.length > 0 && (
              <ul class="problems" aria-label={t.problems}>
                {problems.map((problem) => (
                  <ProblemRow key={keyOf(problem)} problem={problem}>
                    {buttonsOf?.(problem)}
                  </ProblemRow>
                ))}
              </ul>
            )}
            {truncated && <p class="hint">{t.problem.truncated}</p>}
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
