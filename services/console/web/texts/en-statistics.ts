/** English texts for statistics. */
export const enStatistics = {
  endedRuns: 'Ended runs',
  withoutParts: 'without parts of runs',
  withParts: 'with parts of runs',
  endedAs: (succeeded: string, failed: string, lost: string): string =>
    `${succeeded} succeeded, ${failed} failed${lost === '0' ? '' : `, ${lost} lost their worker`}`,
  usually: (waited: string, ran: string): string => `usually waited ${waited} and ran ${ran}`,
  releaseOf: (name: string, group: string, time: string): string => `Release ${name} of ${group}, ${time}`,
  noFailures: 'Nothing failed in this time.',
  moreCauses: (count: number): string => `${count.toLocaleString('en')} more causes. Choose a shorter time.`,
  moreTypes: (count: number): string => `${count.toLocaleString('en')} more types. Choose a group.`,
  chooseLess: 'Choose a shorter time or a group to see all.',
  afterRelease: (duration: string, name: string, group: string, type: string): string =>
    `${duration} after release ${name} of ${group}, with which no ${type} has succeeded`,
  firstInTime: 'Earliest failure shown:',
  succeededSince: (count: string, type: string): string => `Successes since then (${type}): ${count}+`,
  partsSucceededSince: (count: string, type: string): string => `Successful parts since then (${type}): ${count}+`,
  typeRules: {
    title: 'Rules and limits',
    paused: 'Paused',
    pause: {
      title: (type: string): string => `Pause ${type}?`,
      help: 'No job of this type starts until it is resumed. Running jobs continue, and new ones are accepted.',
      done: (type: string): string => `${type} is paused.`,
    },
    resume: {
      title: (type: string): string => `Resume ${type}?`,
      help: 'Its waiting jobs can start.',
      done: (type: string): string => `${type} runs again.`,
    },
    emptyLimit: 'Empty means the limit that the workers declare, if any',
    byOperator: (limit: string): string => `${limit} (set by an operator)`,
    onFailure: 'Failure handler',
    onCancel: 'Cancel handler',
  },
  typesWithParts: 'Shards, steps and other parts count like runs here.',
  developed: 'How it developed',
  whyFailed: 'Why runs failed',
  ofCause: 'Cause',
  anyCause: 'Any cause',
  waitedFor: 'Waited',
  medianAndP99: 'Half of them were quicker, and 99 of 100',
};
