import { describe, expect, it } from 'vitest';
import { settle, VirtualClock } from '../../../../test/kit/virtual-clock.ts';
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import type { Results__Output } from '../../../../shared/grpc/generated/lts/v1/Results.ts';
import type { ResultsAck } from '../../../../shared/grpc/generated/lts/v1/ResultsAck.ts';
import { newId } from '../../../../shared/ids.ts';
import { silentLogger } from '../../../../shared/log/logger.ts';
import type { Worker } from '../dispatch/worker.ts';
import type { WorkerDirectory } from '../dispatch/worker-directory.ts';
import type { WorkerSession } from '../dispatch/worker-session.ts';
import { CommitFailed } from '../../store/commit-failed.ts';
import { CommitPipeline } from '../queue/commit-pipeline.ts';
import { OwnedGroups } from '../queue/owned-groups.ts';
import type { QueueStore } from '../../store/queue-store.ts';
import type { Outcome } from '../../store/transitions.ts';
import type { LostAttempts } from './lost-attempts.ts';
import type { AttemptSettlement } from './settle-attempt.ts';
import type { LogIntake } from './take-logs.ts';
import { ResultIntake } from './take-results.ts';

/**
 * Returns the reason with which a result of an attempt that is not in memory is answered, after the store has replied.
 */
async function answer({
  loaded,
  commit,
}: {
  loaded: boolean;
  commit: () => Promise<Outcome[]>;
}): Promise<{ before: unknown; after: unknown }> {
  const nothing = (): void => undefined;
  const groups = new OwnedGroups(1_000);
  if (loaded)
    groups.adopt(
      { partition: 0, epoch: 1 },
      { groups: [], executing: [], nextDueAt: undefined, schedules: { guarded: [], resting: [], left: [] } },
    );
  const hold: { go: () => void } = { go: nothing };
  const held = new Promise<void>((resolve) => (hold.go = resolve));
  const store = { commit: () => held.then(commit), fenced: () => Promise.resolve([0]) } as unknown as QueueStore;
  const events = {
    epochOf: () => 1,
    notOwning: () => new LtsError('NOT_OWNER', ''),
    onUnknown: nothing,
    onFenced: nothing,
    onRolledBack: nothing,
    onCommitted: nothing,
  };
  const acks: ResultsAck[] = [];
  const session = {
    received: nothing,
    ack: (ack: ResultsAck) => acks.push(ack),
    flush: nothing,
  } as unknown as WorkerSession;
  const workers = { touched: nothing, recordEnded: nothing } as unknown as WorkerDirectory;
  const lost = { ended: nothing } as unknown as LostAttempts;
  const intake = new ResultIntake({
    groups,
    pipeline: new CommitPipeline(store, events, new VirtualClock()),
    settlement: {} as AttemptSettlement,
    directory: workers,
    lost,
    logs: {} as LogIntake,
    sendsAhead: true,
    clock: new VirtualClock(),
    log: silentLogger,
  });
  const result = {
    instance_id: newId(),
    attempt: 1,
    incarnation: 'i',
    outcome: 'ATTEMPT_OUTCOME_SUCCESS',
    message: '',
    truncated: false,
    started_at: 0,
    logs: [],
  };
  intake.take({ group: 'g' } as Worker, session, {
    sequence: 1,
    results: [result],
    predecessors: [],
    ended: [],
  } as unknown as Results__Output);
  await settle();
  const reasons = (): unknown => acks.flatMap(({ refusals }) => refusals?.map(({ reason }) => reason));
  const before = reasons();
  hold.go();
  await settle();
  return { before, after: reasons() };
}

describe('the result of an attempt that is not in memory', () => {
  it('is STALE only once a commit under the current epoch has found the attempt in the store', async () => {
    const found = await answer({ loaded: true, commit: () => Promise.resolve([{ kind: 'late', known: true }]) });
    expect(found).toEqual({ before: [], after: ['REFUSAL_REASON_STALE'] });
  });

  it('is UNKNOWN when that commit has not found the attempt', async () => {
    const unknown = await answer({ loaded: true, commit: () => Promise.resolve([{ kind: 'late', known: false }]) });
    expect(unknown).toEqual({ before: [], after: ['REFUSAL_REASON_UNKNOWN'] });
  });

  it('is kept by the worker when another owner has the partition', async () => {
    const fenced = await answer({
      loaded: true,
      commit: () => Promise.reject(new CommitFailed('STALE_EPOCH', 'another owner', true)),
    });
    expect(fenced).toEqual({ before: [], after: ['REFUSAL_REASON_NOT_OWNER'] });
  });

  it('is kept by the worker while the partition is not loaded', async () => {
    const loading = await answer({ loaded: false, commit: () => Promise.resolve([]) });
    expect(loading.before).toEqual(['REFUSAL_REASON_LOADING']);
  });
});
