import { refused, type RequestRpc, taken } from './request-case.ts';

const named = { node_group: 'declared', owner: 'app' };
const job = { node_group: 'declared', task_id: 'yearly', cron_expression: '0 0 1 1 *' };
const many = Array.from({ length: 1_001 }, (_, i) => ({ ...job, task_id: `task-${i}` }));

/** The cases of the RPCs for definitions with an owner. */
export const definitionRpcs: Record<string, RequestRpc> = {
  'ScheduleService/ApplyDefinitions': {
    type: 'ApplyDefinitionsRequest',
    valid: () => ({ ...named, dry_run: true }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('no owner', { node_group: 'declared' }, /owner is ""/),
      refused('an owner with NUL', { ...named, owner: 'a\0b' }, /owner is/),
      refused('a negative revision', { ...named, revision: -1 }, /revision is -1/),
      refused('a job of another group', { ...named, jobs: [{ ...job, node_group: 'other' }] }, /is for group declared/),
      refused('a job without a name', { ...named, jobs: [{ ...job, task_id: '' }] }, /task_id is ""/),
      refused('a result without a run', { ...named, jobs: [{ ...job, known_result: 'x' }] }, /known_result/),
      refused('1,001 jobs', { ...named, jobs: many }, /at most 1,000/),
      { ...taken('1,000 jobs', { ...named, jobs: many.slice(1), dry_run: true }), isSlow: true },
      taken('a task that is named like a member of all objects', {
        ...named,
        jobs: [{ ...job, task_id: '__proto__' }],
      }),
    ],
  },
  'ScheduleService/ApplyAll': {
    type: 'ApplyAllRequest',
    valid: () => ({ owner: 'app', dry_run: true }),
    cases: [
      refused('nothing', {}, /owner is ""/),
      refused('the revision 0', { owner: 'app', revision: 0 }, /revision is 0/),
      refused('a job without a group', { owner: 'app', jobs: [{ ...job, node_group: '' }] }, /node_group is ""/),
      taken('an interval without a count', {
        owner: 'hourly',
        jobs: [{ node_group: 'declared', task_id: 'hourly', repeat_interval: 3_600_000 }],
      }),
      refused('a job twice', { owner: 'app', jobs: [job, job] }, /has it twice/),
    ],
  },
  'ScheduleService/PutSchedule': {
    type: 'PutScheduleRequest',
    valid: () => ({ node_group: 'declared', job: { ...job, task_id: 'put' } }),
    cases: [
      refused('nothing', {}, /node_group is ""/),
      refused('no job', { node_group: 'declared' }, /give the schedule/),
      refused('a job of another group', { node_group: 'other', job }, /is for group other/),
      refused('a delay', { node_group: 'declared', job: { ...job, delay: '1h' } }, /give start_time/),
      refused('a result without a run', { node_group: 'declared', job: { ...job, known_result: 'x' } }, /known_result/),
    ],
  },
  'ScheduleService/ListAppliedGroups': {
    type: 'ListAppliedGroupsRequest',
    valid: () => ({ owner: 'app' }),
    cases: [refused('nothing', {}, /owner is ""/), taken('an unknown owner', { owner: 'nobody' })],
  },
};
