import { LtsError } from '../../shared/errors/lts-error.js';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.js';
import type { Node__Output } from '../../shared/grpc/generated/lts/v1/Node.js';
import { versionedFields } from '../../shared/job/job-tree.js';
import { isOlder } from '../../shared/older-releases.js';
import type { Target } from './target.js';

/** Last release whose trackers accept and ignore later fields if they own the group, so that the job does the wrong work. */
const lastIgnoringRelease = '0.14.1';

/** The nodes behind each target. One answer serves all jobs of a file. */
const nodesByTarget = new WeakMap<Target, Promise<Node__Output[]>>();

/** Throws OLDER_TRACKER if a tracker would ignore a field of the job. */
export async function requireTrackersFor(job: Job, target: Target): Promise<void> {
  for (const { name, since } of versionedFields(job)) {
    if (!isOlder(lastIgnoringRelease, since)) continue;
    const nodes = nodesByTarget.get(target) ?? listNodes(target);
    nodesByTarget.set(target, nodes);
    const older = (await nodes).find(
      ({ kind, version }) => kind === 'NODE_KIND_JOB_TRACKER' && isOlder(version, since),
    );
    if (older !== undefined)
      throw new LtsError(
        'OLDER_TRACKER',
        `${name} needs all JobTrackers on version ${since} or newer; update ${older.node_id} (${older.version}), or stop it`,
      );
  }
}

/** Lists the nodes, or none for a caller that may only submit. */
async function listNodes(target: Target): Promise<Node__Output[]> {
  try {
    return (await target.call('AdminService/ListNodes', {})).nodes;
  } catch (error) {
    if (error instanceof LtsError && error.reason === 'NOT_PERMITTED') return [];
    throw error;
  }
}
