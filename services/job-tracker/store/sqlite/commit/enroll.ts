import { idToBytes } from '../../../../../shared/ids.ts';
import type { Enroll, EnrollOutcome } from '../../schedule-store.ts';
import { unguardedRunKeys } from '../../task-key.ts';
import { policyText } from '../../common/policy-text.ts';
import { answerAgain, answers, forget, ignore, isForgotten, keepIdOnly, storedId } from './known-ids.ts';
import { letGoOn, replacedSeriesOf, scheduleOf } from './live-schedules.ts';
import type { LiveSchedule } from './schedule-sql.ts';
import type { WriterState } from './writer-state.ts';

/** Accepts a schedule. A known id gets its first answer again, and a task has at most one live schedule. */
export function enroll(w: WriterState, t: Enroll): EnrollOutcome {
  if (isForgotten(w, t.id)) return { kind: 'enroll', result: 'forgotten' };
  const groupId = w.names.group(t.nodeGroup, t.partition);
  const submitId = w.names.client(t.submitNodeGroup);
  const seq = w.lastSeq + 1;
  const policy = policyText(t.policy);
  const added = w.sql.addInstance.run(
    seq,
    t.id,
    groupId,
    t.taskId,
    t.type,
    t.priority,
    t.nextAt ?? t.createdAt,
    t.createdAt,
    t.needFeedback ? submitId : null,
    policy === '' ? null : policy,
    t.job,
  );
  if (added.changes === 0) return { kind: 'enroll', ...answerAgain(w, t) };
  w.lastSeq = seq;
  const oneShot = w.sql.task.get(groupId, t.taskId);
  if (oneShot !== undefined) return duplicate(w, t, seq, storedId(w, oneShot.nextSeq ?? oneShot.seq));
  const live = scheduleOf(w, groupId, t.taskId);
  if (live !== undefined) return enrollBeside(w, t, seq, submitId, live);
  w.sql.answered.run(answers.scheduleAccepted, null, seq);
  const hasRuns = w.schedules.runs.get(groupId, ...unguardedRunKeys(t.taskId), 1) !== undefined;
  const version = 1 + (w.schedules.lastVersion.get(groupId, t.taskId) ?? Number(hasRuns));
  w.schedules.add.run(
    seq,
    seq,
    t.partition,
    groupId,
    t.taskId,
    submitId,
    version,
    t.suspended ? 0 : 1,
    t.nextAt ?? null,
    t.createdAt,
    t.plan,
  );
  w.scheduled.add(groupId);
  return { kind: 'enroll', result: 'accepted', sched: seq, version };
}

/** Accepts a schedule whose task has a live one. */
function enrollBeside(w: WriterState, t: Enroll, seq: number, submitId: number, live: LiveSchedule): EnrollOutcome {
  const existingId = storedId(w, live.seq);
  // A job from a FailStore comes late, so it does not replace a later submission.
  if (!t.replaceOnExist || (t.fromFailStore && t.id < existingId)) return duplicate(w, t, seq, existingId);
  if (live.active === 1 && live.nextAt !== null && live.nextAt <= t.createdAt) {
    forget(w, seq);
    return { kind: 'enroll', result: 'owes' };
  }
  w.sql.answered.run(answers.scheduleReplaced, idToBytes(existingId), seq);
  const { ran, lastAt } = replacedSeriesOf(w, live, t);
  w.schedules.replace.run(
    seq,
    submitId,
    t.suspended ? 0 : 1,
    t.nextAt ?? null,
    t.createdAt,
    t.plan,
    ran ?? null,
    lastAt ?? null,
    live.sched,
  );
  keepIdOnly(w, live.seq, t.createdAt);
  if (!t.suspended) letGoOn(w, live, t.taskId, t.createdAt);
  return {
    kind: 'enroll',
    result: 'replaced',
    sched: live.sched,
    version: live.version + 1,
    existingId,
    lastAt,
    ...(ran === undefined ? {} : { ran }),
  };
}

function duplicate(w: WriterState, t: Enroll, seq: number, existingId: string): EnrollOutcome {
  ignore(w, t, seq, existingId);
  return { kind: 'enroll', result: 'duplicate', existingId };
}
