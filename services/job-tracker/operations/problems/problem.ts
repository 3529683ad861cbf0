import { withoutOutput } from '../../../../shared/job/failure-output.ts';
import { nameOfBounds } from '../../../../shared/calendar/period-names.ts';
import { withListedPeriods } from '../../core/reads/repairs/listed-periods.ts';
import {
  problemKind,
  type ProblemKindName,
  severities,
  type Severity,
} from '../../../../shared/problems/problem-kinds.ts';
import type { WordedProblem } from '../../../../shared/problems/problem-texts.ts';
import { runsWithTexts } from '../../core/reads/titles.ts';
import type { InstanceRow, WithStatus } from '../../store/status-store.ts';

/** A problem as trackers store it. Fields in snake case are those of the contract. */
export interface Problem extends WordedProblem {
  severity: Severity;
  since: number;
  cause: string;
  rule: string;
  /** Time at which a tracker first found it. `since` may be earlier. */
  seenAt: number;
  /** Time at which a problem that counts ends was solved. It is kept for a while, so that no notice misses it. */
  solvedAt: number;
  /** Name of the check that has found it, if that does not run in each round. */
  check?: string;
  /** For a problem that counts failures: how many of them are no longer open, and the end of the first open one. */
  settled?: { count: number; openSince: number };
}

/** A problem that was just found. Without `since`, it began when it was first found. */
export type Finding = Partial<Problem> & { kind: ProblemKindName };

/** Maximum number of problems in one document. */
export const maxProblems = 200;
const maxCauseCharacters = 200;
/** Distance from the present beyond which a stored time is left by a clock that was set back. */
export const maxAheadMs = 60_000;

/** Returns a problem as users see it. The stored `count` and `since` cover its whole incident, by which notices are paced. */
export function withOpenFailures<P extends Problem>(problem: P): P {
  const { count, settled } = problem;
  return settled ? { ...problem, count: count - settled.count, since: settled.openSince } : problem;
}

/** Returns the identity of a problem. */
export function keyOf(problem: Partial<Problem>): string {
  const { kind = '', node_group = '', subject = '', values, rule = '', instance_id: id = '' } = problem;
  return JSON.stringify([
    kind,
    node_group,
    values?.['of'] ?? '',
    subject,
    rule,
    ...(problemKind(kind).perRun ? [id] : []),
    ...(values?.['leader'] ? [values['leader']] : []),
  ]);
}

/** Completes a finding. `before` is the same problem in the round before. */
export function toProblem(finding: Finding, now: number, before?: Problem): Problem {
  return {
    node_group: '',
    subject: '',
    severity: problemKind(finding.kind).severity,
    since: before?.since ?? now,
    count: 0,
    cause: '',
    values: {},
    instance_id: '',
    rule: '',
    seenAt: before?.seenAt ?? now,
    solvedAt: 0,
    ...finding,
  };
}

/** Returns the problems of a round, the worst first. Those that were open before keep their times. */
export function continued(findings: readonly Finding[], before: readonly Problem[], now: number): Problem[] {
  const known = new Map(before.map((problem) => [keyOf(problem), problem]));
  const unique = new Map(findings.map((finding) => [keyOf(finding), finding]));
  return Array.from(unique, ([key, finding]) => toProblem(finding, now, known.get(key))).toSorted(worstFirst);
}

export function worstFirst(a: Problem, b: Problem): number {
  return severities.indexOf(a.severity) - severities.indexOf(b.severity) || a.seenAt - b.seenAt || a.since - b.since;
}

/** Returns the beginning of a run's message. It leaves the cluster in notices, so it has no output of scripts or calls. */
export function causeIn({ state, message }: Pick<InstanceRow, 'state' | 'message'>): string {
  return toCause(withoutOutput(message)) || (state === 'SUCCEEDED' ? '' : `the run ended as ${state}`);
}

/** Cuts a text to the length of a cause. */
export function toCause(text: string): string {
  const characters = Array.from(text.slice(0, 2 * maxCauseCharacters + 2).trim());
  return characters.slice(0, maxCauseCharacters).join('') + (characters.length > maxCauseCharacters ? '…' : '');
}

/** The jobs that a problem is about. */
export type Subject = Pick<Problem, 'node_group' | 'subject' | 'values'>;

/** Returns the task of a run as a subject if it is a schedule's or `byTask` is set, and otherwise its type. */
export function subjectOf(run: InstanceRow, byTask = false): Subject {
  const of = byTask || run.scheduledAt > 0 ? 'task' : 'type';
  return { node_group: run.nodeGroup, subject: of === 'task' ? run.taskId : run.type, values: { of, type: run.type } };
}

/** Returns the title and the period of a run as values of a problem, as far as it has them. */
export async function titleOf(
  store: WithStatus<'findJobs'>,
  run: InstanceRow,
): Promise<{ title?: string; period?: string }> {
  const [texts] = await runsWithTexts(store, [run]);
  const title = texts?.title || texts?.originalTaskId;
  const period = (await withListedPeriods(store, [run]))[0]?.period;
  return { ...(title && { title }), ...(period && { period: nameOfBounds(period) }) };
}
