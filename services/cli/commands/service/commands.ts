import { consoleSettings } from '../../../console/config.js';
import { jobClientSettings } from '../../../job-client/config.js';
import { jobTrackerSettings } from '../../../job-tracker/config.js';
import { standaloneSettings } from '../../../standalone/config.js';
import { agentSettings, taskTrackerSettings } from '../../../task-tracker/config.js';
import { xxlBridgeSettings } from '../../../xxl-bridge/config.js';
import { service, type ServiceCommand } from './service-command.js';

/** The services that `lts` runs. An app is loaded only when it is started. */
export const serviceCommands: readonly ServiceCommand[] = [
  service({
    name: 'standalone',
    description: 'Runs everything in this process: JobTracker, gateway, console and a worker with sample runners.',
    settings: standaloneSettings,
    hasAllServices: true,
    load: async () => async (config, deps) =>
      config.sample
        ? (await import('../../../sample/app.js')).startSample(config, deps)
        : (await import('../../../standalone/app.js')).startStandalone(config, deps),
  }),
  service({
    name: 'job-client',
    description:
      'Runs the gateway, which accepts jobs from applications in any language and stores those that no tracker accepts.',
    settings: jobClientSettings,
    load: async () => (await import('../../../job-client/app.js')).startJobClient,
  }),
  service({
    name: 'job-tracker',
    description: 'Runs the scheduler, which accepts and stores jobs and hands them to workers.',
    settings: jobTrackerSettings,
    load: async () => (await import('../../../job-tracker/app.js')).startJobTracker,
  }),
  service({
    name: 'task-tracker',
    description: 'Runs a worker for the jobs of one group, with the runners of a module.',
    settings: taskTrackerSettings,
    verb: 'works as',
    load: async () => (await import('../../../task-tracker/app.js')).startTaskTracker,
  }),
  service({
    name: 'agent',
    description: 'Runs scripts, calls and workflows for one group, or coordinates the workflows of many.',
    settings: agentSettings,
    verb: 'works as',
    load: async () => (await import('../../../task-tracker/app.js')).startAgent,
  }),
  service({
    name: 'xxl-bridge',
    description: 'Takes the place of the admin for executors of XXL-JOB, each of which becomes a worker of its app.',
    settings: xxlBridgeSettings,
    load: async () => (await import('../../../xxl-bridge/app.js')).startXxlBridge,
  }),
  service({
    name: 'console',
    description: 'Runs the console, the web pages that show and change what happens in a cluster.',
    settings: consoleSettings,
    load: async () => (await import('../../../console/app.js')).startConsole,
  }),
];
