import { inspect } from 'node:util';
import { systemClock } from '../time/clock.ts';
import { events, type LogEvent } from './events.ts';
import type { LogFields, Logger } from './logger.ts';

/** Warnings that last until somebody acts. All errors do. */
const lasting: ReadonlySet<LogEvent> = new Set<LogEvent>([
  'tracker.missing',
  'replica.unreachable',
  'runner.idle',
  'job.warning',
  'outbox.old',
  'failstore.dead',
  'failstore.left',
  'hook.failed',
]);

/** A store that has never opened may have a wrong address. Its later failures pass. */
const isLasting = (event: LogEvent, fields?: LogFields): boolean =>
  lasting.has(event) || (event === 'store.failed' && fields?.['operation'] === 'open');

/** Time without a trouble after which it counts as a new one. */
const quietMs = 600_000;
const maxTroubles = 100;

/** Returns a function that emits one process warning for each trouble. */
function warner(): (trouble: string, text: string, code?: string) => void {
  const seenAt = new Map<string, number>();
  return (trouble, text, code) => {
    const now = systemClock.monotonic();
    for (const [each, at] of seenAt) if (now - at > quietMs) seenAt.delete(each);
    if (!seenAt.has(trouble)) {
      if (seenAt.size === maxTroubles) return;
      process.emitWarning(text, { type: 'LtsWarning', ...(code && { code }) });
    }
    seenAt.set(trouble, now);
  };
}

const warnOfCode = warner();

/** Warns of a mistake in code that has no logger, such as a job type. */
export function warnOnce(text: string): void {
  warnOfCode(text, text);
}

/** Creates the logger of a library without the option `log`. */
export function warningLogger(): Logger {
  const warn = warner();
  const emit = (event: LogEvent, { warning, error, ...fields }: LogFields = {}): void => {
    if (typeof warning === 'string') return warn(warning, warning, event);
    const details = {
      ...fields,
      ...(error !== undefined && { error: (error as Partial<Error> | null)?.message ?? error }),
    };
    warn(
      event,
      `${events[event].replace(/ (?:Logged|The line) .*/, '')} ${inspect(details, { breakLength: Infinity })}`,
      event,
    );
  };
  const logger: Logger = {
    debug: () => undefined,
    info: () => undefined,
    warn: (event, fields) => {
      if (isLasting(event, fields)) emit(event, fields);
    },
    error: emit,
    child: () => logger,
  };
  return logger;
}
