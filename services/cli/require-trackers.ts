import { LtsError } from '../../shared/errors/lts-error.js';
import type { Job } from '../../shared/grpc/generated/lts/v1/Job.js';
import type { Node__Output } from '../../shared/grpc/generated/lts/v1/Node.js';
import { versionedFields } from '../../shared/job/job-tree.js';
import { isOlder, releaseWith } from '../../shared/older-releases.js';
import type { Target } from './target.js';

/** Last release whose trackers accept and ignore later fields if they own the group, so that the job does the wrong work. */
const lastIgnoringRelease = '0.14.1';

type JobUse = 'submit' | 'update';

/** The nodes behind each target. One answer serves all jobs of a file. */
const nodesByTarget = new WeakMap<Target, Promise<Node__Output[]>>();

/**
 * Throws OLDER_TRACKER if a tracker would ignore a field of the job. A submit needs no tracker to answer: a gateway that
 * can list itself also checks each tracker before it sends the job there.
 */
export async function requireTrackersFor(job: Job, target: Target, use: JobUse = 'submit'): Promise<void> {
  for (const { name, since } of versionedFields(job)) {
    if (!isOlder(lastIgnoringRelease, since)) continue;
    const nodes = nodesByTarget.get(target) ?? listNodes(target, use === 'submit');
    nodesByTarget.set(target, nodes);
    const older = trackersToCheck(await nodes, use).find(({ version }) => isOlder(version, since));
    if (older !== undefined)
      throw new LtsError(
        'OLDER_TRACKER',
        `${name} needs all JobTrackers on version ${releaseWith(since)} or newer; update ${older.node_id} (${older.version}), or stop it`,
      );
  }
}

/** Returns the trackers. One that has just died has no version, and does not stop a submit through such a gateway. */
function trackersToCheck(nodes: readonly Node__Output[], use: JobUse): Node__Output[] {
  const skipsUnknown = use === 'submit' && nodes.some(({ kind }) => kind === 'NODE_KIND_GATEWAY');
  return nodes.filter(({ kind, version }) => kind === 'NODE_KIND_JOB_TRACKER' && !(skipsUnknown && version === ''));
}

/** Lists the nodes, or none for a caller that may only submit. */
async function listNodes(target: Target, withGateways: boolean): Promise<Node__Output[]> {
  try {
    return (await target.call('AdminService/ListNodes', { with_gateways: withGateways })).nodes;
  } catch (error) {
    if (error instanceof LtsError && error.reason === 'NOT_PERMITTED') return [];
    throw error;
  }
}
