import { formatAddress, parseAddress } from '../../shared/config/address.ts';
import { loadSettings } from '../../shared/config/load-settings.ts';
import { unknownOptions } from '../../shared/config/unknown-options.ts';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { consoleSettings } from '../console/config.ts';
import { jobClientSettings } from '../job-client/config.ts';
import { jobTrackerSettings } from '../job-tracker/config.ts';
import type { Embedding } from '../standalone/app.ts';
import { type StandaloneConfig, standaloneSettings } from '../standalone/config.ts';
import type { ServerSettings } from './server-settings.ts';

const ofServers = { ...jobTrackerSettings.fields, ...jobClientSettings.fields, ...consoleSettings.fields };
const serverSettings = Object.keys(standaloneSettings.fields).filter(
  (name) => name !== 'dataDir' && (name in ofServers || /^(tracker|console)[A-Z]|^outbox/.test(name)),
);

/** Checks the options and the settings of a scheduler. The environment is not read. Throws CONFIG_INVALID. */
export function configOf(
  options: object,
  known: readonly string[],
  dataDir: unknown,
  settings: ServerSettings = {},
): StandaloneConfig {
  const problems = [
    ...unknownOptions(options, known),
    ...unknownOptions(settings, serverSettings).map((problem) => `settings.${problem}`),
  ];
  if (typeof dataDir !== 'string') problems.push('dataDir: is missing; give a folder on a local disk');
  if (settings['access'] !== undefined)
    problems.push('settings.access: a scheduler in an application has no tokens; run "lts standalone --access"');
  if (problems.length > 0) throw new LtsError('CONFIG_INVALID', problems.join('\n'));
  return loadSettings(standaloneSettings, { flags: { ...settings, dataDir }, env: {}, file: null }).values;
}

/** Checks the option `replicas`, and returns the address that it asks for. Throws CONFIG_INVALID. */
export function replicaOf(replicas: unknown, { store }: StandaloneConfig): Embedding['replica'] {
  if (!replicas) return undefined;
  const given: { host?: string; port?: number } = typeof replicas === 'object' ? replicas : {};
  const { host, port = 0 } = given;
  const problems = unknownOptions(given, ['host', 'port']).map((problem) => `replicas.${problem}`);
  if (replicas !== true && replicas !== given) problems.push('replicas: give true, or an object with host or port');
  if (store !== 'postgres') problems.push("replicas: needs settings: { store: 'postgres', postgresUrl }");
  if (
    host !== undefined &&
    (typeof host !== 'string' || /^[0.:]+$/.test(host) || !parseAddress(formatAddress({ host, port: 0 })))
  )
    problems.push('replicas.host: give the one name or IP address at which the others reach this process');
  if (!Number.isInteger(port) || port < 0 || port > 65_535) problems.push('replicas.port: give a number up to 65535');
  if (problems.length > 0) throw new LtsError('CONFIG_INVALID', problems.join('\n'));
  return { host, port };
}
