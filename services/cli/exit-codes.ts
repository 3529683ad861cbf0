import { status } from '@grpc/grpc-js';
import { LtsError } from '../../shared/errors/lts-error.ts';
import { type Reason, reasons } from '../../shared/errors/reasons.ts';

/** The exit codes with their general meanings. The help of a command lists only its own, and may word them differently. */
export const exitCodes = {
  ok: { code: 0, meaning: 'The command succeeded.' },
  failed: { code: 1, meaning: 'The command failed.' },
  usage: { code: 2, meaning: 'An argument or an option is wrong; nothing was sent.' },
  notFound: { code: 3, meaning: 'What the command names does not exist.' },
  refused: {
    code: 4,
    meaning: 'The server refused the request, for example because of a value, a limit or a missing role.',
  },
  unavailable: { code: 5, meaning: 'No server, or no owner of the group, could be reached.' },
  software: { code: 70, meaning: 'A service met an error that it cannot handle.' },
  config: { code: 78, meaning: 'A service cannot start: its settings are wrong (all problems are printed).' },
  timeout: { code: 124, meaning: 'There was no answer within --timeout, so the outcome is not known.' },
  interrupted: { code: 130, meaning: 'Ctrl+C ended the command.' },
} as const;

/** Name of an exit code. */
export type ExitName = keyof typeof exitCodes;

/** Meanings of exit codes for one command. */
export type ExitMeanings = Readonly<Partial<Record<ExitName, string>>>;

/** Returns the general meanings of these exit codes. */
export function generalMeanings(...names: readonly ExitName[]): ExitMeanings {
  return Object.fromEntries(names.map((name) => [name, exitCodes[name].meaning]));
}

/** Meanings for a command that has --wait. */
export const waitMeanings: ExitMeanings = {
  ok: 'The command succeeded. With --wait, the job succeeded too.',
  failed: 'The command failed. With --wait, the job may have ended in another state than SUCCEEDED.',
  timeout: 'There was no answer within --timeout, or no end within --wait-timeout, so the outcome is not known.',
  interrupted: 'Ctrl+C ended the command. Jobs that were accepted continue.',
};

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
