import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { LogLine__Output } from '../../../../shared/grpc/generated/lts/v1/LogLine.ts';
import { isId } from '../../../../shared/ids.ts';
import { endLogLimits } from '../../../../shared/log/end-log-limits.ts';
import type { Logger } from '../../../../shared/log/logger.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { Pacer } from '../../../../shared/time/pacer.ts';
import type { WorkerSession } from '../dispatch/worker-session.ts';
import type { Execution } from '../queue/owned-groups.ts';
import { endLinesText } from '../../store/common/end-lines.ts';
import type { LogRow } from '../../store/log-and-feedback-rows.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import { storable, storableTime } from './storable.ts';

/** A line from a worker, or from the tracker itself. */
export type GivenLine = Omit<LogLine__Output, 'cursor' | 'dropped' | 'tail_number' | 'drop_through'> & {
  tail_number?: number;
  drop_through?: number;
};

const levels: ReadonlyMap<unknown, LogRow['level']> = new Map(
  (['DEBUG', 'INFO', 'WARN', 'ERROR'] as const).map((level) => [`LOG_LEVEL_${level}`, level]),
);
const maxLineLength = 64 * 1024;
/**
 * Maximum bytes of log text that are being stored. Further frames are not acknowledged, and the worker sends them
 * again.
 */
const maxInFlightBytes = 16 * 1024 * 1024;

/** Under load, the lines of a group are written at this interval, or as soon as they fill a frame of a worker. */
const [gatherMs, manyLines, manyBytes] = [50, 500, 256 * 1024];

/** The frames of one group that wait for their write. */
interface Gathered {
  rows: LogRow[];
  bytes: number;
  /** For each frame or call, a callback for the end of the write. */
  frames: ((isStored: boolean) => void)[];
  readonly pacer: Pacer;
}

/** Stores the log lines of runners through the background queue, so that they never delay a transition. */
export class LogIntake {
  readonly #store: Pick<QueueStore, 'appendLogs'>;
  readonly #executions: ReadonlyMap<string, Execution>;
  readonly #clock: Clock;
  readonly #log: Logger;
  readonly #groups = new Map<string, Gathered>();
  #inFlightBytes = 0;
  /** Number of running calls of `flush`. Nothing gathers meanwhile. */
  #flushes = 0;

  constructor(
    store: Pick<QueueStore, 'appendLogs'>,
    clock: Clock,
    log: Logger,
    executions: ReadonlyMap<string, Execution>,
  ) {
    this.#executions = executions;
    this.#store = store;
    this.#clock = clock;
    this.#log = log;
  }

