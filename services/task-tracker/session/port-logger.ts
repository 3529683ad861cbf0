import type { LogEvent } from '../../../shared/log/events.ts';
import { createLogger, type LogFields, type Logger, settingsOfLogger } from '../../../shared/log/logger.ts';
import type { DirectLog, ToMain } from './messages.ts';

type PostLine = (line: Extract<ToMain, { kind: 'log' }>) => void;

/** Describes the log for the stream thread. That cannot call a logger of the application, so it copies the warnings. */
export function directLogOf(log: Logger): DirectLog {
  const settings = settingsOfLogger(log);
  if (settings === undefined) return { service: 'task-tracker', level: 'warn', fields: {}, isCopy: true };
  return { ...settings, fields: cloneable(settings.fields), isCopy: false };
}

/** Creates the logger of the stream thread, which writes its lines itself while the main thread is blocked. */
export function streamLogger(
  post: PostLine,
  { service, level, fields, isCopy }: DirectLog,
  isBlocked: () => boolean,
): Logger {
  let direct: Logger | undefined;
  return portLogger((line) => {
    if (!isBlocked()) return post(line);
    (direct ??= createLogger(service, level, fields))[line.level](line.event, line.fields);
    if (isCopy) post(line);
  });
}

/** Creates a logger that forwards its lines to the main thread, which has the log of the process. */
function portLogger(post: PostLine, base: LogFields = {}): Logger {
  const line =
    (level: 'debug' | 'info' | 'warn' | 'error') =>
    (event: LogEvent, fields: LogFields = {}): void =>
      post({ kind: 'log', level, event, fields: cloneable({ ...base, ...fields }) });
  return {
    debug: line('debug'),
    info: line('info'),
    warn: line('warn'),
    error: line('error'),
    child: (fields) => portLogger(post, { ...base, ...fields }),
  };
}

/** Makes log fields cloneable. Errors keep their stack; anything else that cannot cross threads becomes text. */
function cloneable(fields: LogFields): Record<string, unknown> {
  const { error, ...rest } = fields;
  const flat =
    error === undefined ? rest : { ...rest, error: error instanceof Error ? (error.stack ?? error.message) : error };
  try {
    return structuredClone(flat);
  } catch {
    return { fields: JSON.stringify(flat) };
  }
}
