import type { JSX } from 'preact';
import { shortened } from '../format.js';
import type { Run } from '../state/calls.js';
import { useWatch } from '../state/live.js';
import { t } from '../texts/texts.js';
import { badStates, stateOf } from './state.js';

/** Returns the cause of a failure in one line. */
export function causeText(run: Pick<Run, 'state' | 'message'>): string {
  if (stateOf(run) === 'MISSED') return t.missedHelp;
  return shortened((run.message ?? '').split('\n')[0] ?? '', 240) || t.states[stateOf(run)];
}

/** Text of a failure cause, given its id. It is read from any run with that cause, such as `known`. */
export function CauseName({ id, known }: { id: string; known?: Run | undefined }): JSX.Element {
  const isKnown = known !== undefined && badStates.includes(stateOf(known));
  const found = useWatch('AdminService/ListInstances', isKnown ? undefined : { cause: id, page_size: 1 }).data;
  const run = isKnown ? known : found?.instances?.[0];
  if (run === undefined) return <span class="code">{found === undefined ? '…' : id}</span>;
  return <span title={id}>{causeText(run)}</span>;
}
