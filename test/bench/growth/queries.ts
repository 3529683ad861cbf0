import type { InstanceFilter, WithStatus } from '../../../services/job-tracker/store/status-store.ts';
import { systemClock } from '../../../shared/time/clock.ts';
import { history } from './history.ts';

/** The part of the store that queries need. */
export type Asked = WithStatus<'listInstances'>;

/** A query, and the number of runs it finds. */
export interface Query {
  name: string;
  finds: number;
  ask: (store: Asked) => Promise<number>;
}

/** Size of a page, as `lts job list` reads it. */
const page = 50;

/** The queries for ended runs that users make, each for the newest `page` matches. */
export function queries(runs: number): Query[] {
  const list = (name: string, filter: Partial<InstanceFilter>, finds = page): Query => ({
    name,
    finds,
    ask: (store) => firstPage(store, filter),
  });
  const halfAnHourAgo = systemClock.now() - 1_800_000;
  return [
    list('newest', {}),
    list('of a group', { nodeGroup: 'group-3' }),
    list('of a quiet group', { nodeGroup: 'quiet' }),
    list('of a type', { type: 'type-4' }),
    list('of a rare type', { type: 'rare' }),
    list('failed', { states: ['FAILED'] }),
    list('failed, of a type that never does', { states: ['FAILED'], type: 'rare' }, 0),
    list('lost, of which there are none', { states: ['LOST'] }, 0),
    list('of a worker', { worker: 'worker-7' }),
    list('succeeded', { states: ['SUCCEEDED'] }),
    list('of a type on a worker', { type: 'type-6', worker: 'worker-7' }),
    list('of a type on a worker that never ran it', { type: 'type-4', worker: 'worker-7' }, 0),
    list('succeeded on a worker', { states: ['SUCCEEDED'], worker: 'worker-7' }),
    list('lost, of a busy type', { states: ['LOST'], type: 'type-4' }, 0),
    list('lost, of a busy group', { states: ['LOST'], nodeGroup: 'group-3' }, 0),
    list('lost or cancelled, on a worker', { states: ['LOST', 'CANCELLED'], worker: 'worker-7' }, 0),
    list('failed, of several groups', { states: ['FAILED', 'LOST'], nodeGroup: 'group-*' }),
    list('half an hour ago', { from: halfAnHourAgo, until: halfAnHourAgo + 60_000 }),
    list('of a worker half an hour ago', { worker: 'worker-7', until: halfAnHourAgo }),
    list('what runs', { states: ['EXECUTING'] }, 0),
    list('what waits in a group', { nodeGroup: 'group-1', states: ['WAITING', 'READY'] }, 0),
    list('by task', { taskId: `${history.task}${Math.floor(runs / 3)}` }, 1),
    list(
      'by task and group',
      { taskId: `${history.task}${Math.floor(runs / 5 / history.groups) * history.groups}`, nodeGroup: 'group-1' },
      1,
    ),
    list('by a task with few runs', { taskId: history.again }),
    list('by a task that is not there', { taskId: 'nobody' }, 0),
  ];
}

/** Every combination of some states, groups, types, workers and times. `type-4` never runs on `worker-7`. */
export function combinedFilters(): Partial<InstanceFilter>[] {
  const from = systemClock.now() - 1_800_000;
  const choices: Partial<InstanceFilter>[][] = [
    [
      { states: ['SUCCEEDED'] },
      { states: ['FAILED', 'LOST'] },
      { states: ['WAITING', 'READY'] },
      { states: ['EXECUTING'] },
    ],
    ['group-3', 'quiet', 'backlog', 'group-*'].map((nodeGroup) => ({ nodeGroup })),
    ['type-6', 'type-4', 'rare'].map((type) => ({ type })),
    [{ worker: 'worker-7' }],
    [{ from }, { from, until: from + 60_000 }],
  ];
  return choices.reduce(
    (all, more) => all.flatMap((filter) => [filter, ...more.map((one) => ({ ...filter, ...one }))]),
    [{}],
  );
}

/** Returns the number of runs on the first page, however many steps that takes. */
export async function firstPage(store: Asked, filter: Partial<InstanceFilter>): Promise<number> {
  let found = 0;
  let before: number | undefined;
  do {
    const answer = await store.status.listInstances({
      nodeGroup: '',
      taskId: '',
      states: [],
      ...filter,
      before,
      limit: page - found,
    });
    found += answer.rows.length;
    before = answer.nextBefore;
  } while (before !== undefined && found < page);
  return found;
}
