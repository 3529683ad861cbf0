import type { ProblemKindName } from '../../../../shared/problems/problem-kinds.ts';
import type { WordedProblem } from '../../../../shared/problems/problem-texts.ts';
import { formatType } from '../format.ts';
import { t } from '../texts/texts.ts';

/** Headlines that leave out the name of the work, by the kind of the problem. Other kinds keep their whole headline. */
export type BriefProblems = Partial<Record<ProblemKindName, (problem: WordedProblem) => string>>;

/** Returns the name by which people know a job: its type, or its task if the type only says "workflow" or "script". */
export function nameOfWork(type: string, taskId: string): string {
  const isGeneratedId = /^[\da-f-]{36}/.test(taskId);
  return (type === '' || type in t.builtInTypes) && taskId !== '' && !isGeneratedId ? taskId : formatType(type);
}

/** Returns the name of the work that a problem is about. Empty for a problem of the cluster. */
export function nameOfProblem({ node_group: group, subject, values, count }: WordedProblem): string {
  if (subject === '' || values['of'] === undefined) return group;
  if (values['of'] === 'task') return subject;
  // The task is that of the newest run, so it does not name a problem with several runs.
  return nameOfWork(subject, count > 1 ? '' : (values['task'] ?? ''));
}

/** Returns what is wrong, for a row that begins with the name of the work. Undefined if the whole headline says it best. */
export function briefHeadline(problem: WordedProblem): string | undefined {
  return t.failures.brief[problem.kind as ProblemKindName]?.(problem);
}
