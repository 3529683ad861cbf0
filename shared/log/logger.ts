import { pino } from 'pino';
import type { LogEvent } from './events.ts';
import { warningLogger } from './process-warnings.ts';

/** Fields of a log line. Names of durations end in Ms, and of sizes in Bytes. Never include payloads or secrets. */
export type LogFields = Record<string, unknown> & { error?: unknown };

/** A structured logger. Each line names one log event. */
export interface Logger {
  debug(event: LogEvent, fields?: LogFields): void;
  info(event: LogEvent, fields?: LogFields): void;
  /** Logs a degraded state, or the final failure of a job. */
  warn(event: LogEvent, fields?: LogFields): void;
  /** Logs a problem that needs an operator. */
  error(event: LogEvent, fields?: LogFields): void;
  child(fields: LogFields): Logger;
}

/** A pino logger of any version. */
export interface PinoLogger extends Record<'debug' | 'info' | 'warn' | 'error', (fields: object) => void> {
  bindings(): object;
  child(fields: LogFields): PinoLogger;
}

/** Log level. */
export type LogLevelName = 'silent' | 'error' | 'warn' | 'info' | 'debug';

/** The arguments of `createLogger`. */
export interface LoggerSettings {
  service: string;
  level: LogLevelName;
  fields: LogFields;
}

const knownSettings = new WeakMap<Logger, LoggerSettings>();

/** Returns the settings with which another thread creates the same logger. Undefined for a logger of the application. */
export function settingsOfLogger(log: Logger): LoggerSettings | undefined {
  return knownSettings.get(log);
}

function wrap(target: PinoLogger, settings?: LoggerSettings): Logger {
  const line =
    (level: 'debug' | 'info' | 'warn' | 'error') =>
    (event: LogEvent, fields: LogFields = {}): void => {
      const { error, ...rest } = fields;
      target[level]({ event, ...rest, ...(error === undefined ? {} : { err: error }) });
    };
  const logger: Logger = {
    debug: line('debug'),
    info: line('info'),
    warn: line('warn'),
    error: line('error'),
    child: (fields) =>
      wrap(target.child(fields), settings && { ...settings, fields: { ...settings.fields, ...fields } }),
  };
  if (settings !== undefined) knownSettings.set(logger, settings);
  return logger;
}

/** Creates the root logger of a process, which writes JSON lines to standard error. */
export function createLogger(service: string, level: LogLevelName, fields: LogFields = {}): Logger {
  return wrap(
    pino(
      { level, base: { service, pid: process.pid, ...fields }, timestamp: pino.stdTimeFunctions.isoTime },
      pino.destination(2),
    ),
    { service, level, fields },
  );
}

/** A logger that writes nothing. */
export const silentLogger: Logger = wrap(pino({ level: 'silent' }), { service: '', level: 'silent', fields: {} });

/** The option `log` of the libraries: a logger, `console`, or false for silence. */
export type LogOption = Logger | PinoLogger | Omit<Logger, 'child'> | false;

/** The logger for the option `log` of the libraries. pino takes the fields first, and would drop them after a text. */
export function loggerOf(given: LogOption | undefined): Logger {
  if (given === false) return silentLogger;
  if (given === undefined) {
    const logger = warningLogger();
    knownSettings.set(logger, { service: '', level: 'silent', fields: {} });
    return logger;
  }
  if ('bindings' in given && typeof given.bindings === 'function') return wrap(given);
  return 'child' in given ? (given as Logger) : withChildren(given, {});
}

/** Adapts a logger that has neither children nor a level, such as `console`. That of NestJS has `log` for `info`. */
function withChildren(
  target: Partial<Record<'info' | 'log' | 'warn' | 'error', Logger['info']>>,
  base: LogFields,
): Logger {
  const line =
    (level: 'info' | 'warn' | 'error'): Logger['info'] =>
    (event, fields) =>
      (target[level] ?? target.log)?.call(target, event, { ...base, ...fields });
  const child = (fields: LogFields): Logger => withChildren(target, { ...base, ...fields });
  return { debug: () => undefined, info: line('info'), warn: line('warn'), error: line('error'), child };
}
