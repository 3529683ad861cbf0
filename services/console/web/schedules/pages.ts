/* The pages of schedules, which are loaded together on demand. */
export { Schedule } from './schedule.js';
export { Schedules } from './schedules.js';
