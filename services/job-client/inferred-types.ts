/* Types that the entry exports only for inferred declarations; see shared/job/inferred-types.ts. */
export type * from '../../shared/job/inferred-types.js';
export type { ScheduleName } from '../../shared/job/check-schedule-request.js';
export type { Messages } from './jobs/messages.js';
export type { Limits } from './limits/limits.js';
export type { Calendars } from './schedules/calendars.js';
export type { Schedules } from './schedules/schedules.js';
export type { Workflows } from './workflows/workflows.js';
