import type { ExitName } from '../../exit-codes.ts';
import type { Output } from '../../output/output.ts';

/** Kind of the resent entries, for messages. */
export interface ResendKind {
  /** The name of the entries, in the plural. */
  noun: string;
  /** The command that lists them. */
  list: string;
}

const maxShownIds = 20;
/** Size of the one list in which a namespace looks for its own dead entries. */
export const maxListed = 1_000;

/** Returns the exit code of a resend. Prints a message if some ids were not resent; the answer has only their count. */
export function exitOfResend(
  ids: readonly string[],
  resent: number,
  { noun, list }: ResendKind,
  output: Output,
): ExitName {
  const named = [...new Set(ids)];
  if (resent >= named.length) return 'ok';
  if (resent > 0) {
    output.message(`only ${resent} of ${named.length} ids belong to dead ${noun}; see: ${list}`);
    return 'ok';
  }
  const shown = `${named.slice(0, maxShownIds).join(', ')}${named.length > maxShownIds ? ', …' : ''}`;
  output.message(`lts: NOT_FOUND: there are no such dead ${noun}: ${shown}; see: ${list}`);
  return 'notFound';
}
