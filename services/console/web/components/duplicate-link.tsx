import type { JSX } from 'preact';
import { addressOf } from '../state/address.js';
import type { Job } from '../state/calls.js';
import { denialReason } from '../state/session.js';
import { t } from '../texts/texts.js';

/** Link to a copy of a run's job, or else of a schedule. A copy needs all of the job, and so the right to see payloads. */
export function DuplicateLink({
  job = {},
  run,
}: {
  job: Job | undefined;
  run?: string | undefined;
}): JSX.Element | null {
  if (denialReason('payloads', job.node_group) !== undefined) return null;
  const source = run === undefined ? { group: job.node_group, schedule: job.task_id } : { run };
  return (
    <a class="button" href={addressOf('new', source)}>
      {t.duplicate}
    </a>
  );
}
