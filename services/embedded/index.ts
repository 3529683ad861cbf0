/* The scheduler inside an application: what `light-task-scheduler/embedded` exports. */
export { Scheduler, type SchedulerOptions } from './scheduler.ts';
export type { EmbeddedWorker, Workers } from './members.ts';
