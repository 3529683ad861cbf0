import type { JSX } from 'preact';
import type { Run } from '../state/calls.js';
import { t } from '../texts/texts.js';

/** A run or a schedule. */
export type Named = Pick<Run, 'job'>;

/** Names of the first runs or schedules, for questions. */
export function Names({ of }: { of: readonly Named[] }): JSX.Element {
  return (
    <ul class="names">
      {of.slice(0, 5).map(({ job }, index) => (
        <li key={index}>{job?.task_id ?? ''}</li>
      ))}
      {of.length > 5 && <li>{t.andMore(of.length - 5)}</li>}
    </ul>
  );
}

/** The groups of runs or schedules, each once. */
export function groupsOf(all: readonly Named[]): string[] {
  return [...new Set(all.map(({ job }) => job?.node_group ?? ''))];
}
