import type { Logs__Output } from '../../../shared/grpc/generated/lts/v1/Logs.js';
import { isId } from '../../../shared/ids.js';
import type { Logger } from '../../../shared/log/logger.js';
import type { WorkerSession } from '../dispatch/worker-session.js';
import type { LogRow } from '../store/log-and-feedback-rows.js';
import type { QueueStore } from '../store/queue-store.js';
import { storable, storableTime } from './storable.js';

const levels: ReadonlyMap<unknown, LogRow['level']> = new Map(
  (['DEBUG', 'INFO', 'WARN', 'ERROR'] as const).map((level) => [`LOG_LEVEL_${level}`, level]),
);
const maxLineLength = 64 * 1024;
/**
 * Maximum bytes of log text that are being stored. Further frames are not acknowledged, and the worker sends them
 * again.
 */
const maxInFlightBytes = 16 * 1024 * 1024;

/** Stores the log lines of runners through the background queue, so that they never delay a transition. */
export class LogIntake {
  readonly #store: Pick<QueueStore, 'appendLogs'>;
  readonly #touched: (session: WorkerSession) => void;
  readonly #log: Logger;
  #inFlightBytes = 0;

  constructor(store: Pick<QueueStore, 'appendLogs'>, touched: (session: WorkerSession) => void, log: Logger) {
    this.#store = store;
    this.#touched = touched;
    this.#log = log;
  }

  take(nodeGroup: string, session: WorkerSession, frame: Logs__Output): void {
    const rows = frame.lines.filter((line) => isId(line.instance_id)).map(toRow);
    const bytes = rows.reduce((sum, row) => sum + row.text.length + 64, 0);
    if (this.#inFlightBytes + bytes > maxInFlightBytes) return;
    this.#inFlightBytes += bytes;
    this.#store.appendLogs(nodeGroup, rows).then(
      () => {
        this.#inFlightBytes -= bytes;
        session.ackLogs(frame.sequence);
        this.#touched(session);
        session.flush();
      },
      (error: unknown) => {
        this.#inFlightBytes -= bytes;
        this.#log.warn('store.failed', { operation: 'appendLogs', error });
      },
    );
  }
}

function toRow(line: Logs__Output['lines'][number]): LogRow {
  const long = line.text.length > maxLineLength;
  return {
    id: line.instance_id,
    attempt: line.attempt,
    at: storableTime(line.at),
    level: levels.get(line.level) ?? 'INFO',
    text: storable(long ? line.text.slice(0, maxLineLength) : line.text),
    truncated: line.truncated || long,
  };
}
