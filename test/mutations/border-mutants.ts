import type { Mutant } from './mutants.ts';

const access = 'dist/shared/access';
const edits = 'dist/services/job-tracker/features/schedules/edits';
const rerun = 'dist/services/job-tracker/features/reruns';
const methods = (role: string): string => `at the gateway no method lets ${role} `;
const fields = (role: string): string => `at the gateway no field of a job lets ${role} `;

/** A guard, its file, the text that is replaced and by what, and a part of the name of the test. */
const rows: readonly (readonly [string, string, string, string, string])[] = [
  ['the group of a request', `${access}/group-guard.js`, 'this.#require(named);', ';', methods('operate')],
  [
    'the group of a run',
    `${access}/group-guard.js`,
    'group === undefined || this.#groups.has(group))\n',
    'true)\n',
    methods('inspect'),
  ],
  [
    'a call about the whole cluster',
    `${access}/group-guard.js`,
    "scope === 'cluster' &&",
    'false &&',
    methods('operate'),
  ],
  ['a list is limited', `${access}/group-guard.js`, 'field === undefined || isAll ?', 'true ?', methods('read')],
  [
    'a list is filtered',
    `${access}/group-guard.js`,
    "typeof this.#scope?.list === 'object' &&",
    'false &&',
    methods('read'),
  ],
  [
    'the group of a stream',
    `${access}/group-guard.js`,
    'if (groups.has(group))\n',
    'if (true)\n',
    'only to its receivers',
  ],
  [
    'a worker cancels by id',
    `${access}/group-guard.js`,
    'this.#applyStricter(request);',
    '',
    'gateway lets the token of a worker',
  ],
  ['a search leaves out output', `${access}/group-guard.js`, '[forced]: true', '', 'shows scripts, queries'],
  ['values that need inspect', `${access}/hide-inspected.js`, '...own?.hidden(message)', '', 'shows scripts, queries'],
  ['the steps of a part', `${access}/submit-guard.js`, '(own && each === group)', 'own', fields('work')],
  [
    'the group for results',
    'dist/shared/job/job-fields.js',
    'job.need_feedback ? [group] : []',
    '[]',
    fields('submit'),
  ],
  [
    'a gateway passes on where its caller may start work',
    `${access}/passed-caller.js`,
    'return passed === undefined ? undefined : new GroupSet',
    'return true ? undefined : new GroupSet',
    methods('operate'),
  ],
  [
    'the job after an update',
    `${edits}/schedule-edits.js`,
    'checkStart?.(job);',
    '',
    'at the gateway lets no update change',
  ],
  ['the job of a trigger', `${edits}/schedule-control.js`, 'await this.#requireStart(order);', '', methods('operate')],
  [
    'the job of a resumed schedule',
    `${edits}/schedule-control.js`,
    'await this.#requireStart(name);',
    '',
    methods('operate'),
  ],
  ['the job of a retry', `${rerun}/start-rerun.js`, 'deps.checkStart?.(decodeJob(job));', '', methods('operate')],
  [
    'the steps of a changed workflow',
    `${rerun}/change-workflow.js`,
    'deps.checkStart?.({ workflow: job.workflow });',
    ';',
    methods('operate'),
  ],
  [
    'refused changes are recorded',
    `${access}/call-records.js`,
    'count >= maxRefusedRecords ||',
    '',
    'gateway records refused changes',
  ],
  [
    'the cancel of a hold',
    `${rerun}/change-workflow.js`,
    'row !== undefined && isHoldPart(row.taskId)',
    'false',
    'gateway lets no cancel release',
  ],
  [
    'the wire type of a field',
    'dist/shared/job/unknown-field.js',
    'wireType !== expected',
    'false',
    'gateway refuses a job that would read',
  ],
];

const ofFields = (guard: string, file: string, from: string, to: string, test: string, name: string): Mutant => ({
  guard: `border: ${guard}`,
  file,
  from,
  to,
  proof: { project: 'unit', test, name },
});

/** The guards between groups. */
export const borderMutants: readonly Mutant[] = [
  ...rows.map(([guard, file, from, to, name]) => ({
    guard: `border: ${guard}`,
    file,
    from,
    to,
    proof: { project: 'system', test: 'dist/test/features/access/borders.system.test.js', name },
  })),
  // Each of these has another guard behind it, so that the whole cluster shows no difference.
  ofFields(
    'the writer of a field',
    'shared/access/submit-guard.ts',
    'requireWriter(caller, job, group);',
    '',
    'shared/access/group-guard.test.ts',
    'are for those who may write them',
  ),
  ofFields(
    'the group of a repeated run',
    'shared/access/submit-guard.ts',
    '?? group) !== group)',
    '?? group) === undefined)',
    'shared/access/group-guard.test.ts',
    'are for those who may write them',
  ),
  ofFields(
    'the group of a known result',
    'services/job-tracker/core/history/known-result.ts',
    'earlier.nodeGroup !== job.node_group',
    'false',
    'services/job-tracker/core/history/known-result.test.ts',
    'with the same content',
  ),
];
