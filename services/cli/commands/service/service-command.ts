import type { AnySettings, SettingFields, Settings, ValuesOf } from '../../../../shared/config/settings.js';
import type { Logger } from '../../../../shared/log/logger.js';

/** A service that runs in this process. */
export interface RunningService {
  /** host:port, or what the service is known by when it opens no port. */
  address: string;
  /** Leaves in order; resolves when nothing of it is left. */
  drain(): Promise<void>;
  /** More lines for the person who started it. */
  lines?: readonly string[];
  /** Rejects when the service fails for good. */
  closed?: Promise<void>;
  /** Takes promises that user code left unhandled; without it the process ends. */
  onStray?: (error: unknown) => void;
}

/** How a service is started. */
export type StartService<Config> = (config: Config, parts: { log: Logger }) => Promise<RunningService>;

/** A service: `lts <name>`. Its options come from its settings. */
export interface ServiceCommand {
  name: string;
  description: string;
  settings: AnySettings;
  /** The words between name and address in the line that reports the start. */
  verb: string;
  /** All services are in this process, so that what is set for others has no effect anywhere. */
  isWhole: boolean;
  /** Prepared for one config; the app is loaded only when it is started. */
  start(config: never, log: Logger): Promise<RunningService>;
}

/** Ties the settings of a service to what starts it. */
export function service<F extends SettingFields>(row: {
  name: string;
  description: string;
  settings: Settings<F>;
  verb?: string;
  isWhole?: boolean;
  load: () => Promise<StartService<ValuesOf<F>>>;
}): ServiceCommand {
  const { name, description, settings, verb = 'serves on', isWhole = false, load } = row;
  return {
    name,
    description,
    settings,
    verb,
    isWhole,
    start: async (config: ValuesOf<F>, log) => (await load())(config, { log }),
  };
}
