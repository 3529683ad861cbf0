import { consoleSettings } from '../../../console/config.ts';
import { jobClientSettings } from '../../../job-client/config.ts';
import { relaySettings } from '../../../job-client/relay/config.ts';
import { jobTrackerSettings } from '../../../job-tracker/config.ts';
import { standaloneSettings } from '../../../standalone/config.ts';
import { agentSettings, taskTrackerSettings } from '../../../task-tracker/config.ts';
import { xxlBridgeSettings } from '../../../xxl-bridge/config.ts';
import { service, type ServiceCommand } from './service-command.ts';

/** The services that `lts` runs. An app is loaded only when it is started. */
export const serviceCommands: readonly ServiceCommand[] = [
  service({
    name: 'standalone',
    description: 'Runs everything in this process: JobTracker, gateway, console and a worker with sample runners.',
    examples: ['lts standalone --sample', 'lts standalone --group mail --runners ./runners.mjs'],
    settings: standaloneSettings,
    hasAllServices: true,
    load: async () => async (config, deps) =>
      config.sample
        ? (await import('../../../sample/app.ts')).startSample(config, deps)
        : (await import('../../../standalone/app.ts')).startStandalone(config, deps),
  }),
  service({
    name: 'job-client',
    description:
      'Runs the gateway, which accepts jobs from applications in any language and stores those that no tracker accepts.',
    examples: ['lts job-client --trackers 127.0.0.1:7401'],
    settings: jobClientSettings,
    load: async () => (await import('../../../job-client/app.ts')).startJobClient,
  }),
  service({
    name: 'job-tracker',
    description: 'Runs the scheduler, which accepts and stores jobs and hands them to workers.',
    examples: [
      'lts job-tracker --data-dir ./data',
      'lts job-tracker --store postgres --postgres-url postgres://lts@localhost/lts --registry postgres',
    ],
    settings: jobTrackerSettings,
    load: async () => (await import('../../../job-tracker/app.ts')).startJobTracker,
  }),
  service({
    name: 'task-tracker',
    description: 'Runs a worker for the jobs of one group, with the runners of a module.',
    examples: ['lts task-tracker --group mail --runners ./runners.mjs --work-threads 20'],
    settings: taskTrackerSettings,
    verb: 'works as',
    load: async () => (await import('../../../task-tracker/app.ts')).startTaskTracker,
  }),
  service({
    name: 'agent',
    description: 'Runs scripts, calls and workflows for one group, or coordinates the workflows of many.',
    examples: ['lts agent --group ops --allow-programs bash', "lts agent --coordinate 'etl-*'"],
    settings: agentSettings,
    verb: 'works as',
    load: async () => (await import('../../../task-tracker/app.ts')).startAgent,
  }),
  service({
    name: 'relay',
    description: 'Submits the jobs that an application inserts into the table lts_submit of its own database.',
    examples: [
      'lts relay --from postgres://shop@db/shop --from-password-file ./password',
      'lts relay --from sqlite:shop.db --trackers 127.0.0.1:7401',
    ],
    settings: relaySettings,
    verb: 'reads',
    load: async () => (await import('../../../job-client/relay/app.ts')).startRelay,
  }),
  service({
    name: 'xxl-bridge',
    description: 'Replaces the XXL-JOB admin. Each executor becomes a worker of its app.',
    examples: ['lts xxl-bridge --token-file ./xxl-token --allow-targets 10.0.0.0/8'],
    settings: xxlBridgeSettings,
    load: async () => (await import('../../../xxl-bridge/app.ts')).startXxlBridge,
  }),
  service({
    name: 'console',
    description: 'Runs the console, the web pages that show and change what happens in a cluster.',
    examples: ['lts console --target 127.0.0.1:7400'],
    settings: consoleSettings,
    load: async () => (await import('../../../console/app.ts')).startConsole,
  }),
];
