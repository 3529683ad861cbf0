import { counted } from './en-counted.js';

const all = new Intl.ListFormat('en');
const number = new Intl.NumberFormat('en');
const any = new Intl.ListFormat('en', { type: 'disjunction' });

/** English texts for workflows. */
export const enWorkflow = {
  workflow: {
    steps: 'Steps',
    views: { drawing: 'Drawing', list: 'List' },
    tooMany: (count: number): string => `${counted(count, 'step')} are too many for a drawing.`,
    states: { SKIPPED: 'Does not run', ASSUMED: 'Counts as succeeded' },
    result: 'result',
    failure: 'failure',
    anyEnd: 'any end',
    more: (count: number): string => `${number.format(count)} more`,
    after: (parts: readonly string[]): string => `after ${all.format(parts)}`,
    afterAny: (parts: readonly string[]): string => `after ${any.format(parts)}`,
    any: 'after any',
    afterAnyFailure: 'if the run fails',
    forEach: 'for each item',
    maxParallel: (count: number): string => `At most ${number.format(count)} at a time.`,
    optional: 'optional',
    disabled: 'disabled',
    notAll: 'The results of the steps are too long to show all of them here.',

    // Actions after a failure.
    fromHere: 'Run again from here',
    assume: 'Mark as succeeded and go on',
    passOver: 'Pass over',
    passOverHelp: 'What only follows its success does not run either',
    fromHereTitle: (step: string): string => `Run again from ${step}?`,
    assumeTitle: (step: string): string => `Mark ${step} as succeeded?`,
    passOverTitle: (step: string): string => `Pass over ${step}?`,
    willRun: (count: number): string =>
      `${count === 1 ? 'This step runs' : `These ${counted(count, 'step')} run`}, if all goes well:`,
    nothingRuns: 'No step runs then.',
    keepsResults: 'The others keep their results.',
    changed: 'The run is changed.',
    waitsForDecision: 'The workflow waits until somebody decides about the failed steps.',
    isHeld: 'On hold: no further step begins',
    holdHelp: 'While a workflow is on hold, no further step begins. Steps that run go on',

    // The form.
    kinds: { runner: 'A runner', workflow: 'A workflow' },
    kind: 'Kind of work',
    add: 'Add a step',
    addAfter: (step: string): string => `Add a step after ${step}`,
    remove: 'Remove the step',
    chooseStep: 'Choose a step to change it.',
    step: 'Step',
    name: 'Name',
    nameHelp: 'Letters, digits, dots, - and _',
    keepsName: 'Its hidden values belong to this name',
    groupHelp: 'Empty means that of the workflow',
    keepsWork: 'What it does stays as it is.',
    payloadOf: 'Payload comes from',
    ownPayload: 'the text below',
    resultOf: (step: string): string => `the result of ${step}`,
    begins: 'Begins',
    before: 'Begins after',
    addBefore: 'Add a step before it',
    removeBefore: (step: string): string => `Does not wait for ${step}`,
    whens: {
      '': 'has succeeded, or is optional',
      EDGE_WHEN_SUCCESS: 'has succeeded',
      EDGE_WHEN_FAILURE: 'has failed',
      EDGE_WHEN_ALWAYS: 'has ended, or does not run',
    },
    when: (step: string): string => `What ${step} must have done`,
    isAny: 'One of them is enough',
    isOptional: 'The workflow goes on if it fails',
    isDisabled: 'Does not run, and counts as succeeded',
    isOnAnyFailure: 'Runs only if the run fails, after all other steps',
    itemPayload: 'It runs for each item of a list, which is its payload.',
    workflowPayload: 'For all steps without a payload of their own',
    onFailure: 'After a failure',
    failureActions: {
      FAILURE_ACTION_GO_ON: 'Steps that do not depend on it still run',
      FAILURE_ACTION_STOP: 'No further step begins',
      FAILURE_ACTION_HOLD: 'Other steps still run, then the workflow waits for a decision',
    },
    noSteps: 'Add the first step.',
    noName: 'Each step needs a name.',
    sameName: (name: string): string => `Two steps have the name ${name}.`,
    circle: (names: string): string => `These steps wait for each other: ${names}`,
  },
};
