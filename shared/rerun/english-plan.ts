/* The console loads this with its English texts, so it must import no code: the page would wait for itself. */
import type { PlanWords } from './plan-words.ts';

export const englishPlan: PlanWords = {
  labels: {
    KEPT: 'kept',
    NEW: 'runs',
    RUNS: 'runs again',
    UNCERTAIN: 'uncertain',
    NOTE: 'note',
    REPEATS: 'REPEATS',
    UNKNOWN: 'UNKNOWN',
    CHANGED: 'CHANGED',
    REJECTED: 'REJECTED',
    UNDECLARED: 'UNDECLARED',
  },
  subjects: {
    run: '# whole run(s)',
    new_run: '# new run(s)',
    code: "the runner's own code in # run(s)",
    checkpoint: '# checkpoint(s)',
    saved_work: 'the saved work of # run(s)',
    step: '# step(s)',
    durable_step: '# durable step(s)',
    shard: '# shard(s)',
    part: '# part(s)',
    cut_off: '# interrupted, whose work may already be done',
    period: '# period(s)',
    time: '# scheduled time(s)',
    more: 'and # more',
  },
  atLeast: 'at least ',
  within: (work, place) => `${work} of "${place}"`,
};
