import type { JSX } from 'preact';
import { formatCount } from '../format.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { useOpenFailures } from './open-work.ts';

/** The count is no part of its link's name, so that a screen reader does not announce each change. */
function Count({ text }: { text: string }): JSX.Element {
  return (
    <span class="nav-count" aria-hidden="true" title={t.failures.openCount(text)}>
      {text}
    </span>
  );
}

/** The number of open failures, for the navigation. */
export function FailureCount(): JSX.Element | null {
  const open = useOpenFailures();
  return open?.count ? <Count text={open.text} /> : null;
}

/** The number of open problems that are not silenced, for the navigation. */
export function ProblemCount(): JSX.Element | null {
  const problems = useWatch('AlertService/ListProblems', {}).data?.problems ?? [];
  const count = problems.filter(({ silenced_until: until }) => until === undefined).length;
  return count === 0 ? null : <Count text={formatCount(count)} />;
}
