import { LtsError } from '../../../shared/errors/lts-error.js';
import type { Job__Output } from '../../../shared/grpc/generated/lts/v1/Job.js';
import { versionedFields } from '../../../shared/job/job-tree.js';
import type { ClusterView } from './cluster-view.js';
import { isOlder } from '../../../shared/older-releases.js';
import { anyNameSince } from '../../../shared/job/names/name-rule.js';
import { olderBatchForm, olderTaskIdForm } from '../../../shared/job/names/older-names.js';
import { batchOf } from '../../../shared/workflow/batches.js';

/* A tracker of the previous release may take over any group, so nothing is stored that it would not understand. */

/** Refuses a job with a field, also in a step, that a registered tracker does not know. Throws OLDER_TRACKER. */
export function requireUpdated(job: Job__Output, older: ClusterView['older']): void {
  if (older.length === 0) return;
  for (const { name, since } of versionedFields(job)) requireVersion(name, since, older);
  for (const taskId of [job.task_id, ...job.followers, ...job.follows_all]) requireName(taskId, olderTaskIdForm, older);
  requireName(batchOf(job.parent) ?? '', olderBatchForm, older);
}

/** Refuses a name that one of these trackers would not accept. Throws OLDER_TRACKER. */
export function requireName(name: string, olderForm: RegExp, trackers: ClusterView['versions']): void {
  if (name !== '' && !olderForm.test(name)) requireVersion(`the name ${JSON.stringify(name)}`, anyNameSince, trackers);
}

/** Refuses a feature that one of these trackers is too old for. Throws OLDER_TRACKER. */
export function requireVersion(feature: string, since: string, trackers: ClusterView['versions']): void {
  const unable = trackers.filter(({ version }) => isOlder(version, since));
  if (unable.length === 0) return;
  const names = unable.map(({ nodeId, version }) => `${nodeId} (${version})`).join(', ');
  throw new LtsError(
    'OLDER_TRACKER',
    `${feature} needs all JobTrackers on version ${since} or newer; update ${names}, or stop them`,
  );
}
