/* The pages of schedules, which are loaded together on demand. */
export { Schedule } from './schedule.tsx';
export { Schedules } from './schedules.tsx';
