import {
  address,
  bool,
  duration,
  list,
  listenAddress,
  name,
  orNone,
  path,
  size,
  text,
} from '../../shared/config/kinds.ts';
import { callerLimitSettings } from '../../shared/access/caller-limits.ts';
import {
  acceptPlainTextSetting,
  accessSetting,
  checkServerAccess,
  checkZookeeper,
  insecureSetting,
  requireCertificateSetting,
  zookeeperLoginSetting,
  zookeeperTlsSetting,
} from '../../shared/access/access-setting.ts';
import { requireInsecure } from '../../shared/config/require-insecure.ts';
import { defineSettings, type SettingsOf } from '../../shared/config/settings.ts';
import { allowedHostsSetting } from '../../shared/json-api/allowed-hosts.ts';

/** Settings of the JobClient gateway. */
export const jobClientSettings = defineSettings(
  {
    listen: {
      schema: listenAddress(),
      default: '127.0.0.1:7400',
      description: 'Address on which the gateway serves gRPC. With port 0, the system chooses the port.',
    },
    httpListen: {
      schema: orNone(listenAddress()),
      default: 'none',
      description:
        'Address on which the gateway serves the JSON API, usually with port 7470. It has the TLS, tokens and limits of the gRPC port.',
    },
    allowedHosts: allowedHostsSetting,
    advertise: {
      schema: address(),
      description: 'Address at which others reach the gateway, if it differs from the listen address.',
    },
    trackers: {
      schema: list(address()),
      default: ['127.0.0.1:7401'],
      emptyWith: 'zookeeper',
      description:
        'JobTrackers to ask for the owners of groups. One that answers is enough. With --zookeeper the default is none.',
    },
    zookeeper: {
      schema: text({ word: 'servers' }),
      description: 'ZooKeeper servers that list the trackers, as host:port,host:port.',
    },
    zookeeperTls: zookeeperTlsSetting,
    zookeeperLogin: zookeeperLoginSetting,
    cluster: { schema: name(64, '._-'), default: 'default', description: 'Name of the cluster in ZooKeeper.' },
    nodeId: {
      schema: name(128, '._:-'),
      description:
        'Name of this node, unique in its data folder. Do not change it: the node finds its stored jobs by this name. Default: job-client- and the port.',
    },
    dataDir: {
      schema: path('folder'),
      default: './data',
      description: 'Folder for jobs that no tracker accepted in time. Must be on a local disk.',
    },
    failStoreSize: {
      schema: size({ min: 1024 * 1024 }),
      default: '256MiB',
      description: 'Maximum size of these stored jobs. Further jobs are refused with FAIL_STORE_FULL.',
    },
    submitTimeout: {
      schema: duration({ min: 50, max: 60_000 }),
      default: '3s',
      description: 'Maximum time to wait for a tracker that accepts a job. After that, the job is stored on this disk.',
    },
    access: accessSetting,
    ...callerLimitSettings,
    acceptPlainText: acceptPlainTextSetting,
    requireCertificate: requireCertificateSetting,
    reflection: { schema: bool(), description: 'Serve gRPC reflection. Default: only on loopback.' },
    insecure: insecureSetting,
  },
  checkServerAccess,
  ({ listen, insecure, access }) => requireInsecure(listen, insecure, access),
  ({ httpListen, insecure, access }) => {
    if (httpListen !== 'none') requireInsecure(httpListen, insecure, access);
  },
  checkZookeeper,
);

/** Parsed settings of the gateway. */
export type JobClientConfig = SettingsOf<typeof jobClientSettings>;
