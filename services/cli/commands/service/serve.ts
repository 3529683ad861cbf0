import { join } from 'node:path';
import type { Address } from '../../../../shared/config/address.ts';
import { type LoadedSettings, loadSettings } from '../../../../shared/config/load-settings.ts';
import type { AnySettings, Settings } from '../../../../shared/config/settings.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { createLogger, type Logger, type LogLevelName } from '../../../../shared/log/logger.ts';
import type { MetricsServer } from '../../../../shared/metrics/metrics-server.ts';
import { checkMetrics, type MetricsConfig } from '../../../../shared/metrics/metrics-settings.ts';
import type { Probes } from '../../../../shared/probes/serve-probes.ts';
import { tzdataVersion } from '../../../../shared/schedule/tzdata.ts';
import { watchPauses } from '../../../../shared/time/process-pause.ts';
import { exitCodes } from '../../exit-codes.ts';
import { processSettings } from '../../options/process-settings.ts';
import type { RunningService, ServiceCommand } from './service-command.ts';
import { runWatched } from './watch.ts';

/** Parsed command line of a service. */
export interface ServiceFlags {
  flags: Readonly<Record<string, unknown>>;
  file: string | undefined;
  /** Setting keys of the other services, whose variables may be in the same environment. */
  otherKeys: readonly string[];
  /** Whether required settings may be missing, as when they are only shown. */
  allowMissing?: boolean;
}

/** Returns the settings of a service plus those of every process. */
export function settingsOf(service: ServiceCommand): AnySettings {
  const { fields, checks } = service.settings;
  return { fields: { ...fields, ...processSettings.fields }, checks: [...checks, checkMetrics] };
}

/** Loads the effective settings. Throws CONFIG_INVALID. */
export function loadServiceSettings(service: ServiceCommand, given: ServiceFlags): LoadedSettings {
  return loadSettings(settingsOf(service) as Settings, given);
}

/** Runs a service until a signal arrives, then drains it and exits the process. */
export async function serve(service: ServiceCommand, given: ServiceFlags): Promise<void> {
  const { values, foreign, sources } = loadServiceSettings(service, given);
  if ((values as { watch?: boolean }).watch) return runWatched(sources['shutdownGrace'] !== 'default');
  const log = createLogger(service.name, (values as { logLevel: LogLevelName }).logLevel);
  if (service.hasAllServices && foreign.length > 0) log.warn('settings.ignored', { variables: foreign });
  const fail = exitOnUncaught(log);
  const signals = catchSignals();
  let collect = (): string | undefined => undefined;
  // The ports are opened first, so that a refused start leaves nothing behind.
  const probes = await openProbes(values as never);
  const metrics = await openMetrics(service, values as never, () => collect(), log);
  const running = await Promise.race([service.start(values as never, log), signals.then(() => undefined)]);
  // The signal came during start-up, so there is nothing to drain.
  if (running === undefined) process.exit(exitCodes.ok.code);
  collect = () => running.metrics?.() ?? '';
  watchPauses();
  probes?.enter('running');
  log.info('process.started', {
    address: running.address,
    tzdata: tzdataVersion,
    metrics: metrics?.url,
    probes: probes?.origin,
  });
  const lines = [...(metrics === undefined ? [] : [`metrics at ${metrics.url}`]), ...(running.lines ?? [])];
  process.stdout.write([`${service.name} ${service.verb} ${running.address}`, ...lines, ''].join('\n'));
  running.closed?.catch(fail);
  tolerateUnhandledRejections(running, fail);
  const signal = await signals;
  probes?.enter('shutting down');
  await shutDown(running, signal, log);
}

async function openProbes({ probeListen }: { probeListen: Address | 'none' }): Promise<Probes | undefined> {
  if (probeListen === 'none') return undefined;
  return (await import('../../../../shared/probes/serve-probes.ts')).serveProbes(probeListen);
}

/** Starts the metrics server if it has an address. Rejects with CONFIG_INVALID. */
async function openMetrics(
  { name: role, hasAllServices }: ServiceCommand,
  { metricsListen: listen, metricsToken: token, access: folder }: MetricsConfig & { access: string | undefined },
  metrics: () => string | undefined,
  log: Logger,
): Promise<MetricsServer | undefined> {
  if (listen === 'none') return undefined;
  const { serveMetrics } = await import('../../../../shared/metrics/metrics-server.ts');
  const access = folder !== undefined && hasAllServices ? join(folder, 'gateway') : folder;
  return serveMetrics({ listen, token, access, role, metrics, log });
}

/** Exits at once on an uncaught error, because the state of the process is then unknown. */
function exitOnUncaught(log: Logger): (error: unknown) => never {
  const fail = (error: unknown): never => {
    log.error('process.failed', { error });
    process.exit(exitCodes.software.code);
  };
  process.on('uncaughtException', fail);
  process.on('unhandledRejection', fail);
  // The reader of standard output may have closed it after the first lines.
  process.stdout.on('error', () => undefined);
  return fail;
}

/** Keeps a service that runs user code alive when that code leaves a promise unhandled. */
function tolerateUnhandledRejections(running: RunningService, fail: (error: unknown) => never): void {
  const { onStray } = running;
  if (onStray === undefined) return;
  process.off('unhandledRejection', fail);
  process.on('unhandledRejection', onStray);
}

/** Resolves with the first SIGTERM or SIGINT. A second signal exits at once. */
function catchSignals(): Promise<NodeJS.Signals> {
  return new Promise((resolve) => {
    let asked = false;
    const onSignal = (signal: NodeJS.Signals): void => {
      if (asked) process.exit(exitCodes.failed.code);
      asked = true;
      resolve(signal);
    };
    process.on('SIGTERM', onSignal);
    process.on('SIGINT', onSignal);
  });
}

async function shutDown(running: RunningService, signal: NodeJS.Signals, log: Logger): Promise<void> {
  log.info('process.draining', { signal });
  try {
    await running.drain();
  } catch (error) {
    log.error('process.failed', { error });
    process.exit(exitCodes.software.code);
  }
  log.info('process.stopped');
  process.exit(exitCodes.ok.code);
}

/** Prints why the start failed and returns the exit code. */
export function failStart(service: ServiceCommand, error: unknown): number {
  if (error instanceof LtsError && error.reason === 'CONFIG_INVALID') {
    process.stderr.write(
      `lts ${service.name}: cannot start with these settings\n${error.message.replaceAll(/^/gm, '  ')}\nSee: lts ${service.name} --help, lts config ${service.name}\n`,
    );
    return exitCodes.config.code;
  }
  const text =
    error instanceof LtsError
      ? `${error.reason}: ${error.message}`
      : error instanceof Error
        ? (error.stack ?? error.message)
        : String(error);
  process.stderr.write(`lts ${service.name}: cannot start\n  ${text}\n`);
  return exitCodes.software.code;
}
