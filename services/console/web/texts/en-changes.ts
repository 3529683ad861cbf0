/** English texts of the questions before changes, and of the forms of the catalog. They are loaded with those. */
export const enChanges = {
  againTitle: (task: string): string => `Run ${task} again?`,
  repeatsSuccess: 'This run has succeeded. All its work is done a second time.',
  repeatsAll: 'It starts from the beginning. Work that has succeeded is done a second time.',
  runNowTitle: (task: string): string => `Run ${task} now?`,
  hurryHelp: 'It no longer waits for its time, and goes ahead of the other jobs.',
  startedMeanwhile: 'This schedule has got a new run since this dialog opened. Confirm again to start one more.',
  triggerHelp: 'This starts one more run, beside the scheduled ones. Changes here apply to this run only.',
  keepParameter: 'Keep one parameter: a run without any gets those of the schedule.',
  resumeTitle: (task: string): string => `Resume ${task}?`,
  resumeHelp: 'It fires at its times again, and its sleeping runs go on. Times that have passed do not run.',
  releaseTitle: (task: string): string => `Release ${task}?`,
  releaseHelp: 'The steps that are ready begin at once.',
  owned: (owner: string): string =>
    `The application ${owner} declares this schedule. Its next apply undoes this change, so change it in the code too.`,
  ownedDelete: (owner: string): string =>
    `The application ${owner} declares this schedule, and can create it again. Remove it from the code too.`,
  changedMeanwhile: (fields: string): string =>
    `Somebody has changed this schedule meanwhile${fields && `: ${fields}`}. Saving merges your changes with theirs.`,
  conflicts: (fields: string): string => `You have both changed ${fields}. Saving discards their change there.`,
  willBegin: (step: string, after: string): string => `${step} will begin ${after || 'at once'}.`,
  losesCondition: (step: string, removed: string): string =>
    `${step} depends on the outcome or result of ${removed} in a way that cannot be kept. It may then run in other cases than before, so check it before you save.`,
  valueChanged: 'changed',
  valueRestored: 'gets its value of that version',
  noSpread: 'The times are unknown: a gateway or JobTracker is older than 0.23.0.',
  nameTaken: (name: string): string => `The name ${name} is taken. Choose another one.`,
  noChannel: 'This rule has no channel, so it sends no notice.',
  noRuleSends: 'No rule has a channel, so no notice is sent.',
  firstRules: 'Send the built-in problems and failed jobs here (rules all and failed)',
  rulesFailed: (why: string): string => `The channel is saved, but not all of its rules: ${why}`,
  rule: (number: number): string => `Rule ${number}`,
  ruleFields: { open: 'Effect', days: 'Days', hours: 'Hours', cron: 'Or a cron expression', note: 'Note' },
  openDay: (date: string): string => `Open ${date}`,
  closeDay: (date: string): string => `Close ${date}`,
  dayHelp: 'Click a day to close or open it.',
};
