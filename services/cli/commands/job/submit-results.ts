import type { Job } from '../../../../shared/grpc/generated/lts/v1/Job.ts';
import type { SubmitResult__Output } from '../../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import type { Column } from '../../output/columns.ts';
import type { ExitName } from '../../exit-codes.ts';
import { type Output, shortName } from '../../output/output.ts';

/** A job with its submit result. */
export interface Submitted {
  job: Job;
  result: SubmitResult__Output;
}

const columns: readonly Column<Submitted>[] = [
  ['task id', ({ job }) => job.task_id ?? ''],
  ['instance id', ({ result }) => result.instance_id],
  ['outcome', ({ result }) => shortName(result.outcome, 'SUBMIT_OUTCOME')],
  ['message', ({ result }) => messageOf(result)],
];

/** Prints results while the jobs are being submitted. */
export function listSubmitted(
  output: Output,
  submit: (add: (submitted: readonly Submitted[]) => Promise<void>) => Promise<void>,
): Promise<void> {
  return output.list(columns, submit, ({ result }) => result);
}

/** Prints submit results. In JSON, a single result is not wrapped in a list. */
export async function printSubmitted(submitted: readonly Submitted[], output: Output): Promise<void> {
  const [first] = submitted;
  if (submitted.length !== 1 || first === undefined) return listSubmitted(output, (add) => add(submitted));
  output.data(first.result, () => ({
    head: columns.map(([heading]) => heading),
    rows: [columns.map(([, cell]) => cell(first))],
  }));
}

function messageOf(result: SubmitResult__Output): string {
  if (result.may_be_stored)
    return `${result.reason}: ${result.message}; it may be stored: submit it again only with this instance id`;
  if (result.reason !== '') return `${result.reason}: ${result.message}`;
  const text = result.existing_instance_id === '' ? result.message : `in place: ${result.existing_instance_id}`;
  if (!result.resent) return text;
  const state = result.first_run_state && `the first run is ${shortName(result.first_run_state, 'INSTANCE_STATE')}`;
  return [text, 'resent, so nothing new starts', state].filter(Boolean).join('; ');
}

const exits: readonly ExitName[] = ['ok', 'unavailable', 'refused', 'timeout'];

/**
 * Returns the exit code for the worst of the results.
 *
 * @param failOnDuplicate whether an ignored duplicate counts as a refusal
 */
export function exitOfResults(
  results: readonly SubmitResult__Output[],
  failOnDuplicate: boolean,
  before: ExitName = 'ok',
): ExitName {
  const severity = results.map(({ outcome, may_be_stored: mayBeStored }) => {
    if (mayBeStored) return 3;
    if (outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED') return failOnDuplicate ? 2 : 0;
    return outcome === 'SUBMIT_OUTCOME_REJECTED' ? 2 : outcome === 'SUBMIT_OUTCOME_NOT_OWNER' ? 1 : 0;
  });
  return exits[severity.reduce<number>((worst, one) => Math.max(worst, one), exits.indexOf(before))] ?? before;
}
