import { types } from 'node:util';
import { DoNotRetry } from './outcome.ts';
import { RunAborted } from './runner.ts';
import { messageOfValue } from './value-text.ts';

/** Stack frames of this worker, which called the user's code. They and all below them say nothing about the job. */
const ownFrame =
  /[/\\]services[/\\]task-tracker[/\\](?:run[/\\](?:run|run-job|runner-pool|runner-thread|thread-runners)|streams[/\\]stream-run|durable[/\\][\w-]+)\.js:\d+/;
const nodeFrame = /^\s+at .*\bnode:(?:internal\/|async_hooks)/;

/** Maximum number of causes in a text. */
const maxCauses = 10;

/** Also recognises the errors of other realms, such as those of Node.js itself under Jest. */
export function isError(value: unknown): value is Error {
  return value instanceof Error || (typeof value === 'object' && types.isNativeError(value));
}

/** Returns the name, message, code and the stack down to the runner. An error that only signals an outcome gives its message. */
function textOfError(error: Error): string {
  if (error instanceof RunAborted || error.stack === error.message || error instanceof DoNotRetry) return error.message;
  const { name, message, code } = error as Error & { code?: unknown };
  const lines = String(error.stack ?? '').split('\n');
  const own = lines.findIndex((line) => /^\s+at /.test(line) && ownFrame.test(line));
  const kept = own < 0 ? lines : lines.slice(0, own);
  while (nodeFrame.test(kept.at(-1) ?? '')) kept.pop();
  const firstFrame = kept.findIndex((line) => /^\s+at /.test(line));
  // Libraries replace the stack, or set the name and message after it was taken.
  const isComplete = [name, message].every((part) => error.stack?.includes(part));
  const frames = firstFrame < 0 ? [] : kept.splice(firstFrame);
  const head = isComplete ? kept.join('\n') : [name, message].filter(Boolean).join(': ');
  const lacksCode = (typeof code === 'string' || typeof code === 'number') && !head.includes(String(code));
  return [head, ...frames, ...(lacksCode ? [`code: ${code}`] : [])].join('\n');
}

/** Formats an error with its causes, and the errors that it aggregates. */
export function messageOfError(error: unknown): string {
  if (!isError(error)) return typeof error === 'string' ? error : `thrown: ${messageOfValue(error)}`;
  const all = new Set<unknown>([error]);
  for (const each of all) {
    // Its message has that of its cause.
    if (isError(each) && each.name === 'StepFailed') continue;
    // Sequelize and TypeORM have names of their own for the cause.
    const { cause, errors, original, driverError } = (isError(each) ? each : {}) as Record<string, unknown>;
    for (const inner of [
      cause ?? [original, driverError].find(isError),
      ...(Array.isArray(errors) ? errors.filter(isError) : []),
    ])
      if (inner !== undefined && all.size <= maxCauses) all.add(inner);
  }
  return Array.from(all, (each) => (isError(each) ? textOfError(each) : messageOfValue(each))).join('\ncaused by: ');
}
