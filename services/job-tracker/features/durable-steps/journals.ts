/* Serves the saves and reads of the journals of durable runs. */
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { maxChunks } from '../../../../shared/workflow/journal-chunks.ts';
import type { JournalAnswer } from '../../../../shared/grpc/generated/lts/v1/JournalAnswer.ts';
import type { JournalSave__Output } from '../../../../shared/grpc/generated/lts/v1/JournalSave.ts';
import type { ReceivedOf, ReplyOf } from '../../../../shared/grpc/methods.ts';
import { refuse, whole } from '../../../../shared/job/field-checks.ts';
import { groupCheck } from '../../../../shared/job/job-names.ts';
import { messageIdCheck, signalNameCheck } from '../../../../shared/job/run-state.ts';
import type { WorkerDirectory } from '../../core/dispatch/worker-directory.ts';
import { findInstance } from '../../core/reads/find-instance.ts';
import { policyText } from '../../store/common/policy-text.ts';
import type { JournalChange } from '../../store/journal-store.ts';
import { type RunStateDeps, saveCheckpoint } from '../waiting/run-state.ts';
import { markTags, withMarks } from '../../store/run-marks.ts';

export type JournalDeps = RunStateDeps & { directory: Pick<WorkerDirectory, 'ofGroup'> };

const maxSaves = 1_000;
const maxChunkBytes = 2 * 1024 * 1024;
const chunkNumberCheck = whole(1, maxChunks, '');

export async function saveJournals(
  deps: JournalDeps,
  { node_group: group, saves }: ReceivedOf<'JobService/SaveJournals'>,
): Promise<ReplyOf<'JobService/SaveJournals'>> {
  groupCheck(group, 'node_group');
  if (saves.length > maxSaves) refuse('saves', `${saves.length} entries long`, `send at most ${maxSaves}`);
  deps.ownership.require(group);
  const olderWorkers = [...deps.directory.ofGroup(group).all].filter(({ tags }) => !tags.has(markTags.hasChunks));
  const answer = async (save: JournalSave__Output): Promise<JournalAnswer> => {
    try {
      const type = deps.groups.executions.get(save.instance_id)?.type ?? '';
      const isStored = await saveCheckpoint(deps, { ...save, node_group: group }, changeOf(deps, group, save));
      return { has_gap: !isStored, prefers_chunks: !olderWorkers.some((worker) => worker.runs(type)) };
    } catch (error) {
      if (!(error instanceof LtsError) || error.reason === 'INTERNAL') throw error;
      return { reason: error.reason, message: error.message };
    }
  };
  return { answers: await Promise.all(saves.map(answer)) };
}

/** Checks what a save has besides its checkpoint. Undefined if it has nothing else. */
function changeOf(deps: JournalDeps, group: string, save: JournalSave__Output): JournalChange | undefined {
  const { builds_on: buildsOn, chunks } = save;
  if (save.value !== '' && buildsOn === 0 && chunks.length + save.received.length === 0) return undefined;
  whole(0, Number.MAX_SAFE_INTEGER, '')(buildsOn, 'builds_on');
  chunks.forEach(({ number, records, results }, at) => {
    chunkNumberCheck(number, 'number');
    if (number - at !== chunks[0]?.number) refuse('number', number, 'the chunks of a save must follow each other');
    const text = records + results;
    if (Buffer.byteLength(text) > maxChunkBytes || text.includes('\0'))
      refuse('records', 'too long, or has NUL', 'give at most 2 MiB of JSON');
  });
  const received = save.received.map(({ name, message_id: id }) => ({
    name: signalNameCheck(false)(name, 'name') as string,
    message_id: messageIdCheck(id, 'message_id') as string,
  }));
  return { buildsOn, chunks, received, policy: chunks[0]?.number === 1 ? markRun(deps, group, save) : undefined };
}

/** Marks the run in memory, from which the end of its attempt may write its policy. Returns the text of that. */
export function markRun(
  { groups }: Pick<JournalDeps, 'groups'>,
  group: string,
  save: Pick<JournalSave__Output, 'instance_id' | 'fencing_token'>,
): string {
  const execution = groups.executions.get(save.instance_id);
  if (execution?.nodeGroup !== group || execution.fence !== save.fencing_token)
    throw new LtsError('ATTEMPT_OVER', 'cannot save a journal: the attempt is not the current one of its run');
  execution.policy = withMarks(execution.policy, { hasChunks: true });
  return policyText(execution.policy);
}

export async function readChunks(
  deps: JournalDeps,
  { instance_id, first, last, with_results: withResults }: ReceivedOf<'JobService/ReadJournal'>,
): Promise<ReplyOf<'JobService/ReadJournal'>> {
  chunkNumberCheck(first, 'first');
  chunkNumberCheck(last, 'last');
  const { id } = await findInstance(deps, { instance_id, task_id: '', node_group: '' });
  return { chunks: await deps.store.status.listChunks(id, first, last, withResults) };
}
