import type { LogLine__Output } from '../../../../shared/grpc/generated/lts/v1/LogLine.ts';
import type { Clock } from '../../../../shared/time/clock.ts';
import { earlierRunGone } from '../../../../shared/job/repeats.ts';
import type { AttemptEnd } from '../../store/transitions.ts';
import { findOwedParts, type OwedPart, type OwedParts, type OwedStore } from './owed-parts.ts';
import type { Execution } from '../queue/owned-groups.ts';
import { withRepeated } from '../../store/find-runs.ts';

const maxNames = 100;
const byId = '"lts job retry ID" unless another part has done its work';
const atWaitError = (kind: string): string =>
  `the runner has left out ${kind} parts; make it add them before this wait, or finish each with ${byId}; then retry this run`;
const atEndError = (kind: string): string =>
  `it has left out ${kind} parts; finish each with ${byId}, and leave this run failed`;

const deletedPartsError = `${earlierRunGone}; half-done parts: `;

/** The failure that the tracker gives to an attempt. */
export type Failure = Pick<AttemptEnd, 'message' | 'endCause'>;

export interface LeftOutDeps {
  store: OwedStore;
  logs: {
    store(
      nodeGroup: string,
      lines: Pick<LogLine__Output, 'instance_id' | 'attempt' | 'at' | 'level' | 'text' | 'truncated'>[],
    ): Promise<void>;
  };
  clock: Pick<Clock, 'now'>;
}

/** The newest check of each attempt after a wait. A worker asks again if its call times out. */
const waitChecks = new WeakMap<Execution, { endedWait: number; error: Promise<Failure | undefined> }>();

/** Returns the error of a rerun that reports a success without a part that it owes. Logs the other parts that it lacks. */
export async function leftOutParts(
  { store, logs, clock }: LeftOutDeps,
  { id, nodeGroup, attempt }: Execution,
): Promise<Failure | undefined> {
  const owed = await owedBy(store, id);
  if (owed === undefined) return undefined;
  const dropped = owed.others.filter(({ isRequired }) => !isRequired);
  if (dropped.length > 0) {
    const text = `the runner has left out failed parts: ${listOf(dropped.map(labelOf))}`;
    const line = {
      instance_id: id,
      attempt,
      at: clock.now(),
      level: 'LOG_LEVEL_WARN',
      text,
      truncated: false,
    } as const;
    // Like the runner's own lines, it must not delay the end of the run.
    logs.store(nodeGroup, [line]).catch(() => undefined);
  }
  const error = errorOf(owed, atEndError);
  const endCause = error?.endCause ? 'END_CAUSE_COMPLETED_WITHOUT_DELETED_PARTS' : 'END_CAUSE_COMPLETED_WITHOUT_PARTS';
  return error && { message: `the runner has completed, but ${error.message}`, endCause };
}

/** Returns the error of a rerun that lacks a part that it owes at the end of a wait, so that the code after it does not run. */
export async function leftOutAtWait(
  store: OwedStore,
  execution: Execution,
  endedWait: number,
): Promise<Failure | undefined> {
  if (!execution.policy.inherited) return undefined;
  const known = waitChecks.get(execution);
  if (known?.endedWait === endedWait) return known.error;
  // The runner may have skipped waits.
  const reached = Math.max(endedWait, execution.reachedWait ?? 0);
  const error = owedBy(store, execution.id, reached).then((owed) => owed && errorOf(owed, atWaitError));
  waitChecks.set(execution, { endedWait, error });
  error.catch(() => waitChecks.delete(execution));
  return error;
}

async function owedBy(store: OwedStore, id: string, endedWait?: number): Promise<OwedParts | undefined> {
  const own = await store.status.findInstance({ id });
  return own && findOwedParts(store, (await withRepeated(store, own)).slice(1), own, endedWait);
}

function errorOf(
  { halfDone, others, deleted, isPartial }: OwedParts,
  textOf: (kind: string) => string,
): Failure | undefined {
  const more = isPartial ? ', and perhaps others' : '';
  if (halfDone.length > 0) return { message: `${textOf('partly done')}: ${listOf(halfDone.map(labelOf))}${more}` };
  const required = others.filter(({ isRequired }) => isRequired);
  if (required.length > 0) return { message: `${textOf('failed')}: ${listOf(required.map(labelOf))}` };
  const names = deleted.map((key) => (typeof key === 'string' ? key : `number ${key[1]}`));
  if (names.length === 0 && !isPartial) return undefined;
  const list = names.length > 0 ? listOf(names) + more : 'unknown, because that run had too many parts';
  return { message: deletedPartsError + list, endCause: 'END_CAUSE_EARLIER_PARTS_DELETED' };
}

function labelOf({ name, id }: OwedPart): string {
  return `${name} (${id})`;
}

function listOf(names: readonly string[]): string {
  return names.slice(0, maxNames).join(', ') + (names.length > maxNames ? ` and ${names.length - maxNames} more` : '');
}
