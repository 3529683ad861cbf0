/** Judges ledgers. Each violation is a rule, a colon and the details. */
import { type Application, isWait, type RootJob, treeOf, type Work } from './application.ts';
import { messageViolations } from './digests.ts';
import { dependenciesOf, effectsOf } from './jobs.ts';
import { keyViolations } from './key-limits.ts';
import type { Entry } from './ledger.ts';
import { shortViolations } from './short-jobs.ts';
import { limitViolations } from './type-limits.ts';

const subjectsOf = (entries: readonly Entry[], wanted: Entry['kind']): string[] =>
  entries.flatMap(({ kind, subject }) => (kind === wanted ? subject : []));
const countOf = (entries: readonly Entry[], kind: Entry['kind'], subject: string): number =>
  subjectsOf(entries, kind).filter((each) => each === subject).length;
const rootOf = ({ jobs }: Application, subject: string): RootJob | undefined =>
  jobs.find(({ name }) => subject.startsWith(name));

/** Compares the disturbed run of an application with the undisturbed one. */
export function differences(application: Application, calm: readonly Entry[], disturbed: readonly Entry[]): string[] {
  const views: Record<string, (entries: readonly Entry[]) => unknown[]> = {
    effects: (entries) => [...subjectsOf(entries, 'done'), ...subjectsOf(entries, 'undone')].toSorted(),
    'final states': (entries) =>
      entries.flatMap(({ kind, subject, detail }) => (kind === 'ended' ? `${subject} ${detail}` : [])).toSorted(),
    'order of the key': (entries) =>
      subjectsOf(entries, 'done')
        .map((effect) => rootOf(application, effect))
        .flatMap((root) => (root?.ordered ? root.name : [])),
  };
  return Object.entries(views).flatMap(([name, view]) => {
    const [expected, actual] = [view(calm).join(), view(disturbed).join()];
    return expected === actual ? [] : `other ${name}: [${actual}] in place of [${expected}]`;
  });
}

/** Checks what must hold in any run. */
export function* violations(application: Application, entries: readonly Entry[]): Generator<string> {
  for (const root of application.jobs) {
    yield* falseSuccesses(root, entries);
    yield* repeats(root, entries);
    yield* unapproved(root, entries);
  }
  yield* keyViolations(application, entries);
  yield* limitViolations(entries);
  yield* shortViolations(entries);
  yield* messageViolations(application.messages ?? [], entries);
  for (const task of subjectsOf(entries, 'live')) yield `never ends: ${task}`;
  for (const task of subjectsOf(entries, 'noted'))
    if (countOf(entries, 'seen', task) === 0) yield `signal lost: ${task}`;
  const [failed, alarms] = [failuresWithoutUndo(entries), subjectsOf(entries, 'alarm')];
  if (failed.toSorted().join() !== alarms.toSorted().join())
    yield `failure handlers: ${alarms.length} for ${failed.length} failures`;
}

/** Returns the ids of the failed runs that get a failure handler: all but the workflows that have undone their work. */
function failuresWithoutUndo(entries: readonly Entry[]): string[] {
  const undone = new Set<string>();
  let isLastEndUndone = false;
  return entries.flatMap(({ kind, subject }) => {
    if (kind === 'undone') undone.add(subject);
    if (kind === 'ended') isLastEndUndone = undone.delete(subject);
    return kind === 'failed' && !isLastEndUndone ? [subject] : [];
  });
}

/** Lists the effects without which a work cannot have succeeded. */
function requiredOf(work: Work): string[] {
  const { steps = [] } = work;
  const isHandled = (step: Work): boolean => steps.some(({ handles, after }) => handles && after?.includes(step.name));
  const mustRun = (step: Work): boolean =>
    !step.handles &&
    dependenciesOf(step, work).every(
      (each) => mustRun(each) && !isHandled(each) && !(each.optional && treeOf(each).some(isWait)),
    );
  return [
    ...effectsOf(work),
    ...steps.filter((step) => mustRun(step) && !step.optional && !isHandled(step)).flatMap(requiredOf),
  ];
}

function* falseSuccesses(root: RootJob, entries: readonly Entry[]): Generator<string> {
  let standing: string[] = [];
  for (const { kind, subject, detail } of entries) {
    if (kind === 'done') standing.push(subject);
    if (kind === 'undone') standing = standing.filter((effect) => !effect.startsWith(subject));
    if (kind !== 'ended' || subject !== root.name || detail !== 'INSTANCE_STATE_SUCCEEDED') continue;
    for (const effect of requiredOf(root)) if (!standing.includes(effect)) yield `false success: without ${effect}`;
  }
}

function* repeats(root: RootJob, entries: readonly Entry[]): Generator<string> {
  for (const work of treeOf(root)) {
    // A runner that keeps its progress by run loses it with a new run, if it has failed itself.
    const forgets = work.progress === 'database' && work.lines?.some((line) => line.startsWith('broken'));
    const asked = 1 + countOf(entries, 'again', root.name) + (forgets ? countOf(entries, 'continued', root.name) : 0);
    for (const effect of effectsOf(work)) if (countOf(entries, 'done', effect) > asked) yield `repeated: ${effect}`;
  }
}

function* unapproved(root: RootJob, entries: readonly Entry[]): Generator<string> {
  for (const step of root.steps ?? []) {
    const at = entries.findIndex(({ kind, subject }) => kind === 'done' && subject.startsWith(step.name));
    const isMissing = ({ kind, name }: Work): boolean =>
      (kind === 'approved' || kind === 'rejected') && countOf(entries.slice(0, at), 'approved', name) === 0;
    const before = dependenciesOf(step, root);
    // A join does not wait for a branch that was excluded.
    if (at >= 0 && !step.handles && before.length > 0 && before.every(isMissing)) yield `not approved: ${step.name}`;
    const isFirst = (each: Work): boolean => dependenciesOf(each, root).length === 0;
    if (at >= 0 && !step.handles && !step.any && before.filter(isFirst).some(isMissing))
      yield `not approved: ${step.name}`;
  }
}
