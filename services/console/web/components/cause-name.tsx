import type { JSX } from 'preact';
import { readDecision } from '../../../../shared/workflow/decision.ts';
import { errorOf, scriptErrorLines } from '../../../../shared/problems/common-text.ts';
import { formatType, shortened } from '../format.ts';
import { scheduleAddress } from '../state/address.ts';
import { type Cause, type Run } from '../state/calls.ts';
import { useWatch } from '../state/live.ts';
import { t } from '../texts/texts.ts';
import { Icon } from './icon.tsx';
import { badStates, stateOf } from './state.tsx';

/** Returns the cause of a failure in one line. */
export function causeText(run: Pick<Run, 'state' | 'message'>): string {
  if (stateOf(run) === 'MISSED') return t.missedHelp;
  const error = errorOf(run.message ?? '');
  const decided = readDecision(error);
  if (decided) return t.rejection(decided.by, shortened(String(decided.comment ?? ''), 200));
  const lines = [t.runMessage(error.split('\n')[0] ?? ''), ...scriptErrorLines(error)];
  return shortened(lines.join(' · '), 240) || t.states[stateOf(run)];
}

/** Text of a failure cause, given its id. It is read from any run with that cause, such as `known`. */
export function CauseName({ id, known }: { id: string; known?: Run | undefined }): JSX.Element {
  const isKnown = known !== undefined && badStates.includes(stateOf(known));
  const found = useWatch('AdminService/ListInstances', isKnown ? undefined : { cause: id, page_size: 1 }).data;
  const run = isKnown ? known : found?.instances?.[0];
  if (run === undefined) return <span class="code">{found === undefined ? '…' : id}</span>;
  return <span title={id}>{causeText(run)}</span>;
}

const maxNamedSources = 3;

/** Names the schedules and the types of the runs that failed for a cause. */
export function CauseSources({ cause: { schedules = [], types = [] } }: { cause: Cause }): JSX.Element {
  const more = (all: readonly unknown[]): string =>
    all.length > maxNamedSources ? ` ${t.andMore(all.length - maxNamedSources)}` : '';
  const named = types.slice(0, maxNamedSources).map(({ type, node_group: group }) => `${formatType(type)} · ${group}`);
  return (
    <span class="sources">
      {schedules.slice(0, maxNamedSources).map(({ node_group: group = '', task_id: task = '' }) => (
        <a key={`${group} ${task}`} href={scheduleAddress(group, task)} title={t.inSchedules}>
          <Icon name="calendar" /> {task}
        </a>
      ))}
      {more(schedules)} {named.join(', ')}
      {more(types)}
    </span>
  );
}
