/* Types that the entry exports only for inferred declarations; see shared/job/inferred-types.ts. */
export type * from '../../shared/job/inferred-types.js';
export type { Outcome } from './run/outcome.js';
export type { JobPart, Runner, RunnerContext } from './run/runner.js';
