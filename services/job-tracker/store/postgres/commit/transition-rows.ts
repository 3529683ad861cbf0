/** Turns each kind of transition into its row. `ord` is the position of the transition in its batch, from 1. */
import { endedTexts } from '../../common/ended-texts.ts';
import { endCauseCode, leftCodes, outcomeCodes, stateCodes } from '../../common/codes.ts';
import { policyOf, policyText } from '../../common/policy-text.ts';
import { runStateColumns } from '../../common/run-state-columns.ts';
import { demandColumn } from '../../demand.ts';
import type { RunState } from '../../run-state-store.ts';
import { type Enroll, type Fire, type FireRun, heldUntil, type PassedTime } from '../../schedule-store.ts';
import type { Admit, Finish, Reassign, Start, Transition } from '../../transitions.ts';
import type { BatchNames } from './batch-names.ts';
import type { Row } from './row-bytes.ts';
import type * as types from './rows.ts';

/** The transitions that the server applies one by one. */
export type OtherTransition = Exclude<Transition, Admit | Start | Reassign | Finish | Fire | Enroll>;

type OtherRow = Row<typeof types.otherRow>;
type FireTimeRow = Row<typeof types.fireTimeRow>;

/** @param jobOffset position of the job among the jobs of its round, from 1 */
export function admitRow(t: Admit, ord: number, names: BatchNames, jobOffset: number): Row<typeof types.admitRow> {
  return {
    ord,
    part: t.partition,
    group_index: names.group(t.nodeGroup, t.partition),
    client_index: t.needFeedback ? names.client(t.submitNodeGroup) : undefined,
    id: t.id,
    task_id: t.taskId,
    type: t.type,
    policy: policyText(t.policy) || undefined,
    limit_key: t.policy.limitKey,
    demand: demandColumn(t.policy),
    start_within: t.policy.startWithinMs,
    max_debounce: t.policy.maxDebounceMs,
    priority: t.priority,
    due_at: t.dueAt,
    created_at: t.createdAt,
    job_offset: jobOffset,
    job_length: t.job.length,
    fence: t.start?.fence,
    worker_index: t.start && names.worker(t.start.worker, t.createdAt),
    is_client_id: t.clientId,
    replaces: t.replaceOnExist,
    ignores: t.ignoreOnExist === true,
    waits_in_line: t.waitsInLine === true,
    is_same_type_only: t.sameTypeOnly === true,
    is_from_failstore: t.fromFailStore === true,
    is_ahead: t.start?.isAhead,
  };
}

export function handRow(t: Start | Reassign, ord: number, names: BatchNames): Row<typeof types.handRow> {
  return {
    ord,
    part: t.partition,
    seq: t.seq,
    attempt: t.attempt,
    fence: t.kind === 'start' ? t.fence : undefined,
    worker_index: names.worker(t.worker, t.at),
    assigned_at: t.at,
    wants_job: t.kind === 'reassign' || t.wantJob,
    is_reassign: t.kind === 'reassign',
    is_ahead: t.kind === 'start' ? t.isAhead : undefined,
    policy: t.kind === 'start' && t.policy ? policyText(t.policy) : undefined,
  };
}

export function endRow(t: Finish, ord: number): Row<typeof types.attemptEndRow> {
  const next = 'state' in t.next ? undefined : t.next;
  const { message, result } = next ? { message: t.end.message, result: undefined } : endedTexts(t.end.message);
  return {
    ord,
    part: t.partition,
    seq: t.seq,
    attempt: t.attempt,
    outcome: outcomeCodes[t.end.outcome],
    end_cause: endCauseCode(t.end.endCause) || undefined,
    message,
    result,
    lines: t.end.lines,
    truncated: t.end.truncated || result !== undefined,
    started_at: t.end.startedAt,
    ended_at: t.at,
    final_state: 'state' in t.next ? stateCodes[t.next.state] : undefined,
    due_at: next?.dueAt,
    retry_times: next?.retryTimes,
    lost_times: next?.lostTimes,
    is_hand_over: next?.isHandOver === true || next?.outlivesSchedule === true,
    outlives_schedule: next?.outlivesSchedule === true,
    is_returned: next?.isReturned === true,
    policy: next?.policy && policyText(next.policy),
    demand: next?.policy && demandColumn(next.policy),
  };
}

export function fireRow(t: Fire, ord: number, names: BatchNames): Row<typeof types.firingRow> {
  const countedTimes = t.runs.filter(({ counts }) => counts).map(({ scheduledAt }) => scheduledAt);
  return {
    ord,
    part: t.partition,
    sched: t.sched,
    version: t.version,
    from_at: t.from,
    next_at: t.nextAt,
    is_over: t.over,
    at: t.at,
    counted: countedTimes.length,
    last_counted_at: countedTimes.length === 0 ? undefined : Math.max(...countedTimes),
    ran: t.record?.ran,
    ran_last_at: t.record?.lastAt,
    periods_from: t.periods?.from,
    periods_to: t.periods?.to,
    times: [...t.runs.map((run) => runRow(run, t.at, names)), ...t.passed.map(passedRow)],
  };
}

