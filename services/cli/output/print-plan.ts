import { adviceFor } from '../../../shared/errors/force-advice.ts';
import { LtsError } from '../../../shared/errors/lts-error.ts';
import { forceReasonsOf, labelOf, type PlanRow } from '../../../shared/rerun/plan.ts';
import { describeRow } from '../../../shared/rerun/plan-words.ts';
import { englishPlan } from '../../../shared/rerun/english-plan.ts';
import type { Output } from './output.ts';

/** Prints a plan to standard error, or the warnings if there is no plan. */
export function printPlan(
  output: Output,
  { plan = [], warnings = [] }: { plan?: PlanRow[]; warnings?: string[] },
): void {
  for (const row of plan) {
    const label = englishPlan.labels[labelOf(row)] ?? labelOf(row);
    output.message(`${label.padEnd(10)}  ${describeRow(row, englishPlan)}`);
  }
  if (plan.length === 0) for (const warning of warnings) output.message(`warning: ${warning}`);
}

/**
 * Throws the error of a repair. If that needs force, it prints the plan in place of the error's text.
 *
 * @param readPlan makes a forced dry run
 */
export async function throwWithPlan(
  output: Output,
  error: unknown,
  readPlan: () => Promise<PlanRow[]>,
): Promise<never> {
  const plan = error instanceof LtsError && error.forceReasons ? await readPlan().catch(() => []) : [];
  const forceReasons = forceReasonsOf(plan);
  if (forceReasons.length === 0) throw error;
  printPlan(output, { plan });
  throw new LtsError('NOT_CHANGEABLE', `refused for ${forceReasons.join(', ')}${adviceFor(forceReasons)}`, {
    forceReasons,
  });
}