  take(
    nodeGroup: string,
    session: WorkerSession,
    { lines, sequence }: { lines: readonly GivenLine[]; sequence: number },
  ): void {
    this.#gather(nodeGroup, lines, (isStored) => {
      if (!isStored) return;
      session.ackLogs(sequence);
      session.flush();
    });
  }

  /** Stores the lines of a call. Rejects with TOO_MANY_CALLS or STORE_FAILED. */
  store(nodeGroup: string, lines: readonly GivenLine[]): Promise<void> {
    return new Promise((resolve, reject) => {
      const written = (isStored: boolean): void =>
        isStored ? resolve() : reject(new LtsError('STORE_FAILED', 'the store did not take the log lines; call again'));
      if (!this.#gather(nodeGroup, lines, written))
        reject(new LtsError('TOO_MANY_CALLS', 'log lines come faster than the store writes them; call again'));
    });
  }

  /** Returns false if there is no room for the lines. */
  #gather(nodeGroup: string, lines: readonly GivenLine[], written: (isStored: boolean) => void): boolean {
    const rows = lines.filter((line) => isId(line.instance_id)).map(toRow);
    const bytes = rows.reduce((sum, row) => sum + row.text.length + 64, 0);
    if (this.#inFlightBytes + bytes > maxInFlightBytes) return false;
    this.#inFlightBytes += bytes;
    const gathered = this.#groups.get(nodeGroup) ?? this.#add(nodeGroup);
    const now = this.#clock.monotonic();
    for (const row of rows) {
      gathered.rows.push(row);
      const execution = this.#executions.get(row.id);
      if (execution?.attempt === row.attempt && execution.nodeGroup === nodeGroup) execution.loggedAt = now;
    }
    gathered.bytes += bytes;
    gathered.frames.push(written);
    void this.#write(nodeGroup, gathered);
    return true;
  }

  /** Writes and acknowledges the lines that have gathered. */
  async flush(): Promise<void> {
    this.#flushes++;
    await Promise.all(Array.from(this.#groups, ([nodeGroup, gathered]) => this.#write(nodeGroup, gathered)));
    this.#flushes--;
  }

  /** Forgets the groups that have logged nothing lately. Call this about every second. */
  sweep(): void {
    for (const [name, { pacer }] of this.#groups) if (pacer.isIdle) this.#groups.delete(name);
  }

  #add(nodeGroup: string): Gathered {
    const pacer = new Pacer(this.#clock, gatherMs, () => void this.#write(nodeGroup, gathered));
    const gathered: Gathered = { rows: [], bytes: 0, frames: [], pacer };
    this.#groups.set(nodeGroup, gathered);
    return gathered;
  }

  async #write(nodeGroup: string, gathered: Gathered): Promise<void> {
    const { rows, bytes, frames, pacer } = gathered;
    const mayWait = this.#flushes === 0 && rows.length < manyLines && bytes < manyBytes;
    if (frames.length === 0 || (mayWait && !pacer.allows())) return;
    Object.assign(gathered, { rows: [], bytes: 0, frames: [] });
    await this.#store.appendLogs(nodeGroup, rows).then(
      () => {
        this.#inFlightBytes -= bytes;
        for (const written of frames) written(true);
      },
      (error: unknown) => {
        this.#inFlightBytes -= bytes;
        this.#log.warn('store.failed', { operation: 'appendLogs', error });
        for (const written of frames) written(false);
      },
    );
  }
}

/** Returns the lines of a result as they are stored with the end of its run. Undefined if they need rows of their own. */
export function linesForEnd(attempt: number, lines: readonly GivenLine[]): string | undefined {
  if (attempt !== 1 || lines.length === 0 || lines.length > endLogLimits.lines) return undefined;
  let chars = 0;
  for (const { text, truncated, tail_number: tailNumber } of lines)
    chars += truncated || tailNumber ? Infinity : text.length;
  return chars <= endLogLimits.chars ? endLinesText(lines.map(toRow)) : undefined;
}

/** Keeps a worker's report of progress. It is not stored. */
export function recordProgress(execution: Execution, { progress, text }: { progress: number; text: string }): void {
  const { progress: before, progressText: textBefore } = execution;
  execution.progress = Math.min(Math.max(Number(progress) || 0, 0), 1);
  execution.progressText = text.slice(0, 1_024);
  execution.hasReported ||= execution.progress !== before || execution.progressText !== textBefore;
  // A stream without items repeats its counts at each fetch.
  execution.hasProgressed ||= /^\d+ processed, \d+ failed$/.test(execution.progressText);
}

function toRow(line: GivenLine): LogRow {
  const long = line.text.length > maxLineLength;
  return {
    id: line.instance_id,
    attempt: line.attempt,
    at: storableTime(line.at),
    level: levels.get(line.level) ?? 'INFO',
    text: storable(long ? line.text.slice(0, maxLineLength) : line.text),
    truncated: line.truncated || long,
    ...tailOf(line),
  };
}

/** A line cannot drop later ones, and a number that is out of range makes it an ordinary line. */
function tailOf({ tail_number: tailNumber = 0, drop_through: through = 0 }: GivenLine): Partial<LogRow> {
  if (!Number.isSafeInteger(tailNumber) || tailNumber <= 0) return {};
  return { tailNumber, dropThrough: through > 0 && through <= tailNumber ? through : 0 };
}
