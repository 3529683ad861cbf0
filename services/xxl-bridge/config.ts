import { checkZookeeper } from '../../shared/access/access-setting.ts';
import { bool, duration, list, listenAddress, name, path, text } from '../../shared/config/kinds.ts';
import { defineSettings, type SettingsOf } from '../../shared/config/settings.ts';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { taskTrackerSettings } from '../task-tracker/config.ts';

const worker = taskTrackerSettings.fields;

function checkTargets({ allowTargets }: { allowTargets: readonly string[] | undefined }): void {
  // `lts config` accepts a missing value.
  if (allowTargets?.length === 0)
    throw new LtsError('CONFIG_INVALID', 'allowTargets: is empty; name the addresses of executors, such as 10.0.0.0/8');
}

/** Settings of the bridge for executors of XXL-JOB. */
export const xxlBridgeSettings = defineSettings(
  {
    listen: {
      schema: listenAddress(),
      default: '127.0.0.1:7490',
      description: 'Address on which executors reach the bridge by HTTP, as they reached their admin.',
    },
    tokenFile: {
      schema: path('file'),
      required: true,
      description:
        'File with the access token of the executors. A line with an app, a space and a token gives that app its own.',
    },
    allowTargets: {
      schema: worker.allowTargets.schema,
      required: true,
      description: 'Hosts and address ranges at which executors may be, such as 10.0.0.0/8.',
    },
    apps: {
      schema: list(name(64, '._:-')),
      default: [],
      description: 'Apps whose executors may register. Default: every app that has a token.',
    },
    executor: {
      schema: list(
        text({
          pattern: /^[\w.:-]{1,64}=https?:\/\/\S+$/,
          form: 'app=URL, such as shop=http://10.0.0.5:9999',
          word: 'app=URL',
        }),
      ),
      default: [],
      description: 'Executors that do not register themselves.',
    },
    allowGlue: {
      schema: bool(),
      default: false,
      description:
        'Run jobs of the type xxl.glue. Whoever may submit jobs to an app can then run any code in its executors.',
    },
    namespace: {
      ...worker.namespace,
      description: 'Namespace, such as test. The app shop is then the group test:shop.',
    },
    trackers: worker.trackers,
    zookeeper: worker.zookeeper,
    zookeeperTls: worker.zookeeperTls,
    zookeeperLogin: worker.zookeeperLogin,
    cluster: worker.cluster,
    workThreads: { ...worker.workThreads, description: 'Maximum number of concurrent runs on each executor.' },
    tags: { ...worker.tags, description: 'Tags of all executors, such as zone=eu. Jobs can ask for them.' },
    connections: {
      ...worker.connections,
      description: 'YAML file that gives executors their own certificate authority, client certificate or proxy.',
    },
    access: worker.access,
    insecure: worker.insecure,
    dataDir: worker.dataDir,
    failStoreSize: { ...worker.failStoreSize, description: 'Maximum size of these for each executor.' },
    shutdownGrace: worker.shutdownGrace,
    logLines: worker.logLines,
    answerWait: {
      schema: duration(),
      default: '10m',
      description:
        'Maximum time to wait for an executor that neither answers nor refuses connections, as when a handler blocks it. After that, its runs are lost.',
    },
    stopWait: {
      schema: worker.stopWait.schema,
      default: '1m',
      description:
        'Maximum time to wait for the callback of a killed run. After that, its attempt ends although its code may still run.',
    },
  },
  checkZookeeper,
  checkTargets,
);

/** Parsed settings of the bridge. */
export type XxlBridgeConfig = SettingsOf<typeof xxlBridgeSettings>;
