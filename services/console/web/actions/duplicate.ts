import { addressOf } from '../state/address.js';
import type { Job } from '../state/calls.js';
import { denialReason } from '../state/session.js';
import { t } from '../texts/texts.js';
import type { Action } from './action.js';

/** Opens a copy of a run's job, or else of a schedule. A copy needs all of the job, and so the right to see payloads. */
export function duplicateAction(job: Job = {}, run?: string): Action | undefined {
  if (denialReason('payloads', job.node_group) !== undefined) return undefined;
  const source = run === undefined ? { group: job.node_group, schedule: job.task_id } : { run };
  return { label: t.duplicate, href: addressOf('new', source) };
}
