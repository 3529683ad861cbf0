/* The rules of a run with their sources, for the command and the console. It has no imports that a browser lacks. */

export const ruleNames = [
  'max_retry_times',
  'retry_policy',
  'execution_timeout',
  'on_worker_loss',
  'max_lost',
] as const;

export type RuleName = (typeof ruleNames)[number];

/** The members of a job or of a declaration that hold rules, in any form of the message. */
export type RuleFields = { [Name in RuleName]?: unknown };

/** Where a rule comes from: the job as it was submitted, its type, or the run of which it is a part. */
export type RuleSource = 'job' | 'type' | 'run';

/** The members of an instance from which its rules follow. */
export interface RunWithRules {
  job?: RuleFields | null | undefined;
  type_rules?: RuleFields | null | undefined;
  inherits_at_most_once?: boolean | undefined;
}

/** Whether a job or a declaration sets a rule. 0 is a value. */
export function setsRule(fields: RuleFields, name: RuleName): boolean {
  const value = fields[name];
  return value !== undefined && value !== null && value !== 'ON_WORKER_LOSS_UNSPECIFIED';
}

/** Returns the rules that a job or a declaration sets. */
export function rulesIn(fields: RuleFields): RuleFields {
  return Object.fromEntries(ruleNames.flatMap((name) => (setsRule(fields, name) ? [[name, fields[name]]] : [])));
}

/** Returns the source of a rule, or undefined if the run has the default. */
export function sourceOfRule(run: RunWithRules, name: RuleName): RuleSource | undefined {
  if (name === 'on_worker_loss' && run.inherits_at_most_once) return 'run';
  if (setsRule(run.type_rules ?? {}, name)) return 'type';
  return setsRule(run.job ?? {}, name) ? 'job' : undefined;
}

/** Returns the job of a run with all rules that apply to it. */
export function withRulesInForce<Job extends RuleFields>(job: Job, run: RunWithRules): Job {
  const inherited = run.inherits_at_most_once && { on_worker_loss: 'ON_WORKER_LOSS_FAIL' };
  return { ...job, ...rulesIn(run.type_rules ?? {}), ...inherited };
}
