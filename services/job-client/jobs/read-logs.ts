import { toLtsError } from '../../../shared/errors/lts-error.ts';
import { type ReadLine, RunLogReader } from '../../../shared/log/run-log-reader.ts';
import { type CallDeps, callOwner } from '../discover/call-owner.ts';
import type { RunName } from './check-requests.ts';
import { findRunId, searchRun } from './read-runs.ts';
import { isRetryable, readInstance } from './wait-for-end.ts';

/** A line of a run's log. */
export interface LogLine extends Omit<ReadLine, 'cursor' | 'dropped'> {
  /** The place of the line, for the option `after` of `followLogs`. Empty if the JobTracker gives none. */
  cursor?: string;
  /** Above 0 in the line that marks the gap of a long log: the number of dropped lines that this reader has missed. */
  dropped?: number;
}

/** Options of `followLogs`. */
export interface FollowLogsOptions {
  /** The `cursor` of the last line that you have. Default: the log is read from its start. */
  after?: string | undefined;
  /** Stops following. The iteration then throws. */
  signal?: AbortSignal | undefined;
}

const timeoutMs = 10_000;
const pollMs = 500;

function readerOf(deps: CallDeps, id: string, after?: string): RunLogReader {
  const request = { instance_id: id, page_size: 1_000 };
  return new RunLogReader(
    (token) => callOwner(deps, 'AdminService/ListLogs', { ...request, page_token: token }, timeoutMs),
    after,
  );
}

export async function readLogs(deps: CallDeps, run: RunName): Promise<LogLine[]> {
  const lines: LogLine[] = [];
  for await (const line of readerOf(deps, await findRunId(deps, run)).newLines()) lines.push(line);
  return lines;
}

/** Yields the lines of a run until it has ended. It outlasts an outage of the trackers. */
export async function* followLogs(
  deps: CallDeps,
  run: RunName,
  { after, signal = new AbortController().signal }: FollowLogsOptions,
): AsyncGenerator<LogLine> {
  const { id, nodeGroup } = await searchRun(deps, run, { follow_submit: true }, signal);
  const reader = readerOf(deps, id, after);
  const name = { instance_id: id, node_group: nodeGroup, without_payload: true };
  // The last lines may be stored after the end, so the log is read until a later read finds nothing.
  for (let hasEnded = false; ; await deps.clock.sleep(pollMs, signal)) {
    try {
      let hasNewLines = false;
      for await (const line of reader.newLines()) {
        signal.throwIfAborted();
        hasNewLines = true;
        yield line;
      }
      if (hasEnded && !hasNewLines) return;
      hasEnded ||= (await readInstance(deps, name, signal)).ended_at > 0;
    } catch (error) {
      if (signal.aborted || !isRetryable(toLtsError(error).reason)) throw error;
    }
  }
}