function runRow(run: FireRun, at: number, names: BatchNames): FireTimeRow {
  const start = run.held ? undefined : run.start;
  const stateIfFree = start === undefined ? stateCodes.READY : stateCodes.EXECUTING;
  return {
    id: run.id,
    task_key: run.taskKey,
    scheduled_at: run.scheduledAt,
    state: run.held ? stateCodes.WAITING : stateIfFree,
    fence: start?.fence,
    worker_index: start && names.worker(start.worker, at),
    job: run.job,
    policy: run.policy && policyText(run.policy),
    demand: run.policy && demandColumn(run.policy),
    message: undefined,
  };
}

function passedRow(time: PassedTime): FireTimeRow {
  return {
    id: time.id,
    task_key: time.taskKey,
    scheduled_at: time.scheduledAt,
    state: stateCodes[time.state],
    fence: undefined,
    worker_index: undefined,
    job: time.job,
    policy: undefined,
    demand: undefined,
    message: time.message,
  };
}

export function enrollRow(t: Enroll, ord: number, names: BatchNames): Row<typeof types.enrollingRow> {
  return {
    ord,
    part: t.partition,
    group_index: names.group(t.nodeGroup, t.partition),
    client_index: t.submitNodeGroup === '' ? undefined : names.client(t.submitNodeGroup),
    id: t.id,
    task_id: t.taskId,
    type: t.type,
    policy: policyText(t.policy) || undefined,
    limit_key: t.policy.limitKey,
    demand: demandColumn(t.policy),
    start_within: t.policy.startWithinMs,
    priority: t.priority,
    created_at: t.createdAt,
    plan: t.plan,
    next_at: t.nextAt,
    job: t.job,
    is_client_id: t.clientId,
    needs_feedback: t.needFeedback,
    replaces: t.replaceOnExist,
    is_from_failstore: t.fromFailStore === true,
    is_suspended: t.suspended === true,
  };
}

export function otherRow(t: OtherTransition, ord: number, names: BatchNames): OtherRow {
  const createsGroup = t.kind === 'limit' || t.kind === 'limitKey' || t.kind === 'rest';
  const groupIndex =
    t.kind === 'promote' ? undefined : names.group(t.nodeGroup, createsGroup ? t.partition : undefined);
  return { ord, kind: t.kind, part: t.partition, group_index: groupIndex, ...argumentsOf(t, names) };
}

/** A transition is its own `args`, but with stored codes for names, and with a text of users moved to `value`. */
function argumentsOf(t: OtherTransition, names: BatchNames): Pick<OtherRow, 'args' | 'value'> {
  switch (t.kind) {
    case 'save': {
      const journal = t.journal && { ...t.journal, demand: demandColumn(policyOf(t.journal.policy ?? null)) };
      return { args: { ...t, journal, value: undefined }, value: t.value };
    }
    case 'passMessages': {
      const policy = policyOf(t.policy ?? null);
      return { args: { ...t, demand: demandColumn(policy), startWithinMs: policy.startWithinMs }, value: undefined };
    }
    case 'signal':
    case 'message':
      return { args: { ...t, value: undefined }, value: t.value };
    case 'late':
      return { args: { ...t, outcome: outcomeCodes[t.outcome], message: undefined }, value: t.message };
    case 'cancel': {
      const as = t.id === undefined ? undefined : t.as;
      const codes = as && { state: stateCodes[as.state], endCause: endCauseCode(as.endCause) || undefined };
      return { args: { ...t, as: undefined, ...codes }, value: as?.message };
    }
    case 'endRuns':
      return { args: { ...t, by: leftCodes[t.by] }, value: undefined };
    case 'promote': {
      const slots = t.slots?.map(({ nodeGroup, type, policy, fence, worker }) => ({
        kind: `${nodeGroup}\n${type}\n${policy}`,
        fence,
        workerIndex: names.worker(worker, t.now),
      }));
      // Held runs are never due.
      return { args: { ...t, now: Math.min(t.now, heldUntil - 1), slots }, value: undefined };
    }
    default:
      return { args: t, value: undefined };
  }
}

/** Returns the row that gives a new run of an admit or a fire the state of an earlier run. */
export function stateRow(t: Admit | Fire, id: string, state: RunState, names: BatchNames): OtherRow {
  const { checkpoint, signals } = runStateColumns(state);
  return {
    ord: undefined,
    kind: 'addState',
    part: t.partition,
    group_index: names.group(t.nodeGroup),
    args: { id, signals, earlier: state.earlier?.id },
    value: checkpoint ?? undefined,
  };
}
