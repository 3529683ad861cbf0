import type { StartCheck } from '../../../../shared/access/job-rights.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { awaitedSignal } from '../../../../shared/job/wait.ts';
import type { RunNowRequest__Output } from '../../../../shared/grpc/generated/lts/v1/RunNowRequest.ts';
import type { RunNowResponse } from '../../../../shared/grpc/generated/lts/v1/RunNowResponse.ts';
import { groupCheck } from '../../../../shared/job/job-names.ts';
import type { Ownership } from '../../core/ownership/ownership.ts';
import type { CommitPipeline } from '../../core/queue/commit-pipeline.ts';
import type { FollowCommits } from '../../core/queue/follow-commits.ts';
import { type ExplainDeps, explainTarget } from './explain/explain-instance.ts';
import { isFinal } from '../../store/instance-state.ts';
import { waitText } from './explain/explain-sleep.ts';
import { requireStartAround } from '../../core/reads/require-start-around.ts';
import { jobOf } from '../../features/waiting/run-state.ts';
import { requireRun } from '../../core/reads/require-run.ts';
import type { InstanceRow } from '../../store/status-store.ts';
import { isHoldPart, lastValidTime } from '../../../../shared/workflow/changed-steps.ts';
import { shellWord } from '../../../../shared/text/shell-word.ts';
import { planEarlyWake, withDueEntry } from '../../../../shared/workflow/early-wake.ts';
import { type JournalEntry, readJournal } from '../../../../shared/workflow/journal.ts';
import { journalOf } from '../../core/queue/stored-journal.ts';
import { type Hurry, mainKeyOf } from '../../store/key-store.ts';

export interface RunNowDeps extends ExplainDeps {
  ownership: Ownership;
  pipeline: CommitPipeline;
  follow: FollowCommits;
}

/** Moves a waiting run to the front of its group, and says why it still waits. */
export async function runNow(
  deps: RunNowDeps,
  { instance_id: id, node_group: nodeGroup }: RunNowRequest__Output,
  checkStart: StartCheck | undefined,
): Promise<RunNowResponse> {
  groupCheck(nodeGroup, 'node_group');
  const row = await requireRun(deps, nodeGroup, id);
  if (isFinal(row.state))
    throw new LtsError('NOT_CHANGEABLE', `run ${id} has ended; run it again with lts job retry ${id}`);
  if (isChangePart(row))
    throw new LtsError(
      'NOT_CHANGEABLE',
      `run ${id} records a hold or a decision of workflow ${row.parent}; change that`,
    );
  const job = jobOf(row);
  // It would end as if its deadline had passed.
  if (job.wait && awaitedSignal(job.wait) !== undefined)
    throw new LtsError('NOT_CHANGEABLE', `run ${id} ${waitText(id, job.wait)}`);
  checkStart?.(job);
  await requireStartAround({ store: deps.store, checkStart }, row);
  const changed = await hurry(deps, row, await wokenJournal(deps, row));
  // A free worker has got the run by then.
  await deps.pipeline.barrier();
  const explained = await explainTarget(deps, { instance_id: id, node_group: nodeGroup, task_id: '' });
  return { changed, state: explained.state ?? 'INSTANCE_STATE_UNSPECIFIED', causes: explained.causes ?? [] };
}

/** Commits the move of a run to the front, with the change of its journal. Returns whether the run was moved. */
export async function hurry(
  { store, ownership, groups, pipeline, follow, clock }: RunNowDeps,
  { id, nodeGroup, limitKey }: InstanceRow,
  checkpoint: Hurry['checkpoint'],
): Promise<boolean> {
  const [key] = limitKey ? await store.status.findKeys(nodeGroup, [mainKeyOf(limitKey)], 0) : [];
  // An urgent run would pass the timed pause of its key.
  const onlyWakes = (key?.restsUntil ?? 0) > clock.now() || undefined;
  const partition = ownership.require(nodeGroup);
  return new Promise((resolve, reject) => {
    pipeline.add(
      { kind: 'hurry', partition, nodeGroup, id, at: clock.now(), checkpoint, ...(onlyWakes && { onlyWakes }) },
      (outcome, error) => {
        if (error !== undefined) return reject(error);
        follow.hurried(groups.group(nodeGroup, partition), id, outcome);
        resolve(outcome.left !== undefined);
      },
    );
  });
}

/** Returns the change of the journal by which a sleeping durable run goes on. Throws if it waits for a signal or message. */
async function wokenJournal({ store, clock }: RunNowDeps, row: InstanceRow): Promise<Hurry['checkpoint']> {
  const now = clock.now();
  if (!row.isAsleep || row.state !== 'WAITING' || row.waitsFor || row.dueAt <= now) return undefined;
  const from = row.runState?.checkpoint ?? '';
  const [stored, whole] = [readJournal(from), await journalOf(store, row)];
  const wake = whole && planEarlyWake(whole, now);
  if (!stored || !wake) return undefined;
  if ('refusedBy' in wake) throw waitRefusal(row.id, wake.refusedBy);
  return { from, to: JSON.stringify(withDueEntry(stored, wake.ends, now)) };
}

function waitRefusal(id: string, { name, signals = [], receives }: JournalEntry): LtsError {
  const kind = receives ? 'message' : 'signal';
  const command = `lts job ${kind} ${id} ${shellWord(signals[0] ?? '')}`;
  return new LtsError(
    'NOT_CHANGEABLE',
    `run ${id} waits at ${name} for the ${kind} ${signals.join(' or ')}, and would take an early end for a timeout; to send it: ${command}`,
  );
}

/** Whether a run is a part that only records a change of its workflow. */
function isChangePart({ parent, taskId, dueAt }: InstanceRow): boolean {
  return parent !== undefined && (isHoldPart(taskId) || dueAt === lastValidTime);
}
