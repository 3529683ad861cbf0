/** Reads the end of an attempt from the result that its worker has sent. */
import type { TaskResult__Output } from '../../../../shared/grpc/generated/lts/v1/TaskResult.ts';
import { endCauseOf, unknownMembersMessage } from '../../../../shared/job/ends/end-cause.ts';
import { capResult, capText, maxTextBytes } from '../../../../shared/text/cap-text.ts';
import { maxCarriedBytes, oversizedBytes, tooLargeMessage } from '../../../../shared/text/result-size.ts';
import { isTruncated, sizedMark } from '../../../../shared/text/truncated.ts';
import type { AttemptOutcome } from '../../store/instance-state.ts';
import type { AttemptEnd } from '../../store/transitions.ts';
import { storableTime } from './storable.ts';

/** Outcomes that a worker may report. LOST is not among them, and an unknown outcome counts as an exception. */
export const reportedOutcomes: ReadonlyMap<unknown, AttemptOutcome> = new Map(
  (['SUCCESS', 'FAILED', 'LATER', 'EXCEPTION', 'CANCELLED', 'INTERRUPTED', 'SLEEPS'] as const).map((outcome) => [
    `ATTEMPT_OUTCOME_${outcome}`,
    outcome,
  ]),
);

/** Maximum number of unknown members that count in one result, and the maximum bytes of each path. */
const [maxMembers, maxPathBytes] = [20, 200];

export function endOf(result: TaskResult__Output): AttemptEnd {
  const outcome = reportedOutcomes.get(result.outcome);
  const startedAt = storableTime(result.started_at);
  const bytes = outcome === 'SUCCESS' && (result.oversized_bytes || oversizedBytes(result.result ?? ''));
  if (bytes) {
    const endCause = 'END_CAUSE_RESULT_TOO_LARGE';
    return { outcome: 'FAILED', message: tooLargeMessage(bytes), endCause, truncated: false, startedAt };
  }
  const endCause = endCauseOf(result);
  const isWhole = result.result !== undefined && (outcome === 'SUCCESS' || endCause === 'END_CAUSE_OUTCOME_KEPT');
  const { text, truncated } = capResult(messageOf(result, outcome), isWhole ? maxCarriedBytes : maxTextBytes);
  return { outcome: outcome ?? 'EXCEPTION', message: text, endCause, truncated, startedAt };
}

/** Returns the paths of the members for which the worker has refused the payload. Undefined for any other result. */
export function unknownMembersOf({ outcome, end_cause: cause, message }: TaskResult__Output): string[] | undefined {
  if (cause !== 'END_CAUSE_UNKNOWN_MEMBERS' || outcome !== 'ATTEMPT_OUTCOME_FAILED') return undefined;
  return message.split('\n', maxMembers).map((path) => capText(path, maxPathBytes, '…').text);
}

function messageOf(result: TaskResult__Output, outcome: AttemptOutcome | undefined): string {
  const members = unknownMembersOf(result);
  if (members !== undefined) return unknownMembersMessage(members);
  const sent = result.result ?? result.message;
  const message = outcome === undefined ? joined(`the worker reported ${nameOf(result.outcome)}`, sent) : sent;
  // Workers in other languages may set the flag alone.
  return result.truncated && !isTruncated(message) ? message + sizedMark(undefined) : message;
}

/** Returns the name of an invalid outcome, for a message. */
function nameOf(outcome: unknown): string {
  return outcome === 'ATTEMPT_OUTCOME_UNSPECIFIED'
    ? 'no outcome: set the field outcome of TaskResult'
    : `outcome ${String(outcome)}, which workers cannot report or this tracker does not know`;
}

function joined(first: string, second: string): string {
  return second === '' ? first : `${first}; ${second}`;
}
