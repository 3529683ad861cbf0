import { adviceFor, type Consent } from '../../../../shared/errors/force-advice.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { bounded, forceReasonsOf, type PlanRow, textsOf, withoutAdvice } from '../../../../shared/rerun/plan.ts';

/** Room for a list of reasons. A gRPC status keeps 1,024 characters, and must end with the advice. */
const maxListLength = 750;

export interface Verdict {
  plan: PlanRow[];
  /** The texts of the plan, for callers that do not read rows. */
  warnings: string[];
  refusal: LtsError | undefined;
}

/** Decides whether a repair with these rows may start. */
export function judgePlan(found: readonly PlanRow[], { force, nothing_undone: isIntact }: Consent): Verdict {
  const rows = found.filter((row) => !isIntact || row.force_reason !== 'UNDECLARED');
  const [plan, forceReasons] = [bounded(rows), forceReasonsOf(rows)];
  const obstacles = textsOf(rows.filter((row) => row.force_reason));
  const warnings = textsOf(rows.filter((row) => !row.force_reason));
  if (obstacles.length === 0) return { plan, warnings, refusal: undefined };
  const message = `${forceReasons.join(', ')}: ${inOneLine(obstacles)}${adviceFor(forceReasons)}`;
  return {
    plan,
    warnings: [`forced in spite of: ${inOneLine(obstacles.map((text) => withoutAdvice(text)))}`, ...warnings],
    refusal: force ? undefined : new LtsError('NOT_CHANGEABLE', message, { forceReasons }),
  };
}

function inOneLine(all: readonly string[]): string {
  if (all.length === 1) return all.join();
  const isLong = all.join('; (1) ').length > maxListLength;
  let length = 0;
  const shown = all
    .map((text, at) => `(${at + 1}) ${isLong ? withoutAdvice(text) : text}`)
    .filter((text, at) => (length += text.length + 2) <= maxListLength + 6 || at === 0);
  return `${all.length} reasons${all.length > shown.length ? ', among them' : ''}: ${shown.join('; ')}`;
}
