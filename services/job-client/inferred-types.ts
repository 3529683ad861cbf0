/* Types that the entry exports only for inferred declarations; see shared/job/inferred-types.ts. */
export type * from '../../shared/job/inferred-types.ts';
export type { Consent } from '../../shared/errors/force-advice.ts';
export type { ScheduleName } from '../../shared/job/check-schedule-request.ts';
export type { Messages } from './jobs/messages.ts';
export type { Limits } from './limits/limits.ts';
export type { Calendars } from './schedules/calendars.ts';
export type { Schedules } from './schedules/schedules.ts';
export type { Workflows } from './workflows/workflows.ts';
export type { RunMethods } from './jobs/submitted-run.ts';
