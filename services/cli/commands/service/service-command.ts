import type { AnySettings, SettingFields, Settings, ValuesOf } from '../../../../shared/config/settings.ts';
import type { Logger } from '../../../../shared/log/logger.ts';

/** A service that runs in this process. */
export interface RunningService {
  /** Listen address as host:port, or the service's name if it serves no calls. */
  address: string;
  /** Shuts down gracefully. Resolves when everything is closed. */
  drain(): Promise<void>;
  /** Extra lines to print at start-up. */
  lines?: readonly string[];
  /** Returns its metrics, besides those of the process, in the text format of Prometheus. */
  metrics?(): string;
  /** Rejects when the service fails permanently. */
  closed?: Promise<void>;
  /** Handles unhandled rejections of user code. Without it, they end the process. */
  onStray?: (error: unknown) => void;
}

/** Starts a service. */
export type StartService<Config> = (config: Config, deps: { log: Logger }) => Promise<RunningService>;

/** A service: `lts <name>`. Its options come from its settings. */
export interface ServiceCommand {
  name: string;
  description: string;
  examples: readonly string[];
  settings: AnySettings;
  /** The words between name and address in the line that reports the start. */
  verb: string;
  /** Whether all services run in this process, so that settings for other services have no effect anywhere. */
  hasAllServices: boolean;
  /** Loads the app on demand and starts it. */
  start(config: never, log: Logger): Promise<RunningService>;
}

/** Ties the settings of a service to its start function. */
export function service<F extends SettingFields>(row: {
  name: string;
  description: string;
  examples: readonly string[];
  settings: Settings<F>;
  verb?: string;
  hasAllServices?: boolean;
  load: () => Promise<StartService<ValuesOf<F>>>;
}): ServiceCommand {
  const { name, description, examples, settings, verb = 'serves on', hasAllServices = false, load } = row;
  return {
    name,
    description,
    examples,
    settings,
    verb,
    hasAllServices,
    start: async (config: ValuesOf<F>, log) => (await load())(config, { log }),
  };
}
