import { invalidField, LtsError } from '../../../../shared/errors/lts-error.ts';
import { quoted } from '../../../../shared/errors/quoted.ts';
import type { Job__Output } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { Rerun__Output } from '../../../../shared/grpc/generated/lts/v1/Rerun.ts';
import type { RetryJobsRequest__Output } from '../../../../shared/grpc/generated/lts/v1/RetryJobsRequest.ts';
import { withItemSteps } from '../../../../shared/workflow/step-items.ts';

type Chosen = Pick<RetryJobsRequest__Output, 'from_steps' | 'succeeded_steps' | 'skipped_steps'>;

/** Whether a request decides about single steps of a workflow. */
export function choosesSteps({
  from_steps: from,
  succeeded_steps: succeeded,
  skipped_steps: skipped,
}: Chosen): boolean {
  return from.length + succeeded.length + skipped.length > 0;
}

/**
 * Returns how the next run treats the steps of a workflow: as the request says, and otherwise as the ended run did.
 * Null if they all run as usual. Throws INVALID_ARGUMENT.
 *
 * @param before the decisions about the steps of the ended run
 */
export function rerunOf(
  { workflow }: Job__Output,
  before: Partial<Rerun__Output>,
  chosen: Chosen,
): Rerun__Output | null {
  if (choosesSteps(chosen) && !workflow)
    throw new LtsError('INVALID_ARGUMENT', 'the job is not a workflow; it has no steps');
  const names = new Set(workflow && withItemSteps(workflow).steps.map(({ name }) => name));
  const named = new Set<string>();
  for (const field of ['from_steps', 'succeeded_steps', 'skipped_steps'] as const)
    for (const name of chosen[field]) {
      if (!names.has(name)) throw invalidField(field, `${field} has ${quoted(name)}; the workflow has no such step`);
      if (named.has(name))
        throw new LtsError('INVALID_ARGUMENT', `step ${name} is named twice; name each step in only one option`);
      named.add(name);
    }
  const kept = (steps: readonly string[] = []): string[] => steps.filter((name) => !named.has(name));
  const rerun = {
    from_steps: chosen.from_steps,
    succeeded_steps: [...chosen.succeeded_steps, ...kept(before.succeeded_steps)],
    skipped_steps: [...chosen.skipped_steps, ...kept(before.skipped_steps)],
    resumed_steps: [],
    overruled: {},
  };
  return choosesSteps(rerun) ? rerun : null;
}
