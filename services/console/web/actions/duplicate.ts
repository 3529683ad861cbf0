import { addressOf } from '../state/address.ts';
import type { Job } from '../state/calls.ts';
import { denialReason } from '../state/session.ts';
import { t } from '../texts/texts.ts';
import type { Action } from './action.tsx';

/** Opens a copy of a run's job, or else of a schedule. A copy needs all of the job, and so the right to see payloads. */
export function duplicateAction(job: Job = {}, run?: string): Action | undefined {
  if (denialReason('payloads', job.node_group) !== undefined) return undefined;
  const source = run === undefined ? { group: job.node_group, schedule: job.task_id } : { run };
  return { label: t.duplicate, href: addressOf('new', source) };
}
