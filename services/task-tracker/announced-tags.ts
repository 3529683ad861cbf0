import { LtsError } from '../../shared/errors/lts-error.ts';
import { capabilityTags } from '../../shared/job/job-tree.ts';
import { secretTag } from '../../shared/secrets/references.ts';
import type { Secrets } from '../../shared/secrets/secrets-file.ts';

/** Maximum number of tags that a JobTracker accepts from a worker. */
export const maxTags = 100;

/** The tags of a worker: those of its settings, its secrets, and the fields of jobs that it knows. Throws CONFIG_INVALID. */
export function announcedTags(own: readonly string[], secrets: Secrets): string[] {
  const tags = [...own, ...[...secrets.keys()].map(secretTag), ...capabilityTags];
  if (secrets.size > 0 && tags.length > maxTags)
    throw new LtsError(
      'CONFIG_INVALID',
      `secrets: a worker can have ${maxTags - capabilityTags.length} secrets and tags together, not ${own.length + secrets.size}`,
    );
  // A worker whose own tags fill the limit gets no job that needs one of the capabilities that are cut off.
  return tags.slice(0, maxTags);
}
