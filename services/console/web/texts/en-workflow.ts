import { counted } from './en-counted.ts';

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
    repairStep: 'Repair the step',
    repair: 'Repair the workflow',
    openRepair: 'Open the new run of the workflow',
    cannotRepair: 'The workflow has changed, or cannot be read. Repair it on its own page.',
    alone: {
      again: 'Only this step: run again',
      startOver: 'Only this step: start over',
      withPayload: 'Only this step: with another payload…',
    },
    fromHere: 'Run again from here',
    assume: 'Mark as succeeded and go on',
    skip: 'Skip',
    skipHelp: 'What only follows its success does not run either',
    fromHereTitle: (step: string): string => `Run again from ${step}?`,
    assumeTitle: (step: string): string => `Mark ${step} as succeeded?`,
    skipTitle: (step: string): string => `Skip ${step}?`,
    willRun: (count: number): string =>
      `${count === 1 ? 'This step runs' : `These ${counted(count, 'step')} run`}, if all goes well:`,
    nothingRuns: 'No step runs then.',
    keepsResults: 'The others keep their results.',
    changed: 'The run is changed.',
    waitsForDecision: 'The workflow waits until somebody decides about the failed steps.',
    hold: 'Hold',
    release: 'Release',
    isHeld: 'On hold: no further step begins',
    holdHelp: 'While a workflow is on hold, no further step begins. Steps that run go on',

    begins: 'Begins',
  },
};
