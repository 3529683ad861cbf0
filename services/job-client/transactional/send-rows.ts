import { LtsError, toLtsError } from '../../../shared/errors/lts-error.ts';
import { withInstanceId } from '../../../shared/grpc/codecs/job-codec.ts';
import type { SubmitResult__Output } from '../../../shared/grpc/generated/lts/v1/SubmitResult.ts';
import { readJob } from '../../../shared/job/read-job.ts';
import { isInNamespace } from '../../../shared/namespace/names.ts';
import { callOwner, type CallDeps } from '../discover/call-owner.ts';
import type { PendingJob } from '../submit/pending-job.ts';
import { rejected, sendBatch } from '../submit/send-batch.ts';
import { ResultList } from '../submit/submitter.ts';
import type { Postponements } from './postponements.ts';
import type { WaitingRow } from './relay-table.ts';

export interface SendDeps extends CallDeps {
  /** Timeout of a call, including the search for a tracker. */
  timeoutMs: number;
  /** Counts the results by outcome, for the client's metrics. */
  outcomes: Map<string, number>;
}

/** The answer for a row. */
export type Answer = { row: WaitingRow } & (
  | { kind: 'accepted' }
  | { kind: 'duplicate'; existingId: string }
  | { kind: 'refused'; error: string }
  /** `tries` is set for the first refusal in a try of the group. */
  | { kind: 'postponed'; error: string; isFull?: boolean; tries?: number | undefined }
);

interface Outgoing {
  row: WaitingRow;
  bytes: Buffer;
  /** The task and the key, which a full backlog holds. Rows without a key share one, since it refuses them all. */
  lanes: readonly string[];
}

/** The answers for a page, and the groups that have needed many calls in a row for it. */
export interface SentPage {
  answers: Answer[];
  slowGroups: string[];
}

/** Number of calls in a row from which a group counts as slow. */
const slowRounds = 50;

/**
 * Sends the rows of a page. Groups do not wait for each other. Within a group, a row goes only after the answers for the
 * earlier rows of its task and its key. Rows get no answer if their group, task or key is postponed before their turn, or
 * after the signal.
 */
export async function sendRows(
  deps: SendDeps,
  rows: readonly WaitingRow[],
  postponements: Postponements,
  signal: AbortSignal,
): Promise<SentPage> {
  const answers: Answer[] = [];
  const roundsByGroup = new Map<string, Outgoing[][]>();
  /** Number of rounds that each task and key has used. */
  const usedRounds = new Map<string, number>();
  for (const row of rows) {
    try {
      const { bytes, keys } = readRow(row, deps.namespace ?? '');
      const round = Math.max(...keys.map((key) => usedRounds.get(key) ?? 0));
      for (const key of keys) usedRounds.set(key, round + 1);
      const rounds = roundsByGroup.getOrInsert(row.node_group, []);
      (rounds[round] ??= []).push({ row, bytes, lanes: keys.length > 1 ? keys : [...keys, 'no key'] });
    } catch (error) {
      answers.push({ row, kind: 'refused', error: errorText(toLtsError(error)) });
    }
  }
  const slowGroups: string[] = [];
  const sendGroup = async ([group, rounds]: [string, Outgoing[][]]): Promise<void> => {
    let calls = 0;
    for (const round of rounds) {
      if (signal.aborted) return;
      const free = round.filter(({ row, lanes }) => !postponements.holdIfBehind(row, lanes));
      if (free.length === 0) continue;
      if (++calls === slowRounds) slowGroups.push(group);
      const answered = await sendRound(deps, free);
      for (const [at, answer] of answered.entries())
        if (answer.kind === 'postponed')
          answer.tries = postponements.postpone(answer.row, answer.isFull ? free[at]?.lanes : undefined);
      answers.push(...answered);
      if (answered.some((answer) => answer.kind === 'postponed' && !answer.isFull)) return;
    }
  };
  await Promise.all(Array.from(roundsByGroup, sendGroup));
  return { answers, slowGroups };
}

/** Whether a row with this error can only be accepted under another id. */
export function needsNewId(error: string): boolean {
  return /^(INSTANCE_ID_CONFLICT:|INVALID_ARGUMENT: instance_id is )/.test(error);
}

