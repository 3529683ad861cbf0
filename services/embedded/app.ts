/* The scheduler on moved time, for other services. */
export { type PlayedScheduler, startTestScheduler } from './test-scheduler.ts';
export { runTestServer, type TestServerOptions } from './test-server/test-server.ts';
