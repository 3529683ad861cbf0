/*
 * Passes the unread messages of a run with `passes_messages` to the next run of its task, before its success is stored.
 *
 *   hold new messages → count the unread ones → admit the next run → move the messages → store the end
 *
 * The next run waits behind this one until that end, so each message is with a live run after every commit. If the tracker
 * dies in between, the worker delivers its result to the next owner, whose admit finds the waiting run as a duplicate.
 * A run that somebody has submitted meanwhile is found in the same way, and serves as the next run.
 */
import { LtsError } from '../../../../shared/errors/lts-error.ts';
import { asRepeated, decodeJob, withTriggerTime } from '../../../../shared/grpc/codecs/job-codec.ts';
import { newId } from '../../../../shared/ids.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { policyOf } from './run-policy.ts';
import { toAdmit } from './to-admit.ts';
import type { CommitPipeline } from '../queue/commit-pipeline.ts';
import type { FollowCommits } from '../queue/follow-commits.ts';
import type { Execution, OwnedGroups } from '../queue/owned-groups.ts';
import type { Failure } from '../history/left-out-parts.ts';
import { policyText } from '../../store/common/policy-text.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';
import type { Admit, OutcomeOf, Transition } from '../../store/transitions.ts';

export interface PassMessagesDeps {
  store: WithStatus<'findInstance' | 'countMessages'>;
  pipeline: Pick<CommitPipeline, 'add' | 'barrier'>;
  follow: Pick<FollowCommits, 'admitted'>;
  groups: Pick<OwnedGroups, 'executions' | 'group'>;
  clock: Pick<Clock, 'now'>;
}

/** Resolves with the reason why the run must not succeed, if it keeps unread messages. Rejects if the end must be tried again. */
export async function passMessages(deps: PassMessagesDeps, run: Execution): Promise<Failure | undefined> {
  const { id, partition, nodeGroup, fence } = run;
  await deps.pipeline.barrier();
  const { unread, received } = await deps.store.status.countMessages(id);
  if (unread === 0) return undefined;
  const keepsThem = (why: string): Failure => ({
    message: `the runner has completed with unread messages, and ${why}; see: lts job get ${id}`,
  });
  if (run.cancelling) return keepsThem('they stay with the cancelled run');
  // Otherwise a message with an unknown name would start runs for ever.
  if (received === 0 && run.policy.passesMessages === 'successor')
    return keepsThem('has received none of those that started it');
  const next = await nextRun(deps, run);
  if (next?.type !== run.type) return keepsThem('a schedule or a job of another type has taken its task id');
  const policy = next.passesMessages ? undefined : successorPolicyText(next);
  const pass = { kind: 'passMessages', partition, nodeGroup, id, fence, nextId: next.id, policy } as const;
  if (!(await commit(deps, run, pass)).applied)
    throw new LtsError('LOADING', `the next run of run ${id} has ended before it got the messages`);
  return undefined;
}

/** Admits a run of the same job, whatever the backlog. Returns the run that then waits behind this one, if there is one. */
async function nextRun(deps: PassMessagesDeps, run: Execution): Promise<InstanceRow | undefined> {
  const { store, groups, follow, clock } = deps;
  const stored = (await store.status.findInstance({ id: run.id }))?.job ?? Buffer.alloc(0);
  const bytes = withTriggerTime(asRepeated(stored, { repeats: '', rerun: null }), 0);
  const plain = toAdmit(decodeJob(bytes), newId(), bytes, run.partition, clock.now(), false);
  const admit: Admit = {
    ...plain,
    clientId: false,
    replaceOnExist: false,
    ignoreOnExist: undefined,
    sameTypeOnly: undefined,
    policy: { ...plain.policy, passesMessages: 'successor' },
  };
  const group = groups.group(run.nodeGroup, run.partition);
  const outcome = await commit(deps, run, admit, (admitted) => follow.admitted(group, admit, admitted, undefined));
  if (outcome.result === 'duplicate') return store.status.findInstance({ id: outcome.existingId });
  if ('placement' in outcome) return store.status.findInstance({ id: admit.id });
  throw new LtsError('LOADING', `the store has not accepted the next run of run ${run.id}`);
}

/** Returns the policy with which a run without `passes_messages` passes on those that it gets. */
function successorPolicyText({ job, inherited, marks }: InstanceRow): string {
  const policy = policyOf(decodeJob(job ?? Buffer.alloc(0)));
  return policyText({ ...policy, marks, inherited, passesMessages: 'successor' });
}

/** @param follow called in the turn of the commit */
function commit<T extends Transition>(
  { pipeline, groups }: PassMessagesDeps,
  run: Execution,
  transition: T,
  follow?: (outcome: OutcomeOf<T>) => void,
): Promise<OutcomeOf<T>> {
  if (groups.executions.get(run.id) !== run)
    throw new LtsError('LOADING', `the partition of run ${run.id} was released before its end`);
  return new Promise((resolve, reject) =>
    pipeline.add(transition, (outcome, error) => {
      if (error !== undefined) return reject(error);
      follow?.(outcome);
      resolve(outcome);
    }),
  );
}
