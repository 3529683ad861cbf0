/*
 * The border between task ids as users give them and their stored form (`task-key.ts`). The SQL of both stores builds keys
 * from task ids, so each one is converted on its way in, and those of schedules on their way out. The rows of runs get
 * theirs from their keys, by `taskIdOf` and `namesOf`.
 */
import { forward, methodsOf } from './common/facets.ts';
import type { LoadedPartition, QueueStore } from './queue-store.ts';
import type { StatusStore } from './status-store.ts';
import { givenFormOf, storedFormOf } from './task-key.ts';
import type { Transition } from './transitions.ts';

interface OfTask {
  taskId: string;
}

function toStored<T extends OfTask | undefined>(value: T): T {
  return value && { ...value, taskId: storedFormOf(value.taskId) };
}

function toGiven<T extends OfTask | undefined>(row: T): T {
  return row && Object.assign(row, { taskId: givenFormOf(row.taskId) });
}

function allGiven<T extends OfTask>(rows: T[]): T[] {
  return rows.map(toGiven);
}

function storedTransition(transition: Transition): Transition {
  if (!('taskId' in transition) || transition.taskId === undefined) return transition;
  // A part comes with its key.
  if (transition.kind === 'admit' && transition.policy.parent !== undefined) return transition;
  const taskId = storedFormOf(transition.taskId);
  return taskId === transition.taskId ? transition : { ...transition, taskId };
}

function givenPartition({ schedules, ...partition }: LoadedPartition): LoadedPartition {
  const { guarded, resting, left } = schedules;
  return { ...partition, schedules: { guarded, resting: allGiven(resting), left: allGiven(left) } };
}

function statusOf(status: StatusStore): StatusStore {
  const converted: Partial<StatusStore> = {
    findInstance: (target) => status.findInstance('id' in target ? target : toStored(target)),
    listInstances: (filter) => status.listInstances(toStored(filter)),
    listByIds: (filter, range) => status.listByIds(toStored(filter), range),
    listSchedules: (filter) => status.listSchedules({ ...filter, after: toStored(filter.after) }).then(allGiven),
    listNextSchedules: (group, after, limit) => status.listNextSchedules(group, after, limit).then(allGiven),
    listDeletedSchedules: (group, after, limit) =>
      status.listDeletedSchedules(group, toStored(after), limit).then(allGiven),
    findDeletions: (tasks) => status.findDeletions(tasks.map(toStored)),
    listDefinitions: (group, taskId) => status.listDefinitions(group, storedFormOf(taskId)),
    listPastPeriods: (after, limit) => status.listPastPeriods(toStored(after), limit).then(allGiven),
    findPastPeriods: (group, taskId) => status.findPastPeriods(group, storedFormOf(taskId)).then(toGiven),
    findLiveTasks: async (group, taskIds) =>
      (await status.findLiveTasks(group, taskIds.map(storedFormOf))).map(givenFormOf),
    findSchedule: (group, taskId) => status.findSchedule(group, storedFormOf(taskId)).then(toGiven),
    findPastSchedule: (group, taskId) => status.findPastSchedule(group, storedFormOf(taskId)).then(toGiven),
  };
  return forward<StatusStore>((name, args) => Reflect.apply(Reflect.get(status, name), status, args), converted);
}

/** Returns a store that takes and returns any task id, from one that has them in stored form. */
export function withStoredTaskIds(store: QueueStore): QueueStore {
  return {
    ...store,
    ...methodsOf(store),
    status: statusOf(store.status),
    commit: ({ epochs, transitions }) => store.commit({ epochs, transitions: transitions.map(storedTransition) }),
    load: async (partitions) => (await store.load(partitions)).map(givenPartition),
    readSchedules: (partition, after, until, limit) =>
      store.readSchedules(partition, after, until, limit).then(allGiven),
    readSchedule: (group, taskId) => store.readSchedule(group, storedFormOf(taskId)).then(toGiven),
    readUnguardedRuns: (group, taskId, limit) => store.readUnguardedRuns(group, storedFormOf(taskId), limit),
    changePastPeriods: (change) => store.changePastPeriods(toStored(change)),
  };
}
