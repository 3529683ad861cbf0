import type { WithStatus } from '../../store/status-store.ts';
import type { Finding, Problem } from './problem.ts';

/** Maximum number of runs that one round of a partition reads. The others follow in later rounds. */
const maxReads = 20;

/** Gives the value `task` to each finding that names a run, but is about a type, a key or a group. */
export async function withTasks(
  store: WithStatus<'findInstance'>,
  findings: readonly Finding[],
  before: readonly Problem[],
): Promise<Finding[]> {
  const tasks = new Map(before.flatMap(({ instance_id: id, values: { task } }) => (task ? [[id, task]] : [])));
  const lacksTask = ({ instance_id: id, values }: Finding): boolean => Boolean(id) && values?.['of'] !== 'task';
  const ids = new Set(findings.filter(lacksTask).map(({ instance_id: id = '' }) => id));
  for (const id of [...ids].filter((each) => !tasks.has(each)).slice(0, maxReads)) {
    let run = await store.status.findInstance({ id });
    while (run?.parent !== undefined) run = await store.status.findInstance({ id: run.parent });
    if (run) tasks.set(id, run.taskId);
  }
  return findings.map((each) => {
    const task = lacksTask(each) && tasks.get(each.instance_id ?? '');
    return task ? { ...each, values: { ...each.values, task } } : each;
  });
}
