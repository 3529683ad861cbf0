/* The rules and limits that workers declare for their job types. */
import { cancelledSuffix, failedSuffix } from '../../../../shared/definitions/failure.ts';
import type { TypeRules, TypeRules__Output } from '../../../../shared/grpc/generated/lts/v1/TypeRules.ts';
import { refuse, texts } from '../../../../shared/job/field-checks.ts';
import { givenFields } from '../../../../shared/job/given-fields.ts';
import { jobFields } from '../../../../shared/job/job-fields.ts';
import { typeLimitChecks } from '../../../../shared/job/limit-fields.ts';
import { ruleNames, rulesIn, setsRule } from '../../../../shared/job/rules/run-rules.ts';
import type { DeclaredRules, JobRules, TypeHandlers } from '../../../../shared/job/rules/type-rules.ts';
import type { TypeLimits } from '../../store/group-limits.ts';

/** What one worker, or all workers of a group, declare for a type. */
export interface Declared {
  rules: DeclaredRules;
  hasKey: boolean;
  limits: Omit<TypeLimits, 'isPaused'>;
}

export type DeclaredTypes = ReadonlyMap<string, Declared>;

/** Checks the declarations of a worker that runs these types, or any if there are none. Throws INVALID_ARGUMENT. */
export function checkTypeRules(declarations: readonly TypeRules__Output[], types: readonly string[]): void {
  const named = declarations.map(({ type }) => type);
  texts(1_000)(named, 'type_rules.type');
  const [run, seen] = [new Set(types), new Set<string>()];
  for (const declaration of declarations) {
    const { type, limits } = declaration;
    if (run.size > 0 && !run.has(type)) refuse('type_rules.type', type, 'name one of the types that this worker runs');
    if (seen.size === seen.add(type).size) refuse('type_rules.type', type, 'declare each type once');
    for (const name of ruleNames)
      if (setsRule(declaration, name)) jobFields[name].check(declaration[name], `type_rules.${type}.${name}`);
    if (declaration.on_failure) jobFields.type.check(type + failedSuffix, 'the type of a failure handler');
    if (declaration.on_cancel) jobFields.type.check(type + cancelledSuffix, 'the type of a cancel handler');
    if (limits?.paused) refuse(`type_rules.${type}.limits.paused`, true, 'only an operator pauses a type');
    for (const name of ['max_running', 'starts_per_second'] as const)
      if (limits?.[name] !== undefined) typeLimitChecks[name](limits[name], `type_rules.${type}.limits.${name}`);
  }
}

/** Converts checked declarations. */
export function declaredTypesOf(declarations: readonly TypeRules__Output[]): DeclaredTypes {
  return new Map(
    declarations.map((declaration) => {
      const { type, has_key: hasKey, limits } = declaration;
      // Runs store these rules, so the retry policy keeps only the members that are set.
      const rules = givenFields(rulesIn(declaration)) as DeclaredRules;
      if (declaration.retry_policy) rules.retry_policy ??= {} as NonNullable<JobRules['retry_policy']>;
      if (declaration.on_failure || declaration.on_cancel) rules.handlers = handlersOf(declaration, rules);
      return [
        type,
        { rules, hasKey, limits: { maxRunning: limits?.max_running, startsPerSecond: limits?.starts_per_second } },
      ];
    }),
  );
}

/** Converts the rules and handlers of types to their messages. */
export function toTypeRules(declared: DeclaredTypes): TypeRules[] {
  return Array.from(declared, ([type, { rules, hasKey }]) => ({
    ...(rulesIn(rules) as TypeRules),
    type,
    has_key: hasKey,
    on_failure: rules.handlers?.onFailure !== undefined,
    on_cancel: rules.handlers?.onCancel === true,
  }));
}

function handlersOf(declaration: TypeRules__Output, { max_retry_times, retry_policy }: JobRules): TypeHandlers {
  const { on_failure: onFailure, on_failure_undoes: undoes, on_cancel: onCancel } = declaration;
  return {
    ...(onFailure && { onFailure: typeof undoes === 'boolean' ? { undoes } : {} }),
    ...(onCancel && { onCancel }),
    retries: { ...(max_retry_times !== undefined && { max_retry_times }), ...(retry_policy && { retry_policy }) },
  };
}

/** Joins the declarations of workers, oldest first: the rules of the newest, and the strictest of each limit. */
export function joinDeclarations(workers: readonly { declared: DeclaredTypes }[]): DeclaredTypes {
  const joined = new Map<string, Declared>();
  for (const { declared } of workers)
    for (const [type, { rules, hasKey, limits }] of declared) {
      const known = joined.get(type);
      const maxRunning = lower(known?.limits.maxRunning, limits.maxRunning);
      const startsPerSecond = lower(known?.limits.startsPerSecond, limits.startsPerSecond);
      joined.set(type, { rules, hasKey: hasKey || known?.hasKey === true, limits: { maxRunning, startsPerSecond } });
    }
  return joined;
}

function lower(a: number | undefined, b: number | undefined): number | undefined {
  return a === undefined || b === undefined ? (a ?? b) : Math.min(a, b);
}
