import { status } from '@grpc/grpc-js';
import { LtsError } from '../../shared/errors/lts-error.js';
import { type Reason, reasons } from '../../shared/errors/reasons.js';

/** Exit codes of the command. Help and docs/reference/cli.md print this table. */
export const exitCodes = {
  ok: { code: 0, meaning: 'The command succeeded. With --wait: the job succeeded, too.' },
  failed: {
    code: 1,
    meaning:
      'The command failed. With --wait: the job did not end as SUCCEEDED. For node check: a node is not healthy. For store check: there are problems.',
  },
  usage: { code: 2, meaning: 'An argument or an option is wrong; nothing was sent.' },
  notFound: { code: 3, meaning: 'There is no such job, instance or entry.' },
  refused: {
    code: 4,
    meaning:
      'The server refused the request because of a value, a limit, a full disk or a full backlog. For schedule backfill also: it has left out times whose outcome is unknown.',
  },
  unavailable: { code: 5, meaning: 'No server, or no owner of the group, could be reached.' },
  software: { code: 70, meaning: 'A service met an error that it cannot handle.' },
  config: { code: 78, meaning: 'A service cannot start: its settings are wrong (all problems are printed).' },
  timeout: {
    code: 124,
    meaning: 'There was no answer within --timeout, or no end within --wait-timeout; the outcome is not known.',
  },
  interrupted: { code: 130, meaning: 'Ctrl+C ended --wait; the job continues.' },
} as const;

/** Name of an exit code. */
export type ExitName = keyof typeof exitCodes;

/** Exit code for each gRPC status. All other statuses are refusals. */
const exitOfStatus: { [code in status]?: ExitName } = {
  [status.NOT_FOUND]: 'notFound',
  [status.UNAVAILABLE]: 'unavailable',
  [status.DEADLINE_EXCEEDED]: 'timeout',
  [status.INTERNAL]: 'failed',
  [status.CANCELLED]: 'failed',
  [status.DATA_LOSS]: 'failed',
};

/** Returns the exit code for an error reason. */
export function exitOfReason(reason: Reason): ExitName {
  return exitOfStatus[reasons[reason].code] ?? 'refused';
}

/** Returns the exit code for any thrown value. */
export function exitOfError(error: unknown): ExitName {
  return error instanceof LtsError ? exitOfReason(error.reason) : 'failed';
}
