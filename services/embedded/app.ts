/* The scheduler on moved time, for other services. */
export { type PlayedScheduler, startTestScheduler } from './test-scheduler.js';
