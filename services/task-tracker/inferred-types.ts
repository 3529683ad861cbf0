/* Types that the entry exports only for inferred declarations; see shared/job/inferred-types.ts. */
export type * from '../../shared/job/inferred-types.ts';
export type { Outcome } from './run/outcome.ts';
export type { JobPart, Runner, RunnerContext, TypedPart } from './run/runner.ts';
