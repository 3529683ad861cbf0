/* The rules and limits of a job type, as its runner carries them to the worker's Hello. */
import { LtsError } from '../../../shared/errors/lts-error.ts';
import type { TypeRules } from '../../../shared/grpc/generated/lts/v1/TypeRules.ts';
import { message } from '../../../shared/job/field-checks.ts';
import { typeLimitChecks } from '../../../shared/job/limit-fields.ts';
import { type RuleFields, rulesIn } from '../../../shared/job/rules/run-rules.ts';
import type { Runners } from '../run/runner.ts';
import { originsOf } from './idle-runners.ts';

/** Limits of a job type in its group, over all workers. An operator's edit goes before them. */
export interface JobTypeLimits {
  /** Maximum number of its attempts that run at the same time. */
  max_running?: number | undefined;
  /** Maximum number of its attempts that start per second. */
  starts_per_second?: number | undefined;
}

const { max_running, starts_per_second } = typeLimitChecks;
const limitsCheck = message({ max_running, starts_per_second });

/** Returns the declaration of a type with these checked fields. Throws INVALID_ARGUMENT for its limits. */
export function declarationOf(fields: RuleFields, hasKey: boolean, limits: JobTypeLimits | undefined): TypeRules {
  return { ...rulesIn(fields), has_key: hasKey, ...(limits && { limits: limitsCheck(limits, 'limits') }) } as TypeRules;
}

/**
 * Returns the declarations of the typed runners, with the handlers that are beside them. Throws INVALID_ARGUMENT for an
 * `onCancel` without its runner, which would never run. An `onFailure` may have an entry instead.
 */
export function typeRulesOf(runners: Runners): TypeRules[] {
  const origins = originsOf(runners);
  const announced = Map.groupBy(
    [...origins.values()].flatMap((each) => each.announces ?? []),
    ({ type }) => type,
  );
  for (const [type, handlers] of announced)
    if (origins.get(type)?.rules === undefined && handlers.some((each) => each.on_cancel))
      throw new LtsError('INVALID_ARGUMENT', `the worker has onCancel of ${type}, but not its runner; give it both`);
  return [...origins].flatMap(([type, { rules }]) =>
    rules === undefined ? [] : [Object.assign({ ...rules, type }, ...(announced.get(type) ?? [])) as TypeRules],
  );
}
