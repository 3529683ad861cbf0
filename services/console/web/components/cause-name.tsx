import type { JSX } from 'preact';
import { shortened } from '../format.js';
import type { Run } from '../state/calls.js';
import { useWatch } from '../state/live.js';
import { t } from '../texts/texts.js';
import { badStates, stateOf } from './state.js';

/** What a failure says about its cause, in one line. */
export function causeText(run: Pick<Run, 'state' | 'message'>): string {
  if (stateOf(run) === 'MISSED') return t.missedHelp;
  return shortened((run.message ?? '').split('\n')[0] ?? '', 240) || t.states[stateOf(run)];
}

/** The text of a cause, of which an address has only the id. Any of its failures has it; `known` may be one. */
export function CauseName({ id, known }: { id: string; known?: Run | undefined }): JSX.Element {
  const isKnown = known !== undefined && badStates.includes(stateOf(known));
  const found = useWatch('AdminService/ListInstances', isKnown ? undefined : { cause: id, page_size: 1 }).data;
  const run = isKnown ? known : found?.instances?.[0];
  if (run === undefined) return <span class="code">{found === undefined ? '…' : id}</span>;
  return <span title={id}>{causeText(run)}</span>;
}
