import type { WorkflowChange } from '../../../../shared/grpc/generated/lts/v1/WorkflowChange.ts';
import { type ArgumentSpec, command, type CommandSet } from '../../command.ts';
import { decisionOptions, holdOptions, stepOptions, stepRetryOptions } from './options.ts';

const run: ArgumentSpec = { name: 'instance-id', description: 'Id of the run of the workflow.', required: true };
const step: ArgumentSpec = { name: 'step', description: 'Name of the step.', required: true };
const id = '01a22c97-41e6-7000-9f81-ecd9429bf152';

const stepVerbs: readonly (readonly [word: string, change: WorkflowChange, description: string])[] = [
  ['retry', 'WORKFLOW_CHANGE_RUN_STEP', 'Retries a failed step of a workflow that is still running.'],
  ['succeed', 'WORKFLOW_CHANGE_STEP_SUCCEEDED', 'Marks a step that has failed or not begun as succeeded.'],
  [
    'skip',
    'WORKFLOW_CHANGE_SKIP_STEP',
    'Skips a step that has failed or not begun, and the steps that need its success.',
  ],
];

const decisionVerbs: typeof stepVerbs = [
  [
    'approve',
    'WORKFLOW_CHANGE_APPROVE',
    'Approves a step that waits for an approval, so that it succeeds. Only the first decision counts.',
  ],
  [
    'reject',
    'WORKFLOW_CHANGE_REJECT',
    'Rejects a step that waits for an approval, so that it fails. Only the first decision counts.',
  ],
];

/** `lts workflow` and `lts step`: commands that change a running workflow. */
export const workflowCommands: CommandSet = {
  nouns: {
    workflow: 'Running workflows: hold, release.',
    step: 'Steps of running workflows: retry, succeed, skip, approve, reject.',
  },
  commands: [
    command({
      path: ['workflow', 'hold'],
      description: 'Puts a workflow on hold, so that no more steps start. Running steps continue.',
      arguments: [run],
      options: holdOptions,
      examples: [`lts workflow hold ${id} --until +2h`],
      exits: ['notFound'],
      handler: async () => (await import('./change-workflow.ts')).holdWorkflow,
    }),
    command({
      path: ['workflow', 'release'],
      description: 'Releases a workflow that is on hold, so that its remaining steps can start.',
      arguments: [run],
      options: {},
      examples: [`lts workflow release ${id}`],
      exits: ['notFound'],
      handler: async () => (await import('./change-workflow.ts')).changeWorkflow('WORKFLOW_CHANGE_RELEASE'),
    }),
    ...stepVerbs.map(([word, change, description]) =>
      command({
        path: ['step', word],
        description,
        arguments: [run, step],
        options: word === 'retry' ? stepRetryOptions : stepOptions,
        examples: [`lts step ${word} ${id} check`],
        exits: ['notFound'],
        handler: async () => (await import('./change-workflow.ts')).changeWorkflow(change),
      }),
    ),
    ...decisionVerbs.map(([word, change, description]) =>
      command({
        path: ['step', word],
        description,
        arguments: [
          { ...run, description: 'Id of the run of the workflow, or of the run that waits.' },
          { ...step, required: false, description: 'Name of the step, if the id is that of the workflow.' },
        ],
        options: decisionOptions,
        examples: [`lts step ${word} ${id} check --comment "as agreed with Ada"`],
        exits: ['notFound'],
        handler: async () => (await import('./change-workflow.ts')).decideApproval(change),
      }),
    ),
  ],
};