/** Returns the job of a row under the row's id, and the keys that order it. Throws INVALID_ARGUMENT. */
function readRow(row: WaitingRow, namespace: string): { bytes: Buffer; keys: string[] } {
  const bytes = row.job;
  if (bytes instanceof LtsError) throw bytes;
  const { node_group: group, task_id: task, limit_key: key, instance_id: id } = readJob(bytes, true);
  if (!isInNamespace(namespace, group))
    throw new LtsError('INVALID_ARGUMENT', `group ${group} is not in the namespace ${namespace} of the relay`);
  return {
    bytes: id === row.instance_id ? bytes : withInstanceId(bytes, row.instance_id),
    keys: [`${row.node_group}\ntask ${task}`, ...(key ? [`${row.node_group}\nkey ${key}`] : [])],
  };
}

async function sendRound(deps: SendDeps, round: readonly Outgoing[]): Promise<Answer[]> {
  const sink = new ResultList(round.length, deps.outcomes);
  const jobs = round.map(({ row, bytes }, index): PendingJob => {
    const { node_group: nodeGroup, task_id: taskId, instance_id: instanceId } = row;
    // Not `late`: that would order replacements by the clocks in the ids, and not by `seq`.
    return { bytes, nodeGroup, taskId, instanceId, sink, index, late: false, noFailStore: true, isKept: true };
  });
  await sendPermitted(deps, jobs);
  const results = await sink.all();
  const answers: Answer[] = [];
  for (const [index, { row }] of round.entries()) {
    const answer = toAnswer(row, results[index] as SubmitResult__Output);
    const needsCheck = answer.kind === 'refused' && !answer.error.startsWith('INSTANCE_ID_CONFLICT:');
    const checked = needsCheck ? await unlessKnown(deps, answer) : answer;
    answers.push(checked);
    // Each further check would wait for its timeout too.
    if (needsCheck && checked.kind === 'postponed') break;
  }
  return answers;
}

/** Sends jobs until each has a result. One forbidden job makes a server refuse the whole call, so that is divided. */
async function sendPermitted(deps: SendDeps, jobs: PendingJob[]): Promise<void> {
  const { jobs: unsent, why } = await sendBatch(deps, jobs, deps.timeoutMs);
  if (why.reason === 'NOT_PERMITTED' && unsent.length > 1) {
    await sendPermitted(deps, unsent.slice(0, unsent.length >> 1));
    await sendPermitted(deps, unsent.slice(unsent.length >> 1));
  } else for (const job of unsent) job.sink.settle(job.index, rejected(job, why));
}

function toAnswer(row: WaitingRow, result: SubmitResult__Output): Answer {
  const { outcome, reason, message } = result;
  if (outcome === 'SUBMIT_OUTCOME_ACCEPTED' || outcome === 'SUBMIT_OUTCOME_REPLACED') return { row, kind: 'accepted' };
  if (outcome === 'SUBMIT_OUTCOME_DUPLICATE_IGNORED')
    return { row, kind: 'duplicate', existingId: result.existing_instance_id };
  // Only a tracker's answer lets a row go.
  if (outcome !== 'SUBMIT_OUTCOME_REJECTED') return { row, kind: 'postponed', error: `${outcome}: ${message}` };
  const error = errorText({ reason, message });
  // An expired token says nothing about the row.
  if (!result.may_repeat && reason !== 'TOKEN_INVALID') return { row, kind: 'refused', error };
  return { row, kind: 'postponed', error, isFull: reason === 'BACKLOG_FULL' };
}

/**
 * Checks a refusal, because an earlier try may have been accepted: a tracker refuses an id that is older than its
 * retention even while the job waits.
 */
async function unlessKnown(deps: SendDeps, refusal: Answer): Promise<Answer> {
  const { row } = refusal;
  try {
    const request = { instance_id: row.instance_id, node_group: row.node_group, without_payload: true };
    const job = (await callOwner(deps, 'AdminService/GetInstance', request, deps.timeoutMs)).instance?.job;
    return job?.node_group === row.node_group && job.task_id === row.task_id ? { row, kind: 'accepted' } : refusal;
  } catch (error) {
    const known = toLtsError(error);
    const isFinal = ['INSTANCE_NOT_FOUND', 'NOT_PERMITTED', 'INVALID_ARGUMENT'].includes(known.reason);
    return isFinal ? refusal : { row, kind: 'postponed', error: errorText(known) };
  }
}

/** PostgreSQL cannot store NUL in a text. */
function errorText({ reason, message }: { reason: string; message: string }): string {
  return `${reason}: ${message}`.replaceAll('\0', '');
}
