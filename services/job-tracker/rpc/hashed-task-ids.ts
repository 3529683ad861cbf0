/* Lets every request name a task that is stored under a hash by its text. */
import type { Handlers } from '../../../shared/grpc/handlers.ts';
import { hashedTaskIds } from '../../../shared/job/names/hashed-names.ts';
import { isTaskId } from '../../../shared/job/names/name-rule.ts';
import { chosenGroups } from '../core/reads/chosen-groups.ts';
import { newestRuns } from '../store/find-runs.ts';
import type { WithStatus } from '../store/status-store.ts';

type Store = WithStatus<'findInstance' | 'findSchedule' | 'findPastSchedule' | 'listInstances'>;

/** The fields by which requests name a task. */
interface TaskRequest {
  task_id?: string;
  node_group?: string;
  node_groups?: string[];
}

/** Whether a task id has a stored run or a schedule. A call about schedules counts no runs. */
async function exists(store: Store, request: TaskRequest, taskId: string, isAboutSchedules: boolean): Promise<boolean> {
  const { node_group: group = '', node_groups: groups = [] } = request;
  const nodeGroup = chosenGroups(group, groups);
  if (group === '') return (await newestRuns(store, { nodeGroup, taskId, states: [] }, 1)).length > 0;
  const { status } = store;
  if (await status.findSchedule(nodeGroup, taskId)) return true;
  return Boolean(
    await (isAboutSchedules ? status.findPastSchedule(nodeGroup, taskId) : status.findInstance({ nodeGroup, taskId })),
  );
}

/** Returns handlers that replace the `task_id` of a request by its hash, if only the hash names a task. */
export function withHashedTaskIds(handlers: Handlers, store: Store): Handlers {
  return {
    ...handlers,
    unary: (handle) =>
      handlers.unary((request, call) => {
        const { task_id: text = '' } = request as TaskRequest;
        const hashed = isTaskId(text) ? hashedTaskIds(text) : [];
        if (hashed.length === 0) return handle(request, call);
        const isAboutSchedules = call.getPath().includes('.ScheduleService/');
        const firstKnown = async (taskIds: readonly string[]): Promise<string | undefined> => {
          for (const taskId of taskIds)
            if (await exists(store, request as TaskRequest, taskId, isAboutSchedules)) return taskId;
          return undefined;
        };
        return firstKnown([text, ...hashed]).then((taskId = text) =>
          handle(Object.assign(request as object, { task_id: taskId }) as typeof request, call),
        );
      }),
  };
}
