import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Rerun__Output } from '../../../../shared/grpc/generated/lts/v1/Rerun.ts';
import type { RetryJobsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/RetryJobsRequest.ts';
import { refuse } from '../../../../shared/job/field-checks.ts';
import {
  batchWaitPrefix,
  blockedStepOf,
  hasFailedParts,
  isFailure,
  type Journal,
  obstacleAt,
  partsObstacle,
  partsWaitPrefix,
  unsavedStepOf,
} from '../../../../shared/workflow/journal.ts';
import { obstacle, type PlanRow } from '../../../../shared/rerun/plan.ts';
import type { InstanceRow } from '../../store/status-store.ts';

const succeededText = 'the run has succeeded, so its durable steps would all run again';
const maxNames = 5;

/** Returns the succeeded steps that have seen failed parts, or have come after a wait that the runner has gone on from. */
function stepsAfterFailedParts({ entries }: Journal): string[] {
  const first = entries.findIndex((each) =>
    hasFailedParts(each) ? each.followedBy : each.sawFailedParts && !each.error,
  );
  return (first < 0 ? [] : entries.slice(first))
    .filter(
      ({ name, error, signals }) =>
        !error && !signals && ![partsWaitPrefix, batchWaitPrefix].some((prefix) => name.startsWith(prefix)),
    )
    .map(({ name }) => name);
}

/**
 * Returns the failed steps that the rerun of a durable run tries again, besides those on which no step has built, and the
 * reasons against that.
 */
export function durableRerunOf(
  { state }: InstanceRow,
  journal: Journal,
  request: RetryJobsRequest__Output,
): { rerun: Rerun__Output | null; obstacles: PlanRow[] } {
  const { from_steps: named, succeeded_steps, skipped_steps } = request;
  if (succeeded_steps.length + skipped_steps.length > 0)
    throw new LtsError('INVALID_ARGUMENT', 'only the steps of a workflow can be skipped or marked as succeeded');
  // A success leaves no state to its rerun.
  if (named.length > 0 && state === 'SUCCEEDED')
    throw new LtsError('NOT_CHANGEABLE', 'a durable run that has succeeded cannot be resumed from a step');
  const stale = stepsAfterFailedParts(journal);
  const failed = new Set([journal.unsaved, ...journal.entries.filter(isFailure).map(({ name }) => name), ...stale]);
  const steps = named.length > 0 ? named : [blockedStepOf(journal) ?? []].flat();
  for (const name of steps) if (!failed.has(name)) refuse('from_steps', name, 'the run has no such failed step');
  const obstacles = steps
    .flatMap((name) => stepObstacle(journal, name))
    .concat(
      state === 'SUCCEEDED' && journal.entries.length > 0
        ? obstacle('REPEATS', succeededText)
        : obstacle('CHANGED', partsObstacle(journal)),
    );
  const kept = stale.filter((name) => !steps.includes(name));
  if (kept.length > 0 && state !== 'SUCCEEDED')
    obstacles.push(
      ...obstacle(
        'CHANGED',
        `work may be missed, because these steps keep stored results that may lack the failed parts: ${kept.slice(0, maxNames).join(', ')}${kept.length > maxNames ? ' and later ones' : ''}; check their work`,
      ),
    );
  // Failed parts run again, so the waits that have counted them must too.
  const waits = journal.entries.filter((each) => hasFailedParts(each) && each.followedBy !== undefined);
  const reopened = [...new Set([...steps, ...waits.map(({ name }) => name)])];
  return {
    rerun:
      reopened.length === 0
        ? null
        : { from_steps: reopened, succeeded_steps, skipped_steps, resumed_steps: [], overruled: {} },
    obstacles,
  };
}

/** Returns why the durable runner of a workflow's step cannot go on where it has failed. */
export function durableObstacles(journal: Journal | undefined): PlanRow[] {
  return journal
    ? [...stepObstacle(journal, blockedStepOf(journal)), ...obstacle('CHANGED', partsObstacle(journal))]
    : [];
}

function stepObstacle(journal: Journal, name: string | undefined): PlanRow[] {
  const text = obstacleAt(journal, name);
  if (name === unsavedStepOf(journal)) return obstacle('REPEATS', text);
  return obstacle('CHANGED', text && `${text}; if it has, retry with --from-start`);
}
